#include "cli/systemd/oneshot_stop.hpp"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <thread>
#include <utility>

#include "cli/args/terminal.hpp"
#include "cli/config/name_file.hpp"
#include "cli/systemd/oneshot_marker.hpp"
#include "cli/systemd/turn_log.hpp"
#include "cli/systemd/unit_guard.hpp"
#include "os/clock.hpp"
#include "os/process/cgroup.hpp"
#include "wire/duration.hpp"

namespace duckduckgoose::cli {
namespace {

std::string times_file_of(const std::string& name) { return os::run_folder_of(name) + "/times"; }

Duration microseconds_in(const std::string& text) {
  Duration::rep number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return Duration{number};
}

/// Why the work of a unit that has ended with its marker still set might be running.
std::string why_work_remains(const Unit& unit, const UnitProperties& state) {
  const auto advice = [&unit](std::string_view cause, const std::string& fix) {
    return fmt::format(
        "{} {}, so whatever it started might still be running; clean up manually, then {}",
        unit.name, cause, fix);
  };
  const std::string word = shell_word(unit.id());
  if (has_stop_command(state)) return advice("failed", "run `systemctl reset-failed " + word + "`");
  if (value_of(state, "LoadState") != "masked") {
    return advice("no longer has an ExecStop=",
                  "restore the unit file and run `systemctl daemon-reload`");
  }
  const bool is_runtime = value_of(state, "UnitFileState") == "masked-runtime";
  // For an instance, it might be the template that is masked.
  const std::string file = std::filesystem::path{value_of(state, "FragmentPath")}.filename();
  return advice("is masked and its ExecStop= did not run",
                fmt::format("run `systemctl unmask {}{}`", is_runtime ? "--runtime " : "",
                            file.ends_with("@.service") ? shell_word(file) : word));
}

/// An interrupted start can leave a unit inactive, where `systemctl reset-failed` has no effect. A
/// start that the guard refuses turns that into an ordinary failure: see check_start().
bool fail_by_refused_start(const Unit& unit, const UnitProperties& state) {
  return value_of(state, "ExecCondition").contains(guard_mark) &&
         queue_job("start --job-mode=ignore-dependencies", unit.name);
}

}  // namespace

void OneshotStop::record_times(const std::string& name, Duration takeover_delay,
                               Duration stop_timeout) {
  std::ofstream{times_file_of(name)} << takeover_delay.count() << ' ' << stop_timeout.count();
}

OneshotStop::OneshotStop(std::string name) : name_{std::move(name)} {
  std::string delay;
  std::string timeout;
  std::ifstream{times_file_of(name_)} >> delay >> timeout;
  takeover_delay_ = microseconds_in(delay);
  stop_timeout_ = microseconds_in(timeout);
  if (!delay.empty()) return;
  // The runner is of an older version, and has kept running during an upgrade.
  const std::string file =
      os::text_of_file(std::string{names_folder} + "/" + name_, os::settings_bytes_max);
  const auto in_file = wire::parse_duration(value_in_name_file(file, "DUCK_TAKEOVER_DELAY"));
  takeover_delay_ = stop_timeout_ = in_file.value_or(Duration{0});
}

/// The keeper enforces the stop time as long as `unit follow` is running, and never allows less
/// than this. The last quarter is a reserve, so that the kill comes before the next machine starts
/// and before the keeper kills `unit end`.
OneshotStop::Deadlines OneshotStop::begin() const {
  const TurnLog log{name_};
  const auto earlier = log.first(TurnLog::stopping);
  const Instant began = earlier ? Instant{microseconds_in(*earlier)} : os::now();
  log.add(TurnLog::stopping, std::to_string(began.time_since_epoch().count()));
  const Duration time = std::min(takeover_delay_, stop_timeout_);
  return {.next_unit = began + time / 3, .kill = began + time * 3 / 4};
}

/// A stop during a reload skips ExecStop= too. The main process might be a daemon that never exits,
/// so the wait for it is limited. systemd's timestamps are those of CLOCK_MONOTONIC.
bool OneshotStop::may_queue_stop(const UnitProperties& state) const {
  if (value_of(state, "ActiveState") != "active" || state.contains("Job")) return false;
  const std::string type = value_of(state, "Type");
  const bool is_active_early = type == "simple" || type == "exec" || type == "idle";
  if (!is_active_early || value_of(state, "MainPID") == "0") return true;
  const auto active_for = std::chrono::steady_clock::now().time_since_epoch() -
                          microseconds_in(value_of(state, "ActiveEnterTimestampMonotonic"));
  return active_for >= takeover_delay_ / 2;
}

void OneshotStop::observe(const Unit& unit, const UnitProperties& state) const {
  const OneshotMarker marker{name_, unit.id()};
  const std::string active_state = value_of(state, "ActiveState");
  if (has_started(state)) {
    marker.set_started();
    marker.set_start_unfinished(active_state != "active");
  } else if (active_state == "failed" || value_of(state, "SubState") == "stop" ||
             !has_stop_command(state)) {
    marker.set_start_unfinished(false);  // ExecStop= is running, or an operator must step in
  } else if (has_ended(state) && !marker.is_start_unfinished()) {
    marker.set_stopped();
  }
}

std::string OneshotStop::complete(const Unit& unit, Instant kill_at, Instant give_up_at) const {
  const OneshotMarker marker{name_, unit.id()};
  const auto group = os::Cgroup::at(unit.group);
  std::string pending = fmt::format(
      "{} has not stopped yet, so whatever it started might still be running; check "
      "`systemctl status {}`",
      unit.name, shell_word(unit.name));
  for (Duration backoff = unit_backoff_min;; backoff = std::min(2 * backoff, oneshot_backoff_max)) {
    const auto state = ask_systemd(unit.id());  // an alias no longer resolves once it is masked
    if (!state) {
      // A caller with a time limit does not try again, so the unit would otherwise keep running.
      if (give_up_at != Instant::max()) queue_job(oneshot_stop_job, unit.id());
      return pending;
    }
    observe(unit, *state);
    const Instant now = os::now();
    if (!has_ended(*state)) {
      if (may_queue_stop(*state) || now >= give_up_at) queue_job(oneshot_stop_job, unit.id());
      if (now >= give_up_at) return pending;
    } else if (!group.is_empty()) {
      if (now >= kill_at) group.kill();
      if (now >= give_up_at) return pending;
    } else if (marker.is_start_unfinished() && fail_by_refused_start(unit, *state)) {
      marker.set_start_unfinished(false);
    } else {
      return marker.is_started() ? why_work_remains(unit, *state) : "";
    }
    if (backoff == unit_backoff_min) publish(pending);  // the keeper might kill this process
    std::this_thread::sleep_for(now < kill_at ? std::min(backoff, kill_at - now) : backoff);
  }
}

/// The node has a user of its own, so everybody must be able to read the file.
void OneshotStop::publish(const std::string& why_unconfirmed) const {
  constexpr mode_t mode = 0644;
  const std::string path = os::failed_stop_of(name_);
  if (why_unconfirmed.empty()) return static_cast<void>(unlink(path.c_str()));
  if (os::why_stop_failed(name_) == why_unconfirmed) return;  // a reader might see half of it
  std::ofstream{path} << why_unconfirmed;
  chmod(path.c_str(), mode);
}

}  // namespace duckduckgoose::cli
