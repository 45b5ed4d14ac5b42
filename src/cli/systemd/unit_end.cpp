#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <optional>
#include <ranges>
#include <thread>
#include <utility>

#include "cli/args/terminal.hpp"
#include "cli/systemd/oneshot_stop.hpp"
#include "cli/systemd/turn_log.hpp"
#include "cli/systemd/unit_commands.hpp"
#include "cli/systemd/unit_guard.hpp"
#include "os/descriptor.hpp"
#include "os/process/processes.hpp"

namespace duckduckgoose::cli {
namespace {

constexpr int stuck_polls_max = 10;

void kill_unless_frozen(const os::Cgroup& group) {
  const bool is_frozen = os::contents_of(group.path() + "/cgroup.freeze").starts_with('1');
  if (!is_frozen) static_cast<void>(group.freeze_and_kill());
}

/// Only ExecStopPost= is in the frozen group. No step of a start comes after that one.
bool only_cleans_up(const UnitProperties& unit, const os::Cgroup& group) {
  const std::string cleaner = value_of(unit, "ControlPID");
  return value_of(unit, "SubState") == "stop-post" &&
         std::ranges::all_of(group.processes(),
                             [&cleaner](pid_t it) { return std::to_string(it) == cleaner; });
}

/// Kills the unit, and waits until it has ended. The group stays frozen while a job of systemd may
/// stand between two steps of a start. Then it is thawed for ExecStopPost=, which may have to end
/// work outside the group, such as a container. `is_thawed`: that has happened already.
///
/// True: ExecStopPost= was killed, or may not have run. None: systemd does not answer.
std::optional<bool> kill_unit(const std::string& unit, const os::Cgroup& group, bool is_thawed) {
  bool was_killed = false;
  for (int stuck_polls = 0;; std::this_thread::sleep_for(unit_backoff_min)) {
    // A process that came into a frozen group may be ExecStopPost=, so systemd is asked first.
    if (!is_thawed) kill_unless_frozen(group);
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
      group.await_end(unit_backoff_max);
      continue;
    }
    if (is_any) static_cast<void>(group.freeze_and_kill());
    // Not at once: a stop thaws the group, and systemd may be about to take the next step.
    stuck_polls = is_stuck_starting(*state, group) ? stuck_polls + 1 : 0;
    if (stuck_polls == stuck_polls_max) static_cast<void>(queue_job("stop", unit));
  }
}

/// Stops a unit that has processes, and returns the exit code. `refuses_starts`: the guard
/// currently refuses all starts.
///
/// The keeper kills all that is in the group, so it may have hit ExecStopPost=. And since version
/// 255 systemd cannot start that in a frozen group. But systemd also runs ExecStopPost= after a
/// start that ExecCondition= has refused, so this hook asks for such a start. It does so once, and
/// notes that in the log, because an ExecStopPost= that hangs would let the hook fail for ever.
int end_by_killing(const Unit& unit, const TurnLog& log, bool refuses_starts) {
  const auto group = os::Cgroup::at(unit.group);
  const auto must_clean_up = kill_unit(unit.name, group, false);
  if (!must_clean_up) return report_silent_systemd();
  const bool may_repeat = refuses_starts && !log.has(TurnLog::repeated, unit.name);
  const auto state = *must_clean_up && may_repeat ? ask_systemd(unit.name) : std::nullopt;
  if (state && value_of(*state, "ExecCondition").contains(guard_mark)) {
    log.add(TurnLog::repeated, unit.name);
    group.thaw();
    const bool is_queued = queue_job("start --job-mode=ignore-dependencies", unit.name);
    if (is_queued && !kill_unit(unit.name, group, true)) return report_silent_systemd();
  }
  return exit_code::success;
}

}  // namespace

int report_silent_systemd() {
  print_error("systemd is not responding to `systemctl show`");
  return exit_code::try_again;
}

int end_units(const std::string& name, std::span<const Unit> units) {
  const std::string started_file = started_file_of(name);
  const Descriptor started{open(started_file.c_str(), O_RDONLY | O_CLOEXEC)};
  const bool refuses_starts = started.is_open() && flock(started.get(), LOCK_EX) == 0;
  // All are killed first, because the end of each may take long.
  for (const Unit& it : units | std::views::reverse) {
    if (!it.is_oneshot) kill_unless_frozen(os::Cgroup::at(it.group));
  }
  const OneshotStop oneshots{name};
  const auto stopped_last = std::ranges::find_if(units, &Unit::is_oneshot);
  const auto deadlines = stopped_last == units.end() ? OneshotStop::Deadlines{} : oneshots.begin();
  std::string why_unconfirmed;
  int exit_code = exit_code::success;
  for (const Unit& it : units | std::views::reverse) {
    if (!it.is_oneshot) {
      const int code = end_by_killing(it, TurnLog{name}, refuses_starts);
      if (exit_code == exit_code::success) exit_code = code;
      continue;
    }
    const Instant kill_at = &it == &*stopped_last ? deadlines.kill : deadlines.next_unit;
    if (std::string why = oneshots.complete(it, kill_at); !why.empty()) {
      print_error(why);
      why_unconfirmed = std::move(why);
      exit_code = exit_code::no;
    }
  }
  oneshots.publish(why_unconfirmed);
  if (exit_code == exit_code::success) unlink(started_file.c_str());
  return exit_code;
}

}  // namespace duckduckgoose::cli
