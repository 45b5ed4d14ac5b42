#include <csignal>
#include <utility>

#include "supervise/supervisor/supervisor.hpp"
#include "wire/duration.hpp"

/// How the work ends: by the keeper, or by this process if the keeper does not answer, is dead, or
/// comes late. Last runs the on-duck hook.
namespace duckduckgoose::supervise {

namespace {

const std::string not_renewed = "the lease was not renewed in time";

/// After so many turns the loop has read all that was there. One is not enough, because a timer
/// that is due at once may come before a socket.
constexpr int passes_to_read_all = 2;

}  // namespace

HookFailure failure_of_hook(int exit_code, const std::optional<Duration>& killed_after) {
  if (exit_code == 0) return std::nullopt;
  return os::why_hook_failed(exit_code, killed_after);
}

/// Lets the work go on until the present lease ends.
void Supervisor::follow_lease() {
  if (job_ == nullptr || !at_.lease) return;
  may_live_until_ = at_.lease->until;
  if (!is_told_ || !may_kill_command()) return;
  const Instant kill_at = may_live_until_ - kill_margin() / 2;
  if (std::exchange(kill_at_, kill_at) != kill_at) out_.kill_at = kill_at;
}

void Supervisor::disarm() {
  out_.disarm = true;
  kill_at_.reset();
}

/// Ends the work if the keeper does not do it in time. Normally the keeper has killed all processes
/// a little before this. A keeper that stands still or comes late has not, so this process does it.
/// If this process itself waits for its disk in that moment, the KeeperFallback has killed them.
void Supervisor::watch_end() {
  if (!is_told_ || ending_ != Ending::by_keeper) return;
  const Instant last = may_live_until_ - kill_margin() * 5 / 8;
  if (last > at_.now && !at_.was_killed) {
    passes_to_wait_ = passes_to_read_all;
    return wake(Alarm::end, last);
  }
  say(LogLevel::warn, "lease",
      not_renewed + ", and the keeper is late; " + words_.self + " is " + ending());
  on(TakeOver{ReleaseReason::lease_ran_low});
  if (may_run()) out_.give_back = GiveBack{ReleaseReason::lease_ran_low};
}

/// The step by which this process ends the work now, for the log.
std::string Supervisor::ending() const {
  if (job_->has_command()) return "stopping the command";
  return job_->job.addresses.empty() ? "running the on-duck hook" : "removing the address";
}

void Supervisor::end() {
  stage_ = Stage::ends;
  rest(Alarm::next);
  rest(Alarm::check);
}

/// Tells the keeper to end the work. This is repeated until the keeper says that it does so,
/// because nothing else ends the command.
void Supervisor::tell_end(const End& end) {
  end_ = end;
  out_.end = end;
  again_after(tell_every);
}

/// The keeper has ended the work because the lease was about to end. So this turn is over, even if
/// the lease was renewed a moment later.
void Supervisor::on(const keeper::WorkStopping& /*ends*/) {
  if (stage_ != Stage::runs && stage_ != Stage::ends) return;
  const bool was_running = stage_ == Stage::runs;
  end();
  if (!was_running || !may_run()) return;
  say(LogLevel::warn, "lease", not_renewed + "; " + ending());
  out_.give_back = GiveBack{ReleaseReason::lease_ran_low};
}

void Supervisor::on(const keeper::WorkUnkillable& /*lives*/) {
  note_unkillable(stage_ == Stage::runs || stage_ == Stage::ends);
}

void Supervisor::note_unkillable(bool is_unkillable) {
  if (std::exchange(is_unkillable_, is_unkillable) != is_unkillable) out_.has_changed = true;
}

void Supervisor::remove_addresses() {
  if (!std::exchange(has_addresses_, false) || job_->job.addresses.empty()) return;
  say(LogLevel::info, "address",
      "this machine does not have " + addresses_text(job_->job) + " any more");
}

/// Nothing runs any more, and the keeper has ended its part.
void Supervisor::finish(bool ok) {
  if (stage_ == Stage::idle || stage_ == Stage::due) return;
  if (runs_hook_alone()) {  // ended_alone() comes back here: two hooks must not run at once
    ending_ = Ending::only_hook_by_node;
    return;
  }
  end();
  stage_ = Stage::idle;
  disarm();
  remove_addresses();
  if (!is_warm() && std::exchange(command_runs_, false)) ++commands_.exits["stopped"];
  check_runs_ = false;
  note_unkillable(false);
  const bool took_over = ending_ == Ending::by_node;
  const bool was_disturbed = std::exchange(is_hook_disturbed_, false) || took_over;
  // If this process has run the hook itself, the keeper's run may have been earlier.
  const bool is_known = ending_ == Ending::done_by_node;
  if (!is_known) last_hook_ended(ok ? std::nullopt : hook_failure_, was_disturbed);
  if (!is_told_ || !is_interrupted_ || !ask_for_last_hook()) leave(ok);
}

/// The permit must not come back before this machine is clean, so it hears of both together.
void Supervisor::tell_of_end(bool ok) {
  if (std::exchange(is_told_, false)) out_.work_ended = ok;
  update_aside();
}

/// This machine does nothing more in this turn.
void Supervisor::leave(bool ok) {
  tell_of_end(ok);
  if (!is_clean() && may_run()) out_.give_back = GiveBack{ReleaseReason::command_failed};
  const bool was_cut_short = job_->once && std::exchange(has_begun_, false) && !done_;
  out_.look = !was_cut_short;
  if (!was_cut_short) return;
  done_ = exit_code::try_again;
  out_.done = Done{*done_, ReleaseReason::lease_ran_low};
}

void Supervisor::on(const TakeOver& keeper) {
  const bool is_at_work = stage_ == Stage::runs || stage_ == Stage::ends;
  const bool loses_standby = is_warm() && command_runs_ && keeper.why == ReleaseReason::keeper_dead;
  if (!is_at_work && !loses_standby) return;
  if (runs_hook_alone()) return;  // all else is dead, and the hook may finish
  end();
  ending_ = Ending::by_node;
  taken_over_ = keeper.why;
  out_.take_over = true;
}

void Supervisor::on(const AllDead& all) {
  if (ending_ != Ending::by_node) return;
  tell_if_outlived(at_.now);
  disarm();
  note_unkillable(false);
  remove_addresses();
  say(LogLevel::warn, "keeper",
      words_.self + " killed all processes of " + words_.owner + ", because the keeper did not");
  if (is_warm() && std::exchange(command_runs_, false))
    standby_ended(exit_code::signalled + SIGKILL);
  if (is_clean() || is_warm()) return ended_alone(std::nullopt, false, all.keeper_is_dead);
  ending_ = Ending::hook_by_node;
  out_.hook = taken_over_;
}

/// If this process and its keeper stood still, neither of them has killed the command in time. A
/// standby may run without a turn.
void Supervisor::tell_if_outlived(Instant dead) {
  if (!command_runs_ || !is_told_ || dead <= may_live_until_) return;
  say(LogLevel::error, "outlived",
      "the command has run for up to " + wire::format_duration(dead - may_live_until_) +
          " after its lease was over, because " + words_.self +
          " and its keeper stood still. Meanwhile it may have run on another machine, too: check "
          "what both have done");
}

void Supervisor::on(const HookOver& hook) {
  if (runs_hook_alone()) ended_alone(hook.failure, hook.was_disturbed, hook.keeper_is_dead);
}

/// This process has done what the keeper should have done.
void Supervisor::ended_alone(const HookFailure& failure, bool was_disturbed, bool keeper_is_dead) {
  keeper_is_dead = keeper_is_dead || taken_over_ == ReleaseReason::keeper_dead;
  const bool is_keeper_done = ending_ == Ending::only_hook_by_node;
  ending_ = Ending::done_by_node;
  out_.forget_keeper = keeper_is_dead;
  last_hook_ended(failure, was_disturbed);
  tell_of_end(!failure);
  if (keeper_is_dead) return;
  if (is_keeper_done) return finish(!failure);
  // The keeper is alive, and has to end the work on its side as well. It tells this process when it
  // has.
  tell_end({at_.now, taken_over_});
}

void Supervisor::try_last_hook() {
  if (is_warm() && !command_runs_) return;  // command_starts() comes here
  if (owes_hook_ && !ask_for_last_hook()) wake(Alarm::hook, at_.now + hook_backoff_min);
}

/// Runs only the on-duck hook. The work ends as soon as it begins, and the keeper runs the last
/// hook then. False if that is not possible now.
///
/// There is no turn, except if the hook was stopped. Then it runs again before this machine gives
/// the permit back, if enough time is left. Otherwise the next goose could begin its work first.
bool Supervisor::ask_for_last_hook() {
  const bool has_time = at_.lease && at_.now < at_.lease->until - kill_margin();
  is_hook_in_turn_ = has_time && is_interrupted_;
  const bool may_be = stage_ == Stage::idle && (!at_.lease || is_hook_in_turn_);
  if (!may_be || !at_.is_guarded) return false;
  ending_ = Ending::by_keeper;
  const bool needs_lease = is_hook_in_turn_ && !std::exchange(is_told_, true);
  out_.ask = Ask{.is_turn = false, .needs_lease = needs_lease};
  return true;
}

void Supervisor::last_hook_cannot_begin() {
  wake(Alarm::hook, at_.now + hook_backoff_min);
  leave(false);
}

/// The hook may run longer than the lease lasts, so all that would kill it at the end of the lease
/// is switched off. If the KeeperFallback has killed the other processes, it also keeps the keeper
/// from starting new ones, and this hook is one.
void Supervisor::on(const keeper::LastHookBegan& /*began*/) {
  if (ending_ != Ending::by_keeper && ending_ != Ending::hook_by_node) return;
  say(LogLevel::info, "hook", words_.last_hook + " starts", "on-duck starts");
  // The hook of a standby has to end before the lease does, so nothing is switched off.
  if (ending_ == Ending::hook_by_node || (is_warm() && is_told_)) return;
  is_hook_disturbed_ = at_.was_killed;
  ending_ = Ending::hook_by_keeper;
  disarm();
  rest(Alarm::end);
}

/// When the keeper stood still and wakes, the keeper and this process both end the work. Then each
/// may stop the hook of the other, which says nothing about the hook: it is run again.
void Supervisor::last_hook_ended(const HookFailure& failure, bool was_disturbed) {
  if (is_clean() || (is_warm() && !command_runs_)) return;
  is_interrupted_ = failure && was_disturbed;
  out_.has_changed = true;
  if (is_interrupted_) return wake(Alarm::hook, at_.now + hook_backoff_min);
  failure_ = failure;
  owes_hook_ = failure.has_value();
  if (failure) {
    say(LogLevel::warn, "hook",
        words_.last_hook + " failed (" + *failure + "): " + words_.self + " does not " +
            words_.begin + " until it succeeds",
        "on-duck");
    wake(Alarm::hook, at_.now + hook_backoff_);
    hook_backoff_ = std::min(2 * hook_backoff_, hook_backoff_max);
  } else {
    say(LogLevel::info, "hook", words_.last_hook + " has succeeded");
    for (const char* const topic : {"on-duck", "on-duck starts"}) {
      say(LogLevel::info, "hook", "", topic);
    }
    hook_backoff_ = hook_backoff_min;
  }
}

}  // namespace duckduckgoose::supervise
