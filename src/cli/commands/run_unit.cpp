#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "cli/commands/commands.hpp"
#include "cli/settings/name_file.hpp"
#include "cli/settings/unit.hpp"
#include "cli/words/terminal.hpp"
#include "names/messages.hpp"
#include "os/cgroup.hpp"
#include "os/clock.hpp"
#include "runner/program_line.hpp"

namespace duckduckgoose::cli {
namespace {

using namespace std::chrono_literals;

constexpr Duration look_every = 10s;
constexpr Duration pause_min = 10ms;
constexpr Duration pause_max = 1s;
constexpr int looks_in_vain = 10;

volatile std::sig_atomic_t is_told_to_end = 0;

int no_answer() {
  print_error("systemd does not answer (`systemctl show`)");
  return exit_code::try_again;
}

/// The unit does not run, and no job will start it.
bool has_ended(const UnitProperties& unit) {
  const std::string& state = unit.at("ActiveState");
  return (state == "inactive" || state == "failed") && !unit.contains("Job");
}

/// If the processes of a start were killed, systemd may wait for them for ever: that of PostgreSQL
/// has no limit.
bool waits_in_vain(const UnitProperties& unit, const os::Cgroup& group) {
  return unit.at("ActiveState") == "activating" && group.is_empty();
}

/// The command of a name with UNIT=: it lasts as long as the unit runs, and stops it on SIGTERM.
/// `systemctl restart` does not end it. If systemd hangs, the keeper kills the unit.
int follow(const std::string& unit, const os::Cgroup& group) {
  struct sigaction on_end {};
  on_end.sa_handler = [](int) { is_told_to_end = 1; };
  on_end.sa_flags = SA_RESTART;  // poll(2) returns all the same
  sigaction(SIGTERM, &on_end, nullptr);
  group.thaw();
  if (!systemctl("start --no-block '" + unit + "'")) return no_answer();
  bool is_stopping = false;
  bool is_stuck = false;
  Duration pause = pause_min;
  for (Instant look_at{};;) {
    if ((is_told_to_end != 0 || is_stuck) && !std::exchange(is_stopping, true)) {
      if (!systemctl("stop --no-block '" + unit + "'")) return no_answer();
    }
    // A service may leave processes behind that go on, so this also looks now and then.
    if (!group.is_empty() && os::now() < look_at) {
      group.await_end(1s);
      pause = pause_min;
      continue;
    }
    look_at = os::now() + look_every;
    const auto state = ask_systemd(unit);
    if (!state) {
      if (group.is_empty()) return no_answer();
      continue;
    }
    if (has_ended(*state)) {
      const std::string& result = state->at("Result");
      if (result == "success") return exit_code::success;
      print_error(
          fmt::format("{0} has ended: {1}; `systemctl status {0}` says more", unit, result));
      return exit_code::try_again;
    }
    is_stuck = pause == pause_max && waits_in_vain(*state, group);
    std::this_thread::sleep_for(pause);
    pause = std::min(2 * pause, pause_max);
  }
}

/// The last hook of a name with UNIT=. An earlier run may have been killed, and its unit has gone
/// on. A job of systemd may also stand between two steps of a start.
int end(const std::string& unit, const os::Cgroup& group) {
  for (int in_vain = 0;; std::this_thread::sleep_for(pause_min)) {
    const bool is_any = group.freeze_and_kill();
    const auto state = ask_systemd(unit);
    if (!state) return no_answer();
    if (!is_any && has_ended(*state)) return exit_code::success;
    // Not at once: a stop thaws the group, and systemd may be about to take the next step.
    in_vain = waits_in_vain(*state, group) ? in_vain + 1 : 0;
    if (in_vain == looks_in_vain) static_cast<void>(systemctl("stop --no-block '" + unit + "'"));
  }
}

/// Makes a drop-in file for each unit that a name runs. See systemd.generator(7).
int generate(const std::filesystem::path& folder) {
  std::error_code error;
  for (const auto& it : std::filesystem::directory_iterator{names_folder, error}) {
    const std::string name = it.path().filename();
    if (!names::is_name(name) || !it.is_regular_file(error)) continue;
    const std::string unit = unit_in_name_file_at(it.path());
    if (unit.empty()) continue;
    const auto place = folder / (unit + ".d");
    std::filesystem::create_directories(place, error);
    // The runner starts the unit again, so that it can count failures, and the pauses between them.
    std::ofstream{place / drop_in_of(name)}
        << "# Made from " << it.path().string() << "\n"
        << "[Unit]\nStartLimitIntervalSec=0\n[Service]\nRestart=no\nExecCondition=+"
        << program_of_units() << " only -E 1 --name " << name << " -- true\n";
  }
  return exit_code::success;
}

}  // namespace

std::optional<int> run_unit(const std::vector<std::string>& words) {
  if (words.size() == 3 && words[1].ends_with("/generator.early")) return generate(words[0]);
  if (words.size() == 3 && words[0] == "turn") return runner::run_hook(words[1], words[2]);
  if (words.size() != 4 || words[0] != "unit") return std::nullopt;
  const auto group = os::Cgroup::at(words[3]);
  return words[1] == "follow" ? follow(words[2], group) : end(words[2], group);
}

}  // namespace duckduckgoose::cli
