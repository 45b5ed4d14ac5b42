#include "supervise/supervisor/supervisor.hpp"

#include <algorithm>
#include <csignal>
#include <utility>

#include "membership/words.hpp"
#include "os/process/program.hpp"
#include "wire/duration.hpp"

namespace duckduckgoose::supervise {

namespace {

/// Reasons of give_up().
const std::string hook_fails = "its on-goose hook fails";
const std::string check_fails = "its health command fails";
const std::string no_address = "it cannot have its address";
const std::string address_is_taken = "another program has set its address on this machine";

/// A check without a command and an on-goose hook is about a cable, or something else that runs.
RestartPolicy restart_policy_of(const JobSettings* job) {
  if (job == nullptr) return {false, Duration{0}};
  const bool starts = job->has_command() || !job->job.on_goose.empty();
  return {!job->job.health.empty(), starts ? job->start_timeout : Duration{0}};
}

}  // namespace

std::string addresses_text(const os::Job& job) {
  std::vector<std::string> all;
  all.reserve(job.addresses.size());
  for (const os::VirtualAddress& it : job.addresses) all.push_back(it.text);
  return membership::joined(all);
}

Supervisor::Supervisor(const JobSettings* job, LogVocabulary words)
    : job_{job}, words_{std::move(words)}, restart_policy_{restart_policy_of(job)} {}

Supervisor::Effects Supervisor::step(const Moment& moment, const Event& event) {
  at_ = moment;
  std::visit([this](const auto& it) { on(it); }, event);
  return std::exchange(out_, {});
}

bool Supervisor::is_healthy(Instant now) const {
  const bool is_ill = failed_check_ && (stage_ != Stage::idle || now < *failed_check_ + aside_time);
  return !is_ill && !is_unkillable_ && !failure_ && !is_interrupted_ && aside(now) == nullptr &&
         stayed_in_vain(now) == nullptr;
}

bool Supervisor::may_run() const {
  return at_.lease && !at_.lease->end && at_.now < at_.lease->until;
}

/// True if enough of the lease is left for the command to start. With less, the command would have
/// to end again at once. So it waits for the next renewal. After that it starts in any case,
/// because the leases of this turn are never longer.
bool Supervisor::is_in_time() {
  const Instant until = at_.lease->until;
  const Duration needed = grace() + kill_margin() + keeper::beat_every(at_.promise);
  const Duration left = until - at_.now;
  if (left > needed || (too_short_ && until > *too_short_)) return true;
  if (std::exchange(too_short_, until) == until) return false;
  say(LogLevel::info, "lease",
      "the command starts after the next renewal of the lease: it needs " +
          wire::format_duration(needed) + ", and " + wire::format_duration(left) + " are left");
  return false;
}

Duration Supervisor::grace() const {
  return std::min(job_->grace.value_or(keeper::grace_default(at_.promise)),
                  keeper::grace_max(at_.promise));
}

void Supervisor::on(const Starts& starts) {
  has_orphans_ = starts.has_orphans;
  owes_hook_ = has_hook();
  if (!has_orphans_) {
    if (owes_hook_) wake(Alarm::hook, at_.now);
    start_standby();
  }
  update_aside();
}

/// A standby starts when no process of an earlier run lives, and again after each end. It never
/// starts in a turn, because nobody would tell it that.
void Supervisor::start_standby() {
  if (!is_warm() || command_runs_ || stays_duck_) return;
  if (!at_.is_guarded || stage_ != Stage::idle)
    return wake(Alarm::standby, at_.now + RestartPolicy::backoff_min);
  out_.start_standby = true;
}

void Supervisor::on(const OrphansReaped& /*ended*/) {
  has_orphans_ = false;
  out_.has_changed = true;
  start_standby();
  update_aside();
  try_last_hook();
}

void Supervisor::on(const StayDuck& /*stay*/) {
  stays_duck_ = true;
  update_aside();
}

/// Says until when this machine must not get the permit: until it is clean and its keeper answers,
/// or for a while after its command has failed. A machine that is at work keeps the permit,
/// although its on-duck hook is due: that hook runs later.
void Supervisor::update_aside() {
  const bool is_at_work = at_.lease && is_told_;
  const bool cannot_begin = !is_clean() || (job_ != nullptr && at_.is_unguarded);
  const bool waits = stays_duck_ || (cannot_begin && !is_at_work);
  const Instant until = waits ? Instant::max() : aside_.until;
  if (std::exchange(told_aside_until_, until) != until) out_.aside_until = until;
}

/// Begins the work when this machine has got the permit, and ends it when it has to give the permit
/// back.
void Supervisor::on(const Look& /*look*/) {
  update_aside();
  if (job_ == nullptr) return;
  follow_lease();
  if (!may_run()) too_short_.reset();
  const bool may_begin = may_run() && at_.is_guarded && is_clean() && !done_;
  if (stage_ == Stage::idle && may_begin && is_in_time()) {
    stage_ = Stage::due;
    restart_policy_.turn_begins();
    again_after(Duration{0});
  }
  if (stage_ != Stage::runs || !at_.lease || !at_.lease->end) return;
  const LeaseSource::Revocation& revocation = *at_.lease->end;
  if (at_.now < revocation.at) return wake(Alarm::hold, revocation.at);
  end();
  tell_end({at_.now + job_->stop_timeout, revocation.why});
}

void Supervisor::on(Alarm alarm) {
  switch (alarm) {
    case Alarm::next:
      if (stage_ == Stage::due) return ask_to_begin();
      return stage_ == Stage::ends ? tell_end(end_) : start_next();
    case Alarm::check:
      if (is_prepared_) return check();
      say(LogLevel::warn, "hook",
          "the on-goose hook takes longer than " +
              wire::format_duration(std::max(job_->stop_timeout, restart_policy_.start_time())) +
              " and is killed: --start-timeout gives it more time");
      out_.halt = keeper::ProgramKind::on_goose;
      return;
    case Alarm::hold:
      return on(Look{});
    case Alarm::end:
      // If this process was held up itself, the keeper's messages wait. The loop reads them first.
      if (passes_to_wait_ == 0) return watch_end();
      --passes_to_wait_;
      return wake(Alarm::end, at_.now);
    case Alarm::hook:
      return try_last_hook();
    case Alarm::standby:
      return start_standby();
  }
}

/// Tells the permit before the command starts. A node saves something then, which may take so long
/// that it is not the goose any more when that is done.
void Supervisor::ask_to_begin() {
  stage_ = may_run() && is_clean() ? Stage::asks : Stage::idle;
  if (stage_ == Stage::idle) return leave(true);
  is_told_ = true;
  ending_ = Ending::by_keeper;
  too_short_ = at_.lease->until;
  out_.ask = Ask{.is_turn = true};
}

void Supervisor::on(const Asked& asked) {
  const bool may_begin = asked.may_begin && at_.is_guarded;  // it may have been found silent now
  const bool is_turn = stage_ == Stage::asks;
  if (is_turn && !(may_begin && may_run() && is_in_time())) return finish(true);
  if (!may_begin) return last_hook_cannot_begin();
  hook_failure_ = "it was not run";
  const bool is_first = !std::exchange(has_begun_once_, true);
  const std::string& why_hook = is_first ? words_.has_started : "the hook is tried again";
  const auto hook_time = has_hook() ? std::optional{job_->stop_timeout} : std::nullopt;
  out_.begin = Begin{{.grace = grace(), .last_hook = hook_time, .is_warm = is_warm()},
                     is_turn ? words_.was_late : why_hook};
}

/// The keeper knows of the work now, unless it was not told.
void Supervisor::begin(bool is_told) {
  if (stage_ == Stage::idle) {
    if (!is_told) return last_hook_cannot_begin();
    stage_ = Stage::ends;
    if (!is_hook_in_turn_) return;
    watch_end();
    return tell_end({at_.now});
  }
  if (!is_told) return finish(true);
  stage_ = Stage::runs;
  owes_hook_ = has_hook();
  has_addresses_ = job_->job.addresses.empty();
  is_prepared_ = job_->job.on_goose.empty();
  watch_end();
  start_next();
}

/// Starts what comes next: the addresses of --vip, then the on-goose hook, then the command and its
/// health checks.
void Supervisor::start_next() {
  if (stage_ != Stage::runs) return;
  if (!has_addresses_) {
    out_.take_addresses = true;
  } else if (!is_prepared_) {
    out_.start = keeper::ProgramKind::on_goose;
  } else if (!job_->has_command() || is_warm()) {
    start_checks();
  } else if (!command_runs_) {
    out_.start = keeper::ProgramKind::command;
  }
}

void Supervisor::on(const Told& told) {
  if (is_warm() && told.part == keeper::ProgramKind::command) {
    if (!told.ok) return wake(Alarm::standby, at_.now + RestartPolicy::backoff_min);
    command_starts();
  } else if (stage_ == Stage::idle || stage_ == Stage::asks) {
    begin(told.ok);
  } else if (told.part == keeper::ProgramKind::health) {
    check_runs_ = told.ok;
  } else if (!told.ok) {
    again_after(RestartPolicy::backoff_min);
  } else if (told.part == keeper::ProgramKind::on_goose) {
    on_goose_starts();
  } else if (told.part == keeper::ProgramKind::command) {
    command_starts();
  }
}

/// If the on-goose hook takes too long, it is killed, and that counts as a failure.
void Supervisor::on_goose_starts() {
  restart_policy_.hook_starts(at_.now);
  say(LogLevel::info, "hook", "the on-goose hook starts");
  wake(Alarm::check, at_.now + std::max(job_->stop_timeout, restart_policy_.start_time()));
}

void Supervisor::command_starts() {
  command_runs_ = true;
  has_begun_ = true;
  restart_policy_.command_starts(at_.now);
  ++commands_.starts;
  say(LogLevel::info, "command", "the command starts");
  if (!is_warm()) return start_checks();
  update_aside();
  try_last_hook();
}

void Supervisor::start_checks() {
  check_runs_ = false;
  check_is_late_ = false;
  if (!job_->job.health.empty()) check();
}

/// Starts a health check. If the one before still runs, its time is over. It is killed, and that
/// counts as a failure.
/// One that waits for a dead disk cannot be killed. No other machine could take the work then,
/// because this one has to wait until all its processes are dead. So the command goes on.
void Supervisor::check() {
  if (stage_ != Stage::runs) return;
  const bool survives = check_runs_ && check_is_late_;
  check_is_late_ = check_runs_;
  if (check_is_late_) {
    out_.halt = keeper::ProgramKind::health;
  } else {
    out_.start = keeper::ProgramKind::health;
    next_check_at_ = at_.now + check_every;
  }
  if (survives) {
    failed_check_ = at_.now;
    say(LogLevel::warn, "health", "the health command failed: it cannot be killed",
        "health command");
  }
  wake(Alarm::check, at_.now + (check_is_late_ ? check_every : job_->health_timeout));
}

void Supervisor::on(const AddressesTaken& taken) {
  if (stage_ != Stage::runs) return;
  has_addresses_ = taken.ok;
  if (!taken.ok) {
    return give_up(ReleaseReason::command_failed,
                   taken.are_set_by_others ? address_is_taken : no_address);
  }
  if (in_vain_.why == no_address) in_vain_ = {};
  say(LogLevel::info, "address", "this machine has " + addresses_text(job_->job));
  out_.has_changed = true;
  start_next();
}

/// This machine can do its work again, and need not stand aside any longer.
void Supervisor::on(const AddressesFree& /*free*/) {
  for (Aside* const it : {&aside_, &in_vain_}) {
    if (it->why == address_is_taken) *it = {};
  }
  update_aside();
}

void Supervisor::on(const keeper::ProgramExited& part) {
  // If the KeeperFallback has killed this program, its exit code says nothing.
  const bool was_killed = part.exit_code == exit_code::signalled + SIGKILL;
  if (was_killed && stage_ == Stage::runs && at_.was_killed) return watch_end();
  if (part.part != keeper::ProgramKind::health) note_unkillable(false);
  if (part.left_others) tell_of_others(part.part);
  switch (part.part) {
    case keeper::ProgramKind::on_goose:
      return on_goose_ended(part.exit_code);
    case keeper::ProgramKind::command:
      if (may_kill_command()) tell_if_outlived(part.at);
      return command_ended(part.exit_code);
    case keeper::ProgramKind::health:
      return check_ended(part.exit_code);
    case keeper::ProgramKind::on_duck:
      hook_failure_ = failure_of_hook(part.exit_code, part.killed_after);
      if (!hook_failure_) warm_failure_.reset();
      if (!is_warm() || !is_told_ || !hook_failure_) return;
      warm_failure_ = hook_failure_;
      say(LogLevel::warn, "hook",
          words_.last_hook + " failed (" + *hook_failure_ + "), so the command has to end");
  }
}

/// This program has ended, and has left living processes behind, which were killed.
void Supervisor::tell_of_others(keeper::ProgramKind part) {
  if (part == keeper::ProgramKind::health) {
    return say(LogLevel::warn, "health",
               "the health command has left a process behind, which was killed: let it wait for "
               "all that it starts",
               "left by check");
  }
  const bool is_hook = part == keeper::ProgramKind::on_goose;
  say(LogLevel::warn, "command",
      std::string{is_hook ? "the on-goose hook" : "the command"} +
          " went to the background, and what it left behind was killed: let it stay in the "
          "foreground, like `nginx -g 'daemon off;'`",
      "left behind");
}

void Supervisor::on_goose_ended(int exit_code) {
  if (stage_ != Stage::runs) return;
  rest(Alarm::check);
  is_prepared_ = exit_code == 0;
  if (!is_prepared_) {
    say(LogLevel::warn, "hook", "the on-goose hook failed: " + os::how_ended(exit_code));
    return give_up(ReleaseReason::command_failed, hook_fails);
  }
  restart_policy_.hook_succeeded(at_.now);
  if (in_vain_.why == hook_fails) in_vain_ = {};
  say(LogLevel::info, "hook", "the on-goose hook has succeeded");
  start_next();
}

void Supervisor::command_ended(int exit_code) {
  if (!std::exchange(command_runs_, false)) return;
  const std::string_view how = exit_code == 0 ? "success" : "failure";
  ++commands_.exits[stage_ == Stage::runs ? how : "stopped"];
  say(LogLevel::info, "command", "the command has ended: " + os::how_ended(exit_code));
  out_.lines.back().exit_code = exit_code;
  if (is_warm()) return standby_ended(exit_code);
  if (stage_ != Stage::runs) return;
  rest(Alarm::check);
  if (job_->once || job_->on_exit == OnExit::stop) {
    done_ = exit_code;
    out_.done = Done{exit_code, ReleaseReason::command_ended};
    return;
  }
  const bool must_move = restart_policy_.command_ended(at_.now, exit_code);
  const auto reason = exit_code == 0 ? ReleaseReason::handover : ReleaseReason::command_failed;
  if (job_->on_exit == OnExit::handover)
    return give_up(reason, exit_code == 0 ? "its command has ended" : "its command has failed");
  if (must_move) return give_up(ReleaseReason::command_failed, "its command fails again and again");
  again_after(restart_policy_.backoff());
}

/// Another machine may have the permit at once. Here the command starts again as a standby, and has
/// to hear from the on-duck hook that it is one.
void Supervisor::standby_ended(int exit_code) {
  owes_hook_ = has_hook();
  static_cast<void>(restart_policy_.command_ended(at_.now, exit_code));
  wake(Alarm::standby, at_.now + restart_policy_.backoff());
  if (stage_ == Stage::runs) {
    rest(Alarm::check);
    out_.give_back = GiveBack{ReleaseReason::command_failed};
  }
  update_aside();
  out_.has_changed = true;
}

void Supervisor::check_ended(int exit_code) {
  check_runs_ = false;
  if (stage_ != Stage::runs || (job_->has_command() && !command_runs_)) return;
  const bool was_too_slow = std::exchange(check_is_late_, false);
  if (at_.now < next_check_at_) {
    wake(Alarm::check, next_check_at_);
  } else {
    check();
  }
  failed_check_ = exit_code == 0 ? std::nullopt : std::optional{at_.now};
  const bool must_move = restart_policy_.check_ended(at_.now, exit_code == 0);
  if (exit_code == 0) {
    if (in_vain_.why == check_fails) in_vain_ = {};
    return;
  }
  const std::string how = was_too_slow ? "it was too slow, and was killed after " +
                                             wire::format_duration(job_->health_timeout) +
                                             " (DUCK_HEALTH_TIMEOUT)"
                                       : os::how_ended(exit_code);
  say(LogLevel::warn, "health",
      "the health command failed: " + how + ", " + restart_policy_.failed_checks_text(at_.now),
      "health command");
  if (must_move) give_up(ReleaseReason::unhealthy, check_fails);
}

/// Gives the permit back, because the command may work on another machine. If no other one can take
/// it, this one tries again.
void Supervisor::give_up(ReleaseReason reason, const std::string& why) {
  out_.give_back = GiveBack{reason, why};
}

void Supervisor::on(const Answered& answer) {
  const bool has_failed = answer.reason != ReleaseReason::handover;
  if (answer.is_given) {
    restart_policy_.moved();
    in_vain_ = {};
    if (!has_failed) return;
    aside_ = {.until = at_.now + aside_time, .why = answer.why};
    say(LogLevel::warn, "aside", words_.stays_away + " for 1 min, because " + answer.why);
    update_aside();
    out_.has_changed = true;
  } else if (stage_ == Stage::runs) {
    if (has_failed) in_vain_ = {.until = at_.now + in_vain_time, .why = answer.why};
    say(LogLevel::warn, "aside",
        words_.nobody_else + ", so this one tries again, although " + answer.why, "nobody else");
    restart_policy_.stayed();
    if (!command_runs_ || !has_addresses_ || !is_prepared_) again_after(restart_policy_.backoff());
  }
}

}  // namespace duckduckgoose::supervise
