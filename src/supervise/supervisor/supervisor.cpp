#include "supervise/supervisor/supervisor.hpp"

#include <fmt/format.h>

#include <csignal>
#include <utility>

#include "wire/duration.hpp"

namespace duckduckgoose::supervise {

namespace {

constexpr os::RunResult exit_of_killed = os::RunResult::of_signal(SIGKILL);

/// Describes the first step in stopping the work, for the log.
std::string_view how_it_stops(const WorkloadSettings& workload) {
  if (workload.has_command()) return "stopping the command";
  if (!workload.programs.addresses.empty()) return "removing the virtual IP";
  return workload.has_last_hook() ? "running the on-duck hook" : "ending the turn";
}

void warn_of_leftovers(Step& step, keeper::ProgramKind kind) {
  if (kind == keeper::ProgramKind::health) {
    return step.warn("health",
                     "killed a process left behind by the health check; make the check wait for "
                     "every process that it starts",
                     "left by check");
  }
  step.warn(
      "command",
      std::string{kind == keeper::ProgramKind::on_goose ? "the on-goose hook" : "the command"} +
          " forked into the background, so its remaining processes were killed; keep it in the "
          "foreground, as in `nginx -g 'daemon off;'`",
      "left behind");
}

}  // namespace

/// A machine that is running the work keeps its lease even though its last hook is due, because
/// that hook runs when the work stops.
Effects Supervisor::step(const Inputs& inputs, const Event& event) {
  Step step{workload_, phrases_, inputs};
  std::visit([&](const auto& it) { on(step, it); }, event);
  if (std::holds_alternative<AboutToSave>(event)) return std::move(step.out);
  if (step.resolved_cause) stand_aside_.forget(*step.resolved_cause);
  service_.note_progress(step);
  if (service_.is_stable(inputs.now) && state_.is(State::active)) {
    stand_aside_.forget(GiveUpCause::crash_loop);
    stand_aside_.forget(GiveUpCause::command_failed);
  }
  // A scheduled job can make another attempt, which its lease source has to permit.
  has_exited_ = has_exited_ || (step.out.exit && !workload_->programs.is_foreground);
  const bool cannot_begin = !is_clean() || (workload_ != nullptr && inputs.keeper_is_silent);
  const bool is_working = inputs.lease && holds_lease_;
  stand_aside_.update(step, is_shutting_down_ || (cannot_begin && !is_working));
  // An idle machine that still has to clean up could never use its lease, because the last hook
  // runs only while the machine has no lease.
  if (state_.is(State::idle) && !is_clean() && inputs.may_run()) {
    step.out.give_back = ReleaseReason::command_failed;
  }
  return std::move(step.out);
}

/// A machine without a lease runs no checks, so its last failed check has to expire after a while.
bool Supervisor::is_healthy(Instant now) const {
  const auto failed_at = service_.health().failed_at();
  const bool is_ill =
      failed_at && (!state_.is(State::idle) || now < *failed_at + StandAside::stand_aside_time);
  return !is_ill && !is_unkillable_ && !last_hook_.failure() && !last_hook_.is_interrupted() &&
         stand_aside_.recent_failover(now) == nullptr &&
         stand_aside_.recent_retry(now) == nullptr && service_.late_crash_text(now).empty();
}

Condition Supervisor::condition(Instant now) const {
  using enum names::ServiceState;
  if (state_.is(State::stopping, State::reopening)) return {stopping, why_stuck()};
  if (!state_.is(State::active)) return {starting};
  // The keeper does not report a command's exit until the command's other processes are dead.
  if (is_unkillable_) return {failing, why_stuck()};
  Condition it = service_.condition(now, *workload_);
  const RecentFailure* const stayed = stand_aside_.recent_retry(now);
  if (stayed == nullptr) return it;
  return {failing, it.state == failing ? it.why : stayed->why()};
}

/// The keeper reports a survivor only after the stop timeout and keeper::kill_timeout, but a stuck
/// health check is often known before the stop begins.
std::string Supervisor::why_stuck() const {
  const std::string fate = " cannot be killed (it might be stuck in disk I/O)";
  if (service_.health().is_stuck()) return "the health check" + fate;
  if (!is_unkillable_) return {};
  const bool removes_vip = state_.is(State::stopping) && !workload_->programs.addresses.empty();
  return "a process" + fate + (removes_vip ? ", or a virtual IP cannot be removed" : "");
}

void Supervisor::on(Step& step, Timer timer) {
  switch (timer) {
    case Timer::start:
      if (state_.is(State::scheduled)) return open(step);
      return service_.start_next(step);
    case Timer::start_timeout:
      return service_.on_hook_timeout(step);
    case Timer::health:
      return service_.on_health_timer(step);
    case Timer::revocation:
      return on(step, LeaseChanged{});
    case Timer::stop:
      return send_stop(step, stop_order_);
    case Timer::fallback:
      if (fallback_.is_inbox_drained(step)) watch_keeper(step);
      return;
    case Timer::last_hook:
      return try_last_hook(step);
    case Timer::warm_restart:
      return start_warm_command(step);
  }
}

// ---- From process startup until the work starts

void Supervisor::on(Step& step, const Started& started) {
  has_orphans_ = started.has_orphans;
  last_hook_.require(step);
  if (has_orphans_) return;
  if (last_hook_.is_due()) step.wake_after(Timer::last_hook, Duration{0});
  start_warm_command(step);
}

void Supervisor::on(Step& step, const OrphansReaped& /*reaped*/) {
  has_orphans_ = false;
  step.out.status_changed = true;
  start_warm_command(step);
  try_last_hook(step);
}

/// A warm command never starts while the work is active, because no hook would tell the new process
/// that it should be working.
void Supervisor::start_warm_command(Step& step) const {
  if (!is_warm() || service_.is_command_running() || is_shutting_down_) return;
  if (step.in.keeper_responds && state_.is(State::idle)) {
    step.out.request = Request::start_warm_command;
  } else {
    step.wake_after(Timer::warm_restart, RestartPolicy::backoff_min);
  }
}

/// Starting the work is deferred to the event loop, because the lease source might be in the middle
/// of its own step, where it cannot save its state.
void Supervisor::on(Step& step, const LeaseChanged& /*changed*/) {
  if (workload_ == nullptr) return;
  const Inputs& in = step.in;
  fallback_.follow_lease(step, holds_lease_);
  if (!in.may_run()) tried_lease_end_.reset();
  const bool may_begin = in.may_run() && in.keeper_responds && is_clean() && !has_exited_;
  if (state_.is(State::idle) && may_begin && is_lease_long_enough(step)) {
    step.set(state_, State::scheduled);
    step.wake_after(Timer::start, Duration{0});
  }
  if (!has_open_work() || !in.lease || !in.lease->revocation) return;
  const LeaseSource::Revocation& revocation = *in.lease->revocation;
  if (revocation.is_superseded) return stop_superseded(step, revocation.why);
  if (!state_.is(State::active)) return;
  if (in.now < revocation.at) return step.wake_at(Timer::revocation, revocation.at);
  if (const RecentFailure* const stayed = stand_aside_.recent_retry(in.now);
      stayed && revocation.is_for_failure) {
    on(step, OfferAnswered{.cause = stayed->cause, .is_taken = true});
  }
  stop(step);
  send_stop(step, {in.now + workload_->planned_stop_time(in.promise), revocation.why});
}

/// If too little of the lease is left, the command would have to stop again immediately, so the
/// start waits for the next renewal. After that renewal the command starts regardless, because
/// waiting again would not yield a longer lease.
bool Supervisor::is_lease_long_enough(Step& step) {
  const Inputs& in = step.in;
  const Instant until = in.lease->until;
  const Duration needed = workload_->grace_for(in.promise) + keeper::kill_margin(in.promise) +
                          keeper::beat_interval(in.promise);
  if (until - in.now > needed || (tried_lease_end_ && until > *tried_lease_end_)) return true;
  if (std::exchange(tried_lease_end_, until) == until) return false;
  step.info("lease",
            "waiting for the next lease renewal before starting the command: the lease has only " +
                wire::format_duration(until - in.now) + " left, and more than " +
                wire::format_duration(needed) + " is required");
  return false;
}

void Supervisor::open(Step& step) {
  step.set(state_, step.in.may_run() && is_clean() ? State::opening : State::idle);
  if (state_.is(State::idle)) return;
  holds_lease_ = true;
  tried_lease_end_ = step.in.lease->until;
  step.out.request = Request::acquire;
}

void Supervisor::on(Step& step, const Response& response) {
  if (precedes_begin(response.request)) return on_acquired(step, response.ok);
  if (response.request == Request::begin) {
    if (response.ok) return on_begun(step);
    return abort_opening(step);
  }
  service_.on_response(step, response.request, response.ok);
  if (response.request == Request::start_warm_command) try_last_hook(step);
}

/// A node saves its state before it allows the work to begin. By the time the save completes, the
/// lease might have expired or the keeper might have stopped responding.
void Supervisor::on_acquired(Step& step, bool ok) {
  const bool is_work = state_.is(State::opening);
  if (!ok || !step.in.keeper_responds) return abort_opening(step);
  if (is_work && !(step.in.may_run() && is_lease_long_enough(step))) return abort_opening(step);
  last_hook_.expect_run();
  const bool is_first = std::exchange(is_first_run_, false);
  const std::string why_hook = is_first ? phrases_.startup_cause : "the hook is being retried";
  const auto hook_time =
      workload_->has_last_hook() ? std::optional{workload_->stop_timeout} : std::nullopt;
  step.out.request = Request::begin;
  step.out.begin = {
      .work = {workload_->grace_for(step.in.promise), hook_time, is_warm(),
               workload_->safe_takeover_delay(), workload_->hook_reserve(),
               workload_->extended_grace(step.in.promise), workload_->is_delay_default},
      .end_cause = is_work ? phrases_.late_cause : why_hook,
      .environment = {}};
}

/// Without a lease, the keeper stops the work as soon as it begins, which runs the last hook.
void Supervisor::on_begun(Step& step) {
  fallback_.follow_lease(step, holds_lease_);
  if (state_.is(State::opening_hook)) return step.set(state_, State::stopping);
  if (state_.is(State::reopening)) {
    step.set(state_, State::stopping);
    send_stop(step, {step.in.now});
    return watch_keeper(step);
  }
  step.set(state_, State::active);
  stop_order_ = {};
  stand_aside_.on_work_start(step.in.now);
  last_hook_.require(step);
  watch_keeper(step);
  if (state_.is(State::active)) service_.start(step);
}

void Supervisor::abort_opening(Step& step) {
  const bool is_work = state_.is(State::opening);
  step.set(state_, State::idle);
  fallback_.reset(step);
  if (!is_work) step.wake_after(Timer::last_hook, LastHook::backoff_min);
  close(step, is_work);
}

// ---- While the work is running

void Supervisor::on(Step& step, const keeper::ProgramExited& exit) {
  using enum keeper::ProgramKind;
  // The exit code is meaningless if the watchdog killed the program.
  const bool was_killed = exit.exit_code == exit_of_killed.code() && step.in.watchdog_has_killed;
  if (was_killed && state_.is(State::active)) return watch_keeper(step);
  if (exit.kind != health) set_unkillable(step, false);
  if (exit.left_orphans) warn_of_leftovers(step, exit.kind);
  if (exit.kind == on_goose) service_.on_hook_exit(step, exit.exit_code);
  if (exit.kind == health) service_.on_check_exit(step, exit);
  if (exit.kind == on_duck) last_hook_.on_exit(step, exit, is_warm() && holds_lease_);
  if (exit.kind != command || !service_.is_command_running()) return;
  if (fallback_.may_command_be_alive()) warn_if_outlived(step, exit.at);
  service_.on_command_exit(step, exit, holds_lease_ && state_.is(State::stopping));
  if (!is_warm()) return;
  last_hook_.require(step);  // the next standby must be told its role
  if (service_.is_active() && os::RunResult{exit.exit_code}.is(os::RunResult::Kind::crash))
    stand_aside_.on_warm_crash(step, service_.last_crash_text());
}

void Supervisor::on(Step& step, const OfferAnswered& answer) {
  if (answer.is_taken) {
    const bool is_unhealthy = answer.cause == GiveUpCause::unhealthy;
    if (is_unhealthy && step.in.lease) unhealthy_token_ = step.in.lease->token;
    service_.on_moved(step.in.now, answer.cause);
    stand_aside_.on_moved(step, answer.cause, service_.last_crash_text());
  } else if (state_.is(State::active)) {
    const bool has_recovered =
        answer.cause == GiveUpCause::unhealthy && service_.health().is_passing();
    if (!has_recovered)
      stand_aside_.on_stayed(step, answer.cause, service_.is_restarting(step.in.now));
    service_.retry(step);
  }
}

void Supervisor::set_unkillable(Step& step, bool is_unkillable) {
  if (std::exchange(is_unkillable_, is_unkillable) != is_unkillable) step.out.status_changed = true;
  if (!is_unkillable) service_.on_check_dead(step);
}

// ---- Stopping the work through the keeper

void Supervisor::stop(Step& step) {
  step.set(state_, State::stopping);
  step.cancel(Timer::stop);
  service_.stop(step);
}

/// This also cuts short a stop that is in progress, which might have been given minutes.
void Supervisor::stop_superseded(Step& step, ReleaseReason why) {
  if (stop_order_.is_superseded) return;
  step.warn("lease", fmt::format("another machine has already taken over, probably while this one "
                                 "was paused, so both were active for a moment; {}",
                                 how_it_stops(*workload_)));
  stop(step);
  send_stop(step, {step.in.now + workload_->grace_for(step.in.promise), why, true});
}

/// The order is resent until the keeper confirms it, because nothing else would stop the command.
void Supervisor::send_stop(Step& step, const Effects::Stop& order) {
  step.out.stop = stop_order_ = order;
  step.wake_after(Timer::stop, resend_interval);
}

/// If the keeper stops the work on its own initiative, the lease was about to expire. The lease is
/// then given up, even if it was renewed a moment later.
void Supervisor::on(Step& step, const keeper::WorkStopping& /*stopping*/) {
  if (!has_open_work()) return;
  const bool is_unasked = state_.is(State::active) && step.in.may_run();
  stop(step);
  if (!is_unasked) return;
  step.warn("lease",
            fmt::format("the lease was not renewed in time; {}", how_it_stops(*workload_)));
  step.out.give_back = ReleaseReason::lease_ran_low;
}

/// A warm command's hook must finish before the lease expires, so the watchdog stays armed for it.
void Supervisor::on(Step& step, const keeper::LastHookBegan& /*began*/) {
  set_unkillable(step, false);  // the hook starts only after all other programs are dead
  const bool is_by_keeper = fallback_.state() == Fallback::State::keeper;
  if (!is_by_keeper && fallback_.state() != Fallback::State::own_hook) return;
  step.info("hook", "starting " + phrases_.last_hook, "on-duck starts");
  if (is_by_keeper && !(is_warm() && holds_lease_)) fallback_.on_keeper_hook(step);
}

void Supervisor::on(Step& step, const keeper::WorkEnded& ended) {
  using enum Fallback::State;
  if (!has_open_work()) return;
  // Two hooks must not run at once.
  if (fallback_.is_running_hook()) return fallback_.on_keeper_done(step);
  const Fallback::State fallback = fallback_.state();
  step.set(state_, State::stopping);  // in case keeper::WorkStopping was lost on a full socket
  step.set(state_, State::idle);
  step.cancel(Timer::stop);
  fallback_.reset(step);
  service_.reset(step);
  set_unkillable(step, false);
  // If this process ran the hook itself, the keeper's result might be out of date.
  if (fallback != waiting) {
    record_hook_result(
        step, ended.ok ? std::nullopt : last_hook_.reported_failure(),
        fallback == killing || (fallback == keeper_hook && step.in.watchdog_has_killed));
  }
  if (!holds_lease_ || !last_hook_.is_interrupted() || !open_for_hook(step)) close(step, ended.ok);
}

/// The hook cannot notify a dead warm command, so it stays due until the next warm command is
/// running.
void Supervisor::record_hook_result(Step& step, const HookFailure& failure, bool was_interrupted) {
  if (!is_warm() || service_.is_command_running())
    last_hook_.on_result(step, failure, was_interrupted);
}

void Supervisor::release_lease(Step& step, bool ok) {
  if (std::exchange(holds_lease_, false)) step.out.work_ended = ok;
}

/// Finishes with the current lease. With --once, the process exits if its command was stopped
/// before it could finish.
void Supervisor::close(Step& step, bool ok) {
  release_lease(step, ok);
  const bool was_cut_short = workload_->once && service_.counts().starts > 0 && !has_exited_;
  if (was_cut_short) step.out.exit = {exit_code::try_again, ReleaseReason::lease_ran_low};
  step.out.reconcile = !was_cut_short;
}

// ---- Running the last hook alone

void Supervisor::try_last_hook(Step& step) {
  if (!last_hook_.is_due() || (is_warm() && !service_.is_command_running())) return;
  if (!open_for_hook(step)) step.wake_after(Timer::last_hook, LastHook::backoff_min);
}

/// The hook normally runs without a lease. An interrupted hook is retried before the lease is
/// released, if there is enough time, because the next machine could otherwise start its work
/// first.
bool Supervisor::open_for_hook(Step& step) {
  const Inputs& in = step.in;
  const bool has_time =
      in.lease && in.now < keeper::KillDeadlines{in.lease->until, in.promise}.keeper;
  const bool uses_lease = has_time && last_hook_.is_interrupted();
  if (!state_.is(State::idle) || !in.keeper_responds || (in.lease && !uses_lease)) return false;
  step.set(state_, uses_lease ? State::reopening : State::opening_hook);
  const bool acquires = uses_lease && !std::exchange(holds_lease_, true);
  step.out.request = acquires ? Request::acquire_for_hook : Request::prepare_hook;
  return true;
}

// ---- Stopping the work without the keeper

void Supervisor::watch_keeper(Step& step) {
  if (!holds_lease_ || !fallback_.is_keeper_late(step)) return;
  step.warn("lease", fmt::format("the lease was not renewed in time; {} is {} because the keeper "
                                 "(watchdog process) has not done so",
                                 phrases_.self, how_it_stops(*workload_)));
  on(step, KeeperLost{ReleaseReason::lease_ran_low});
  if (step.in.may_run()) step.out.give_back = ReleaseReason::lease_ran_low;
}

/// If this process is running the last hook, everything else is already dead, so let it finish.
void Supervisor::on(Step& step, const KeeperLost& lost) {
  const bool loses_standby =
      is_warm() && service_.is_command_running() && lost.why == ReleaseReason::keeper_dead;
  if ((!has_open_work() && !loses_standby) || fallback_.is_running_hook()) return;
  stop(step);
  fallback_.begin(step, lost.why);
}

void Supervisor::on(Step& step, const AllKilled& killed) {
  if (fallback_.state() != Fallback::State::killing) return;
  if (service_.is_command_running()) warn_if_outlived(step, step.in.now);
  fallback_.disarm_watchdog(step);
  set_unkillable(step, false);
  service_.on_addresses_removed(step);
  step.warn("keeper", fmt::format("{} killed all of the workload's processes because the keeper "
                                  "(watchdog process) had not done so",
                                  phrases_.self));
  if (is_warm() && service_.is_command_running()) {
    service_.on_warm_command_lost(step, exit_of_killed);
    last_hook_.require(step);
  }
  if (!is_clean() && !is_warm()) return fallback_.run_hook(step);
  finish_fallback(step, {.keeper_is_dead = killed.keeper_is_dead});
}

void Supervisor::on(Step& step, const HookExited& hook) {
  if (fallback_.is_running_hook()) finish_fallback(step, hook);
}

/// This process has now done the keeper's job. If the keeper is alive, it must still go through its
/// own stop sequence, and it reports when that is complete.
void Supervisor::finish_fallback(Step& step, const HookExited& hook) {
  const bool is_keeper_done = fallback_.state() == Fallback::State::own_hook_last;
  fallback_.finish(step);
  record_hook_result(step, hook.failure, hook.was_interrupted);
  release_lease(step, !hook.failure);
  if (hook.keeper_is_dead || fallback_.reason() == ReleaseReason::keeper_dead) {
    step.out.remove_containment = true;
  } else if (is_keeper_done) {
    on(step, keeper::WorkEnded{!hook.failure});
  } else {
    send_stop(step, {step.in.now, fallback_.reason()});
  }
}

/// If this process and its keeper both stalled, neither of them killed the command in time.
void Supervisor::warn_if_outlived(Step& step, Instant dead) const {
  if (!holds_lease_ || dead <= fallback_.lease_end()) return;
  step.out.log.emplace_back(
      LogLevel::error, "outlived",
      fmt::format("the command kept running for up to {} after its lease expired because {} and "
                  "its keeper both stalled, or a process was stuck in disk I/O; check whether the "
                  "command also ran on another machine during that time",
                  wire::format_duration(dead - fallback_.lease_end()), phrases_.self));
}

}  // namespace duckduckgoose::supervise
