#include "supervise/supervisor/service.hpp"

#include <algorithm>
#include <utility>

#include "wire/duration.hpp"

namespace duckduckgoose::supervise {

namespace {

using Result = os::RunResult::Kind;

constexpr Duration long_run = LateCrashes::long_run;

// The log topics of the lines that recur while a service stays broken.
constexpr const char* hook_starts = "on-goose starts";
constexpr const char* hook_kills = "on-goose timeout";
constexpr const char* hook_failures = "on-goose";
constexpr const char* command_starts = "command starts";
constexpr const char* command_exits = "command exits";

/// Without a command or an on-goose hook, the check monitors something external, such as a cable or
/// another process, so it needs no start timeout.
RestartPolicy restart_policy_of(const WorkloadSettings* workload) {
  if (workload == nullptr) return {false, Duration{0}};
  const bool starts = workload->has_command() || !workload->programs.on_goose.empty();
  return {!workload->programs.health_check.empty(), starts ? workload->start_timeout : Duration{0},
          workload->health_retries};
}

}  // namespace

Service::Service(const WorkloadSettings* workload)
    : has_command_{workload != nullptr && workload->has_command()},
      is_warm_{workload != nullptr && workload->programs.warm_stop_timeout},
      policy_{restart_policy_of(workload)} {}

void Service::start(Step& step) {
  policy_.on_turn_start();
  late_crashes_.reset();
  if (!is_warm_) bad_exits_ = short_runs_ = 0;
  step.out.status_changed = true;
  has_addresses_ = step.workload->programs.addresses.empty();
  step.set(state_,
           step.workload->programs.on_goose.empty() ? State::start_command : State::start_hook);
  start_next(step);
}

/// The kernel can reject a virtual IP in any state, so the addresses are always checked first.
void Service::start_next(Step& step) {
  if (!is_active()) return;
  if (!has_addresses_) {
    step.out.request = Request::take_addresses;
  } else if (state_.is(State::start_hook)) {
    step.out.request = Request::start_hook;
  } else if (!has_command_ || is_warm_) {
    enter_running(step);
  } else if (state_.is(State::start_command)) {
    step.out.request = Request::start_command;
  }
}

void Service::retry(Step& step) {
  policy_.on_stayed();
  const bool is_complete = state_.is(State::running) && is_command_running() && has_addresses_;
  if (!is_complete) step.wake_after(Timer::start, policy_.backoff());
}

void Service::on_moved(Instant now, GiveUpCause cause) {
  policy_.on_moved();
  if (cause == GiveUpCause::late_crashes) late_crashes_.on_moved(now);
}

void Service::stop(Step& step) {
  step.set(state_, is_command_running() && !is_warm_ ? State::stopping : State::inactive);
  step.out.status_changed = true;
  step.cancel(Timer::start);
  step.cancel(Timer::start_timeout);
  health_.stop(step);
}

void Service::reset(Step& step) {
  stop(step);
  on_addresses_removed(step);
  if (state_.is(State::stopping)) ++counts_.exits["stopped"];
  step.set(state_, State::inactive);
}

void Service::on_addresses_removed(Step& step) {
  if (!std::exchange(has_addresses_, false) || step.workload->programs.addresses.empty()) return;
  step.info("address", "removed " + step.workload->addresses_text() + " from this machine");
}

void Service::on_response(Step& step, Request request, bool ok) {
  if (request == Request::start_check) return health_.on_start(step, ok);
  if (!ok) {
    const bool is_warm = request == Request::start_warm_command;
    return step.wake_after(is_warm ? Timer::warm_restart : Timer::start,
                           RestartPolicy::backoff_min);
  }
  if (request == Request::start_hook) {
    policy_.on_hook_start(step.in.now);
    step.info("hook", "starting the on-goose hook", hook_starts);
    step.wake_after(Timer::start_timeout, hook_timeout(step));
  } else if (request != Request::take_addresses) {
    on_command_start(step);
  }
}

void Service::on_addresses(Step& step, bool ok, bool are_in_use) {
  if (!is_active()) return;
  has_addresses_ = ok;
  if (!ok) {
    step.out.offer = are_in_use ? GiveUpCause::address_in_use : GiveUpCause::address_refused;
    return;
  }
  step.resolved_cause = GiveUpCause::address_refused;
  step.info("address", "added " + step.workload->addresses_text() + " to this machine");
  step.out.status_changed = true;
  start_next(step);
}

Duration Service::hook_timeout(const Step& step) const {
  return std::max(step.workload->stop_timeout, policy_.start_timeout());
}

void Service::on_hook_timeout(Step& step) const {
  step.warn("hook",
            "killing the on-goose hook because it has run for longer than " +
                wire::format_duration(hook_timeout(step)) +
                "; increase --start-timeout to give it more time",
            hook_kills);
  step.out.kill = keeper::ProgramKind::on_goose;
}

void Service::on_hook_exit(Step& step, int exit_code) {
  if (!state_.is(State::start_hook)) return;
  step.cancel(Timer::start_timeout);
  if (exit_code != 0) {
    step.warn("hook", "the on-goose hook failed: " + os::describe_exit(exit_code), hook_failures);
    policy_.on_hook_failure(step.in.now);
    step.out.offer = GiveUpCause::hook_failed;
    return;
  }
  step.set(state_, State::start_command);
  policy_.on_hook_success(step.in.now);
  step.resolved_cause = GiveUpCause::hook_failed;
  step.info("hook", "the on-goose hook succeeded");
  step.forget({hook_starts, hook_kills, hook_failures});
  start_next(step);
}

void Service::on_command_start(Step& step) {
  policy_.on_command_start(step.in.now);
  ++counts_.starts;
  has_come_up_ = false;
  is_log_throttled_ = bad_exits_ == RestartPolicy::failures_max;
  step.info("command", "starting the command", is_log_throttled_ ? command_starts : "");
  // Nothing else might wake a spare in time for note_progress().
  if (is_log_throttled_ && is_warm_)
    step.wake_after(Timer::warm_restart, RestartPolicy::stable_uptime);
  step.out.status_changed = true;
  is_warm_running_ = is_warm_;
  if (!is_warm_) enter_running(step);
}

void Service::note_progress(Step& step) {
  has_come_up_ = has_come_up_ || !step.in.waits_for_unit;
  if (!is_log_throttled_ || !is_stable(step.in.now)) return;
  is_log_throttled_ = false;
  step.info("command", "the command has recovered: it has been running for " +
                           wire::format_duration(RestartPolicy::stable_uptime));
  step.forget({command_starts, command_exits});
  step.out.status_changed = true;
}

void Service::enter_running(Step& step) {
  if (!state_.is(State::running)) running_since_ = step.in.now;
  step.set(state_, State::running);
  step.out.status_changed = true;
  health_.start(step);
}

void Service::note_wait(const Step& step) {
  if (step.in.wait_end) policy_.on_command_wait(std::min(*step.in.wait_end, step.in.now));
}

void Service::on_command_exit(Step& step, const keeper::ProgramExited& exit, bool is_turn_ending) {
  const int exit_code = exit.exit_code;
  note_wait(step);
  const os::RunResult result = result_of(step, exit_code);
  if (is_warm_ && is_turn_ending) {
    bad_exits_ = short_runs_ = 0;
  } else if (is_active() || is_warm_) {
    note_exit(step, result, exit.left_orphans);
  }
  ++counts_.exits[!is_active() ? "stopped" : exit_code == 0 ? "success" : "failure"];
  const bool recurs = is_log_throttled_ && bad_exits_ > 1 && !state_.is(State::stopping);
  step.info("command", "the command exited (" + os::describe_exit(exit_code) + ")",
            recurs ? command_exits : "");
  step.out.log.back().exit_code = exit_code;
  if (is_warm_) return on_warm_command_lost(step, result);
  health_.stop(step);
  step.set(state_, is_active() ? State::start_command : State::inactive);
  if (is_active()) restart_or_offer(step, result);
}

/// A unit that exits successfully right after starting is somehow disabled on this machine.
os::RunResult Service::result_of(const Step& step, int exit_code) const {
  const os::RunResult result{exit_code};
  const bool is_idle_unit = !step.workload->unit.empty() &&
                            policy_.uptime(step.in.now) < RestartPolicy::backoff_min &&
                            step.workload->on_exit == OnExit::restart && !step.workload->once;
  const bool has_started = result.is(Result::success) ? !is_idle_unit : has_come_up_;
  return has_started ? result : result.as_failed_start();
}

/// A command that exits with 0 might still not be doing its job: a daemon that forks into the
/// background is killed, and a command such as `systemctl start` returns immediately.
void Service::note_exit(Step& step, os::RunResult result, bool left_orphans) {
  const WorkloadSettings& workload = *step.workload;
  const bool should_stay = workload.on_exit == OnExit::restart && !workload.once;
  const bool was_brief = policy_.uptime(step.in.now) < RestartPolicy::backoff_min;
  const bool is_bad = !result.is(Result::success) || (should_stay && (was_brief || left_orphans));
  if (!is_bad || is_stable(step.in.now)) bad_exits_ = 0;
  last_uptime_ = policy_.uptime(step.in.now);
  short_runs_ = is_bad && last_uptime_ < long_run ? std::min(short_runs_ + 1, 2) : 0;
  step.out.status_changed = true;
  if (!is_bad) return;
  bad_exits_ = std::min(bad_exits_ + 1, RestartPolicy::failures_max);
  if (!step.in.unit_failure.empty()) {
    last_exit_ = step.in.unit_failure;
  } else if (!workload.unit.empty()) {
    last_exit_ = workload.unit + (result.code() == 0 ? " exited immediately" : " failed");
  } else if (!result.is(Result::success)) {
    last_exit_ = "its command failed with " + os::describe_exit(result.code());
  } else {
    last_exit_ =
        left_orphans ? "its command forked into the background" : "its command exited immediately";
  }
  if (!result.is(Result::terminated))
    last_crash_ = last_exit_ + " after " + wire::format_duration(last_uptime_);
}

std::string Service::crash_loop_text(Instant now) const {
  return bad_exits_ > 1 && !is_stable(now) ? last_exit_ : std::string{};
}

bool Service::is_restarting(Instant now) const {
  const bool waits_for_restart = bad_exits_ > 0 && !is_command_running();
  return waits_for_restart || !crash_loop_text(now).empty();
}

bool Service::keeps_crashing(Instant now) const {
  return short_runs_ > 1 && policy_.uptime(now) < std::min(2 * last_uptime_, long_run);
}

std::string Service::late_crash_text(Instant now) const {
  const Duration uptime = is_command_running() ? policy_.uptime(now) : Duration{0};
  if (!is_active() || !late_crashes_.are_repeated(uptime)) return {};
  return "the program keeps crashing (" + last_crash_ + ")";
}

bool Service::might_be_slow_start(GiveUpCause cause, Instant now) const {
  if (!crash_loop_text(now).empty()) return false;
  if (cause == GiveUpCause::hook_failed) return policy_.hook_gets_more_time();
  return cause == GiveUpCause::unhealthy && policy_.check_gets_more_time(now, is_active());
}

Condition Service::condition(Instant now, const WorkloadSettings& workload) const {
  using enum names::ServiceState;
  if (is_restarting(now)) return {failing, last_exit_};
  if (!has_addresses_) return {starting, "it is waiting for its virtual IP"};
  if (state_.is(State::start_hook)) return {starting, "its on-goose hook is running"};
  if (!state_.is(State::running)) return {starting};
  const auto& verdict = health_.verdict();
  if (workload.programs.health_check.empty() || verdict == "") return {running};
  const std::string hint = output_hint(health_.last_line());
  if (!verdict || policy_.is_starting(now))
    return {starting, "its health check has not passed yet" + hint};
  return {failing, "its health check is failing: " + *verdict + hint,
          !health_.keeps_failing(workload.health_retries)};
}

/// The command is restarted as a standby once this machine has given up its lease.
void Service::on_warm_command_lost(Step& step, os::RunResult result) {
  is_warm_running_ = false;
  health_.stop(step);
  static_cast<void>(policy_.on_command_exit(step.in.now, result));
  step.wake_after(Timer::warm_restart, policy_.backoff());
  if (is_active()) step.out.give_back = ReleaseReason::command_failed;
  step.out.status_changed = true;
}

void Service::restart_or_offer(Step& step, os::RunResult result) {
  if (step.workload->once || step.workload->on_exit == OnExit::stop) {
    step.out.exit = {result.code(), ReleaseReason::command_ended};
    return;
  }
  const bool is_crash_loop = policy_.on_command_exit(step.in.now, result);
  const bool should_move = late_crashes_.on_exit(last_uptime_, result);
  if (step.workload->on_exit == OnExit::handover) {
    step.out.offer =
        result.is(Result::success) ? GiveUpCause::command_ended : GiveUpCause::command_failed;
  } else if (is_crash_loop) {
    step.out.offer = GiveUpCause::crash_loop;
  } else if (should_move) {
    step.out.offer = GiveUpCause::late_crashes;
    if (late_crashes_.has_moved_recently(step.in.now))
      step.out.takers = LeaseSource::Takers::unfailed;
  } else {
    step.wake_after(Timer::start, policy_.backoff());
  }
}

}  // namespace duckduckgoose::supervise
