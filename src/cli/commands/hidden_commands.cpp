#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "cli/args/terminal.hpp"
#include "cli/commands/commands.hpp"
#include "cli/config/name_file.hpp"
#include "cli/config/unit.hpp"
#include "cli/config/unit_record.hpp"
#include "names/messages.hpp"
#include "os/clock.hpp"
#include "os/descriptor.hpp"
#include "os/process/cgroup.hpp"
#include "os/process/processes.hpp"
#include "os/process/program.hpp"
#include "runner/active_socket.hpp"
#include "runner/library_channel.hpp"
#include "runner/start_socket.hpp"

namespace duckduckgoose::cli {
namespace {

using namespace std::chrono_literals;

constexpr Duration unit_poll_interval = 10s;
constexpr Duration backoff_min = 10ms;
constexpr Duration backoff_max = 1s;
constexpr int stuck_polls_max = 10;

volatile std::sig_atomic_t has_sigterm = 0;

/// The last word of our ExecCondition=. See condition_of().
constexpr std::string_view condition_mark = "unit-guard";

int no_answer() {
  print_error("systemd does not answer (`systemctl show`)");
  return exit_code::try_again;
}

/// The name whose runner has started this process. Empty: no runner has started it.
std::string own_name() {
  const char* const name = std::getenv("DUCK_NAME");  // NOLINT(concurrency-mt-unsafe): one thread
  return name != nullptr ? name : "";
}

std::string started_file() { return own_name().empty() ? "" : started_file_of(own_name()); }

/// Gives systemd a job, such as "start". False: there is no job, and the reason was printed.
bool queue_job(const std::string& job, const std::string& unit) {
  const SystemctlResult reply = systemctl(job + " --no-block " + shell_word(unit) + " 2>&1");
  if (reply.is_ok) return true;
  const std::string why =
      reply.is_late ? "systemd does not answer" : reply.output.substr(0, reply.output.find('\n'));
  print_error(fmt::format("`systemctl {} {}` has failed: {}", job, unit, why));
  return false;
}

/// The unit does not run, and no job will start it.
bool has_ended(const UnitProperties& unit) {
  const std::string state = value_of(unit, "ActiveState");
  return (state == "inactive" || state == "failed") && !unit.contains("Job");
}

/// If the processes of a start were killed, systemd may wait for them for ever: that of PostgreSQL
/// has no limit.
bool is_stuck_starting(const UnitProperties& unit, const os::Cgroup& group) {
  return value_of(unit, "ActiveState") == "activating" && group.is_empty();
}

/// Opens or closes `line`, so that it is open while the unit is active. See runner::ActiveSocket.
void tell_runner(const UnitProperties& unit, Descriptor& line) {
  const std::string state = value_of(unit, "ActiveState");
  if (state != "active" && state != "reloading" && state != "refreshing") return line.close();
  if (!line.is_open()) line = runner::announce_active(active_socket_of(own_name()));
}

/// The command of a name with UNIT=: it lasts as long as the unit runs, and stops it on SIGTERM.
/// `systemctl restart` does not end it. If systemd hangs, the keeper kills the unit.
///
/// Each question to systemd costs a process. So this asks with a backoff until the unit is active,
/// and then only every 10 s, or when its main process or all its processes have ended.
int follow(const std::string& unit, const os::Cgroup& group) {
  struct sigaction on_end{};
  on_end.sa_handler = [](int) { has_sigterm = 1; };
  on_end.sa_flags = SA_RESTART;  // poll(2) returns all the same
  sigaction(SIGTERM, &on_end, nullptr);
  group.thaw();
  std::ofstream{started_file()}.close();
  if (!queue_job("start", unit)) return exit_code::try_again;
  bool is_stopping = false;
  bool is_stuck = false;
  Duration backoff = backoff_min;
  Descriptor active;
  pid_t main_process = 0;  // 0: the unit is not active, or has no main process.
  for (Instant poll_at{}, populated_at = os::now();;) {
    if ((has_sigterm != 0 || is_stuck) && !std::exchange(is_stopping, true)) {
      if (!queue_job("stop", unit)) return exit_code::try_again;
    }
    // A service may leave processes behind that go on, so this also polls systemd.
    if (const Duration left = poll_at - os::now(); left > 0s && !group.is_empty()) {
      group.await_end(std::min<Duration>(left + 1ms, 1s));
      populated_at = os::now();
      if (group.is_empty() || (main_process != 0 && !os::is_alive(main_process))) {
        backoff = backoff_min;
        poll_at = {};
      }
      continue;
    }
    const auto state = ask_systemd(unit);
    if (!state) {
      const bool was_interrupted = has_sigterm != 0 && !is_stopping;  // SIGTERM hits it too
      if (group.is_empty() && !was_interrupted) return no_answer();
      poll_at = os::now() + backoff_max;
      continue;
    }
    if (has_ended(*state)) {
      unlink(started_file().c_str());
      const std::string result = value_of(*state, "Result");
      if (result == "success") return exit_code::success;
      print_error(
          fmt::format("{0} has ended: {1}; `systemctl status {0}` says more", unit, result));
      return exit_code::try_again;
    }
    tell_runner(*state, active);
    const std::string main_id = active.is_open() ? value_of(*state, "MainPID") : "";
    main_process = 0;
    std::from_chars(main_id.data(), main_id.data() + main_id.size(), main_process);
    is_stuck = os::now() > populated_at + backoff_max && is_stuck_starting(*state, group);
    poll_at = os::now() + (active.is_open() || is_stopping ? unit_poll_interval : backoff);
    if (group.is_empty()) {
      std::this_thread::sleep_for(backoff);
      poll_at = {};
    } else {
      populated_at = os::now();
    }
    backoff = std::min(2 * backoff, backoff_max);
  }
}

/// Only ExecStopPost= is in the frozen group. No step of a start comes after that one.
bool only_cleans_up(const UnitProperties& unit, const os::Cgroup& group) {
  const std::string cleaner = value_of(unit, "ControlPID");
  return value_of(unit, "SubState") == "stop-post" &&
         std::ranges::all_of(group.processes(),
                             [&cleaner](pid_t it) { return std::to_string(it) == cleaner; });
}

/// A start has got past its ExecCondition=.
bool has_started(const UnitProperties& unit) {
  const std::string state = value_of(unit, "ActiveState");
  if (state == "activating") return value_of(unit, "SubState") != "condition";
  return state != "deactivating" && state != "inactive" && state != "failed";
}

/// Kills the unit, and waits until it has ended. The group stays frozen while a job of systemd may
/// stand between two steps of a start. Then it is thawed for ExecStopPost=, which may have to end
/// work outside the group, such as a container. `is_thawed`: that has happened already.
///
/// True: ExecStopPost= was killed, or may not have run. None: systemd does not answer.
std::optional<bool> kill_unit(const std::string& unit, const os::Cgroup& group, bool is_thawed) {
  bool was_killed = false;
  for (int stuck_polls = 0;; std::this_thread::sleep_for(backoff_min)) {
    // A process that came into a frozen group may be ExecStopPost=, so systemd is asked first.
    const bool is_frozen = os::contents_of(group.path() + "/cgroup.freeze").starts_with('1');
    if (!is_thawed && !is_frozen) static_cast<void>(group.freeze_and_kill());
    const bool is_any = !group.is_empty();
    const auto state = ask_systemd(unit);
    if (!state) {
      static_cast<void>(group.freeze_and_kill());
      return std::nullopt;
    }
    const std::string steps = value_of(*state, "ExecStopPost");
    was_killed = was_killed || steps.contains("code=killed");
    if (has_ended(*state) && !is_any) {
      // systemd forgets the exit codes of a unit that has ended well, unless another one wants it.
      return was_killed || (!is_thawed && steps.contains("code=(null)"));
    }
    is_thawed = is_thawed ? !has_started(*state) : only_cleans_up(*state, group);
    if (is_thawed && !has_ended(*state)) {
      group.thaw();
      group.await_end(backoff_max);
      continue;
    }
    if (is_any) static_cast<void>(group.freeze_and_kill());
    // Not at once: a stop thaws the group, and systemd may be about to take the next step.
    stuck_polls = is_stuck_starting(*state, group) ? stuck_polls + 1 : 0;
    if (stuck_polls == stuck_polls_max) static_cast<void>(queue_job("stop", unit));
  }
}

/// The last hook of a name with UNIT=. An earlier run may have been killed, and its unit has gone
/// on.
///
/// The keeper kills all that is in the group, so it may have hit ExecStopPost=. And since version
/// 255 systemd cannot start that in a frozen group. But systemd also runs ExecStopPost= after a
/// start that ExecCondition= has refused, so this hook asks for such a start. It does so once, and
/// notes that in the file, because an ExecStopPost= that hangs would let the hook fail for ever.
int end(const std::string& unit, const os::Cgroup& group) {
  const Descriptor started{open(started_file().c_str(), O_RDONLY | O_CLOEXEC)};
  const bool refuses_starts = started.is_open() && flock(started.get(), LOCK_EX) == 0;
  const auto must_clean_up = kill_unit(unit, group, false);
  if (!must_clean_up) return no_answer();
  const bool may_repeat = refuses_starts && os::contents_of(started_file()).empty();
  const auto state = *must_clean_up && may_repeat ? ask_systemd(unit) : std::nullopt;
  if (state && value_of(*state, "ExecCondition").contains(condition_mark)) {
    std::ofstream{started_file()} << "repeated\n";
    group.thaw();
    const bool is_queued = queue_job("start --job-mode=ignore-dependencies", unit);
    if (is_queued && !kill_unit(unit, group, true)) return no_answer();
  }
  unlink(started_file().c_str());
  return exit_code::success;
}

/// The words of the ExecCondition= of a name. They are also a command of older releases, because
/// the program may be replaced by an older one while systemd keeps the drop-in file.
std::vector<std::string> condition_of(const std::string& name) {
  return {"only", "-E", "1", "--name", name, "--", "true", std::string{condition_mark}};
}

/// Answers whether the unit of a name may start now. The unit may have no network, and the name may
/// belong to any node of this machine. So this asks the runner, by a local socket. None: no runner
/// listens, as one of an older release does not. Then `only` asks the node.
std::optional<int> check_start(const std::string& name) {
  const Descriptor started{open(started_file_of(name).c_str(), O_RDONLY | O_CLOEXEC)};
  const bool is_ending = started.is_open() && flock(started.get(), LOCK_SH | LOCK_NB) != 0;
  if (is_ending) return exit_code::no;
  if (started.is_open()) flock(started.get(), LOCK_UN);  // end() waits for the lock
  const auto may_start = runner::ask_for_start(start_socket_of(name));
  if (!may_start) return std::nullopt;
  if (*may_start) return exit_code::success;
  print_error(
      fmt::format("this unit starts only on the machine that has {0}: `duckduckgoose "
                  "status --name {0}`",
                  name));
  return exit_code::no;
}

/// A word as ExecCondition= takes it. See "Command lines" in systemd.service(5).
std::string word_for_systemd(const std::string& word) {
  std::string text;
  for (const char c : word) text += c == '%' ? "%%" : c == ' ' ? "\\s" : std::string{c};
  return text;
}

/// False: the file could not be written. Then there is none, because the runner would take a part
/// of it for the whole.
bool write_drop_in(const std::filesystem::path& path, const std::string& name) {
  std::error_code ignored;  // then the file cannot be opened
  std::filesystem::create_directories(path.parent_path(), ignored);
  std::ofstream file{path};
  // The runner starts the unit again, so that it can count failures, and back off.
  file << "# Made from " << names_folder << "/" << name << "\n"
       << "[Unit]\nStartLimitIntervalSec=0\n[Service]\nRestart=no\nExecCondition=+"
       << word_for_systemd(program_of_units());
  for (const std::string& word : condition_of(name)) file << ' ' << word;
  file << '\n';
  file.close();
  if (file) return true;
  print_error(os::last_error("writing " + path.string()) +
              ", so systemd would start that unit also without " + name);
  unlink(path.c_str());
  return false;
}

/// Makes a drop-in file for each unit that a name runs. See systemd.generator(7).
int generate(const std::filesystem::path& folder) {
  std::error_code error;
  int exit_code = exit_code::success;
  for (const auto& it : std::filesystem::directory_iterator{names_folder, error}) {
    const std::string name = it.path().filename();
    if (!names::is_name(name) || !it.is_regular_file(error)) continue;
    const std::string unit = unit_in_name_file_at(it.path());
    if (unit.empty()) continue;
    if (!write_drop_in(folder / (unit + ".d") / drop_in_of(name), name))
      exit_code = exit_code::disk;
  }
  return exit_code;
}

}  // namespace

std::optional<int> run_hidden_command(const std::vector<std::string>& words) {
  if (words.size() == 3 && words[1].ends_with("/generator.early")) return generate(words[0]);
  if (words.size() == 3 && words[0] == "turn") return runner::run_hook(words[1], words[2]);
  if (words.size() > 4 && words == condition_of(words[4])) return check_start(words[4]);
  if (words.size() == 3 && words[0] == "unit" && words[1] == "ended") {
    if (names::is_name(words[2])) record_end_of_unit(Environment::of_process(), words[2]);
    return exit_code::success;
  }
  if (words.size() != 4 || words[0] != "unit") return std::nullopt;
  const auto group = os::Cgroup::at(words[3]);
  if (words[1] == "follow") return follow(words[2], group);
  if (words[1] == "end") return end(words[2], group);
  return std::nullopt;
}

}  // namespace duckduckgoose::cli
