#include "systemd/unit_driver.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <filesystem>
#include <utility>

#include "config/console.hpp"
#include "config/text.hpp"
#include "os/clock.hpp"
#include "os/process/cgroup.hpp"
#include "os/process/processes.hpp"
#include "systemd/oneshot_marker.hpp"
#include "systemd/turn_log.hpp"

namespace duckduckgoose::systemd {
namespace {

std::vector<std::string> arguments_of(UnitJob job) {
  switch (job) {
    case UnitJob::none:
      return {};
    case UnitJob::start:
      return {"start"};
    case UnitJob::refused_start:
      return {"start", "--job-mode=ignore-dependencies"};
    case UnitJob::stop:
      return {"stop"};
    case UnitJob::stop_unless_starting:
      return {"stop", "--job-mode=fail"};
    case UnitJob::stop_now:
      return {"stop", "--job-mode=ignore-dependencies"};
  }
  std::unreachable();
}

/// An alias no longer resolves once it is masked, and a oneshot unit must be found even then.
std::string name_for_systemd(const Unit& unit) { return unit.is_oneshot ? unit.id() : unit.name; }

pid_t control_process_of(const UnitProperties& unit) {
  return static_cast<pid_t>(leading_number(property_of(unit, "ControlPID")));
}

void update_record(const OneshotMarker& marker, const Unit& unit, UnitReport& report) {
  report.oneshot_state = marker.read();
  if (must_reset_failure(report)) {
    static_cast<void>(systemctl({"reset-failed", unit.id()}));
  }
  const OneshotState next = next_oneshot_state(report);
  if (next == report.oneshot_state) return;
  marker.write(next);
  report.prior_oneshot_state = report.oneshot_state = next;
}

/// Why a oneshot unit's work might still be running although the unit has stopped.
std::string why_work_remains(const std::string& name, const Unit& unit, const PolledUnit& polled) {
  const auto advice = [&unit](std::string_view cause, const std::string& fix) {
    return fmt::format(
        "{} {}, so whatever it started might still be running; clean up manually, then {}",
        unit.name, cause, fix);
  };
  const std::string word = config::shell_quote(unit.id());
  if (polled.report.oneshot_state == OneshotState::in_doubt) {
    const std::string file = config::shell_quote(OneshotMarker{name, unit.id()}.doubt_file_path());
    return advice("has not run its ExecStop= successfully", "run `rm " + file + "`");
  }
  if (polled.report.has_stop_command) {
    return advice("failed", "run `systemctl reset-failed " + word + "`");
  }
  const UnitProperties& state = polled.properties;
  if (property_of(state, "LoadState") != "masked") {
    return advice("no longer has an ExecStop=",
                  "restore the unit file and run `systemctl daemon-reload`");
  }
  const bool is_runtime = property_of(state, "UnitFileState") == "masked-runtime";
  // If the unit is an instance of a template, the template might be what is masked.
  const std::string file = std::filesystem::path{property_of(state, "FragmentPath")}.filename();
  return advice("is masked and its ExecStop= did not run",
                fmt::format("run `systemctl unmask {}{}`", is_runtime ? "--runtime " : "",
                            file.ends_with("@.service") ? config::shell_quote(file) : word));
}

}  // namespace

/// systemd gives each command its own session, but a program such as su(1) opens another one.
bool is_part_of_command(pid_t process, const UnitProperties& unit) {
  const pid_t command = control_process_of(unit);
  for (auto it = os::find_process(process); it && it->id > 1; it = os::find_process(it->parent)) {
    if (it->id == command || getsid(it->id) == command) return true;
  }
  return false;
}

Duration min_pause_after(const UnitReport& unit, Duration response_time) {
  return unit.has_job ? std::min(3 * response_time, unit_backoff_max) : Duration{};
}

std::optional<std::vector<PolledUnit>> poll_units(const std::string& name,
                                                  std::span<const Unit> units) {
  std::vector<std::string> names;
  std::vector<PolledUnit> all;
  for (const Unit& it : units) {
    const auto cgroup = os::Cgroup::at(it.cgroup);
    names.push_back(name_for_systemd(it));
    all.push_back({.properties = {},
                   .report = {.has_processes = !cgroup.is_empty(),
                              .prior_oneshot_state = OneshotMarker{name, it.id()}.read()},
                   .processes = cgroup.processes()});
  }
  const Instant asked_at = os::now();
  auto states = query_units(names);
  if (!states) return std::nullopt;
  const Duration response_time = os::now() - asked_at;
  const Duration uptime = systemd_uptime();
  for (std::size_t i = 0; i < units.size(); ++i) {
    const auto cgroup = os::Cgroup::at(units[i].cgroup);
    auto& [properties, report, processes, min_pause, job] = all[i];
    properties = std::move((*states)[i]);
    const UnitReport before = std::exchange(report, report_of(properties, uptime));
    report.has_processes = before.has_processes || !cgroup.is_empty();
    min_pause = min_pause_after(report, response_time);
    const auto is_command = [id = control_process_of(properties)](pid_t it) { return it == id; };
    report.has_only_cleanup =
        report.is(UnitPhase::cleaning_up) && std::ranges::all_of(cgroup.processes(), is_command);
    if (!units[i].is_oneshot) continue;
    report.prior_oneshot_state = before.prior_oneshot_state;
    update_record(OneshotMarker{name, units[i].id()}, units[i], report);
  }
  return all;
}

JobResult perform(UnitJob job, const Unit& unit) {
  if (job == UnitJob::none) return JobResult::queued;
  return queue_job(arguments_of(job), name_for_systemd(unit));
}

void perform(CgroupAction action, const Unit& unit, const PolledUnit& polled) {
  const auto cgroup = os::Cgroup::at(unit.cgroup);
  switch (action) {
    case CgroupAction::none:
      return;
    case CgroupAction::freeze:
      if (os::read_pseudo_file(unit.cgroup + "/cgroup.freeze").starts_with('1')) return;
      [[fallthrough]];
    case CgroupAction::freeze_and_kill:
      return static_cast<void>(cgroup.freeze_and_kill());
    case CgroupAction::thaw:
      return cgroup.thaw();
    case CgroupAction::kill:
      return cgroup.kill();
    case CgroupAction::kill_leftovers:
      for (const pid_t it : polled.processes) {
        const Descriptor process = os::open_process(it);
        if (process.is_open() && !is_part_of_command(it, polled.properties))
          os::kill_process(process);
      }
  }
}

void report_bad_transitions(std::span<const Transition> transitions) {
  for (const Transition& it : transitions) {
    if (it.is_allowed) continue;
    config::print_error(fmt::format("{} changed from {} to {} unexpectedly; please report this bug",
                                    it.machine, it.from, it.to));
  }
}

StopStep step_stop(const std::string& name, const Unit& unit, UnitStop& stop) {
  const auto all = poll_units(name, {&unit, 1});
  const PolledUnit polled = all ? all->front() : PolledUnit{};
  StopStep step{.effects = stop.step(os::now(), all ? std::optional{polled.report} : std::nullopt),
                .is_unresponsive = !all,
                .min_pause = polled.min_pause};
  report_bad_transitions(step.effects.transitions);
  if (step.effects.job == UnitJob::refused_start)
    TurnLog{name}.add(TurnLog::cleanup_repeated, unit.name);
  perform(step.effects.cgroup_action, unit, polled);
  perform(step.effects.job, unit);
  if (stop.is_confirmed()) return step;
  const bool is_blocked =
      stop.is_over() && all && polled.report.has_ended() && !polled.report.has_processes;
  step.why_unconfirmed = is_blocked
                             ? why_work_remains(name, unit, polled)
                             : fmt::format(
                                   "{} has not stopped yet, so whatever it started might still be "
                                   "running; check `systemctl status {}`",
                                   unit.name, config::shell_quote(unit.name));
  return step;
}

int report_unresponsive_systemd() {
  config::print_error("systemd is not responding to `systemctl show`");
  return exit_code::try_again;
}

}  // namespace duckduckgoose::systemd
