#include "supervise/keeper_core/keeper_core.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"

namespace duckduckgoose::keeper {

Effects KeeperCore::step(Instant now, const Event& event) {
  ensure(now >= now_);
  now_ = now;
  // A keeper that was stalled itself cannot know whether its node was silent, so it restarts the
  // measurement (docs/internals/safety.md).
  const bool was_late = wake_at_ && now_ > *wake_at_ + stall_threshold(promise_);
  if (was_late && silence_) silence_.emplace(now_);
  std::visit([this](const auto& it) { on(it); }, event);
  check_work_deadlines();
  release_when_free();
  Effects effects = std::exchange(out_, {});
  wake_at_ = effects.exit ? std::nullopt : wake_at();
  effects.wake_at = wake_at_;
  effects.drop_addresses = now_ >= addresses_end_at().value_or(Instant::max());
  effects.dead_by = work_dead_by();
  return effects;
}

void KeeperCore::on(const Beat& beat) {
  const Instant at = beat.at == Instant{} ? now_ : std::min(beat.at, now_);
  // A sign of life from before a pause of the whole machine is read only after that pause. It must
  // not undo the restart of the measurement in step().
  const Instant measured_since = silence_ ? silence_->started_at() : at;
  silence_.emplace(std::max(at, measured_since));
  if (beat.is_granted_by_goose) runner_due_at_ = at + runner_beat_interval(beat.promise);
  is_saving_ = false;
  promise_ = beat.promise;
  grace_ = std::min(grace_, grace_max(promise_));
  delay_end_ = has_work() ? std::max(delay_end_, beat.delay_end) : beat.delay_end;
  set_lease_end(beat.lease_end);
}

void KeeperCore::on(const Saving& saving) {
  silence_.emplace(now_);
  is_saving_ = true;
  set_lease_end(saving.lease_end);
}

/// A deposed goose is still bound by its own promise until its last lease expires. Its command can
/// run until then, but no longer.
void KeeperCore::set_lease_end(std::optional<Instant> lease_end) {
  lease_end_ = lease_end;
  if (lease_end) last_lease_end_ = *lease_end;
}

void KeeperCore::on(const Saved& /*saved*/) {
  silence_.emplace(now_);
  is_saving_ = false;
}

void KeeperCore::on(const HoldGranted& held) { held_until_ = std::max(held_until_, held.until); }

void KeeperCore::on(const WorkBegan& began) {
  work_.set(Stage::runs, out_.transitions);
  grace_ = began.grace;
  takeover_delay_ = began.takeover_delay;
  is_delay_default_ = began.is_delay_default;
  hook_reserve_ = began.hook_reserve;
  extended_grace_ = began.extended_grace;
  hook_timeout_ = began.hook_timeout;
  is_warm_ = began.is_warm && lease_end_.has_value();  // without a lease, it has no work to stop
  killed_early_ = false;
  is_superseded_ = false;
}

/// The last hook runs even if the lease has expired, because running late is better than not
/// running at all. If it fails, the cleanup might be incomplete. Such a failure is treated as a
/// hold, so the next goose takes over no sooner than it would without a Release.
void KeeperCore::on(const WorkEnded& ended) {
  if (work_.is(Stage::runs)) work_.set(Stage::ends, out_.transitions);  // it exited on its own
  if (hook_timeout_ && !is_stop_forced_) {
    work_.set(Stage::last_hook, out_.transitions);
    const Instant last = now_ + *std::exchange(hook_timeout_, std::nullopt);
    work_deadline_ = is_warm_ ? std::min(work_deadline_, last) : last;
    out_.start_last_hook = true;
    return;
  }
  const bool is_in_order = ended.ok && !hook_timeout_;
  if (!is_in_order) held_until_ = std::max({held_until_, now_ + promise_, last_lease_end_});
  is_stop_unconfirmed_ = !is_in_order && takeover_delay_ > Duration{0} && !is_delay_default_;
  work_.set(Stage::none, out_.transitions);
  out_.work_ended = WorkEnded{is_in_order};
}

void KeeperCore::on(const EndWork& ending) {
  end_work(ending.limit);
  if (!ending.is_superseded) return;
  is_superseded_ = true;
  hook_reserve_ = Duration{0};
  // A warm command keeps working until its last hook has finished.
  if (is_warm_) work_deadline_ = std::min(work_deadline_, ending.limit);
}

/// The first ForceStop kills the node and its command. The second also makes the keeper exit
/// without a Release, leaving the promises to expire.
void KeeperCore::on(const ForceStop& /*now*/) {
  if (is_stop_forced_) out_.exit = true;
  is_stop_forced_ = true;
  kill_node();
  end_work(now_);
  if (work_.is(Stage::last_hook)) work_deadline_ = now_;
}

void KeeperCore::kill_node() {
  if (node_killed_ || node_ended_) return;
  node_killed_ = true;
  out_.kill_node = true;
}

/// From here on the tenure is over, even if the node keeps renewing its lease.
void KeeperCore::end_work(Instant limit) {
  if (work_.is(Stage::runs)) {
    work_.set(Stage::ends, out_.transitions);
    work_deadline_ = limit;
    out_.end_work = true;
  } else if (work_.is(Stage::ends)) {
    work_deadline_ = std::min(work_deadline_, limit);
  }
}

/// When to kill a silent node. A goose is killed quickly, because proof of its death speeds up the
/// failover. A quick kill gains nothing if no voter can receive the Release, so the goose then gets
/// more time. So does a node that is saving its state, because the save might finish before the
/// lease expires.
std::optional<Instant> KeeperCore::node_hang_deadline() const {
  if (!silence_ || node_killed_ || node_ended_) return {};
  const bool has_long_timeout = is_saving_ || !lease_end_ || voter_count_ == 0;
  const Duration usual = hang_timeout(promise_, runner_due_at_.has_value());
  const Duration timeout = has_long_timeout ? follower_hang_timeout : usual;
  const Instant last = silence_->timeout_at(timeout);
  return is_saving_ && lease_end_ ? std::max(last, *lease_end_) : last;
}

void KeeperCore::on(const Tick& tick) {
  if (silence_) silence_->advance(now_, tick.node);
  const auto hangs_at = node_hang_deadline();
  if (hangs_at && now_ >= *hangs_at) kill_node();
}

/// How long the programs can outlive the lease.
Duration KeeperCore::extra_time() const {
  if (!is_delay_default_) return takeover_delay_;
  return std::clamp<Duration>(delay_end_ - last_lease_end_, Duration{0}, takeover_delay_);
}

/// When the command and all its descendants must be dead: at the requested limit, or just before
/// the end of the takeover delay that follows the lease.
Instant KeeperCore::work_deadline() const {
  const Instant last = latest_kill_at();
  return work_.is(Stage::runs) ? last : std::min(work_deadline_, last);
}

Instant KeeperCore::latest_kill_at() const {
  return KillDeadlines{last_lease_end_ + extra_time(), promise_}.keeper;
}

Instant KeeperCore::sigterm_at() const { return sigterm_time(last_lease_end_, promise_, grace_); }

std::optional<Instant> KeeperCore::unplanned_kill_at() const {
  const bool has_lease = lease_end_ && !is_superseded_ && now_ < sigterm_at();
  return work_.is(Stage::ends) && !killed_early_ && !has_lease ? sigkill_at() : std::nullopt;
}

bool KeeperCore::is_hook_cut_short() const {
  return is_warm_ && (node_is_gone() || is_superseded_ || now_ >= latest_kill_at());
}

/// Without a takeover delay, the addresses are removed once the command is dead. With a takeover
/// delay, they are removed at the time when the command would have been killed without it, because
/// the lease is about to expire.
std::optional<Instant> KeeperCore::addresses_end_at() const {
  if (is_superseded_ && has_work()) return now_;
  if (!work_.is(Stage::ends) || takeover_delay_ == Duration{0}) return {};
  return sigterm_at() + (hook_timeout_ ? grace_ / 2 : grace_);
}

/// When to send SIGKILL. If a last hook has to run, the command and the hook each get half of the
/// grace period. If the node is gone, the command gets no grace period: the next goose has to wait
/// for it to exit, and if the keeper died too, no process would be left to kill it.
std::optional<Instant> KeeperCore::sigkill_at() const {
  if (work_.is(Stage::none, Stage::is_killed)) return {};
  if (is_warm_ && node_is_gone()) return now_;
  if (work_.is(Stage::last_hook)) return is_warm_ ? work_deadline() : work_deadline_;
  if (work_.is(Stage::runs) || killed_early_) return work_deadline();
  if (node_is_gone()) return now_;
  const Duration reserve =
      is_delay_default_ ? std::min(hook_reserve_, extra_time() / 4) : hook_reserve_;
  return work_deadline() - (hook_timeout_ ? grace_ / 2 + reserve : Duration{0});
}

std::optional<Instant> KeeperCore::work_dead_by() const {
  const bool must_die = work_.is(Stage::runs) || (work_.is(Stage::ends) && !killed_early_);
  if (!must_die) return std::nullopt;
  return KillDeadlines{last_lease_end_ + extra_time(), promise_}.kernel_timer;
}

/// Stops the command if its node is dead or no longer the goose. If the lease is running out,
/// SIGTERM is sent early enough for the whole grace period to elapse before the lease expires.
/// SIGKILL then follows any renewals, because work_deadline() caps the limit at the current lease.
void KeeperCore::check_work_deadlines() {
  if (!lease_end_ || node_is_gone()) end_work(now_ + grace_);
  if (is_warm_ && node_is_gone()) hook_timeout_.reset();  // the standby dies with its node
  if (work_.is(Stage::runs) && !may_start(now_))
    end_work(std::max(work_deadline(), now_ + extended_grace_));
  if (work_.is(Stage::runs) || !sigkill_at() || now_ < *sigkill_at()) return;
  out_.kill_work = true;
  if (hook_timeout_ && now_ < work_deadline()) {
    killed_early_ = true;
  } else {
    work_.set(Stage::is_killed, out_.transitions);
    work_killed_at_ = now_;
    out_.kill_standby = is_warm_;
  }
}

/// Sends the Release once the node is dead, everything that the goose started is dead, and all
/// holds from any tenure have expired. Nothing else ends a promise early.
void KeeperCore::release_when_free() {
  const bool never_dies = work_.is(Stage::is_killed) && now_ >= work_killed_at_ + kill_timeout;
  if (node_ended_ && never_dies) out_.exit = true;
  if (!node_ended_ || !work_.is(Stage::none)) return;
  const bool is_acked = acks_ > 0 && settled_voters_ >= voter_count_;
  const bool is_held = !release_started_at_ && held_until_ > now_;
  const bool is_too_late =
      release_started_at_ && now_ >= *release_started_at_ + release_timeout(promise_);
  const bool has_no_release = !needs_release_ || voter_count_ == 0 || is_stop_unconfirmed_;
  if (has_no_release || is_acked || is_too_late || (is_held && is_stop_forced_)) {
    out_.exit = true;
  } else if (!release_started_at_ && !is_held) {
    release_started_at_ = now_;
    out_.send_release = true;
  }
}

std::optional<Instant> KeeperCore::wake_at() const {
  std::optional<Instant> wake = node_hang_deadline();
  const auto also_at = [&wake](Instant at) { wake = wake ? std::min(*wake, at) : at; };
  const Duration interval =
      (now_ < runner_due_at_ ? runner_poll_interval : poll_interval)(promise_);
  if (wake && lease_end_ && !is_saving_) also_at(now_ + interval);
  if (const auto kill_at = sigkill_at()) {
    also_at(work_.is(Stage::runs) ? sigterm_at() : *kill_at);
  }
  if (const auto at = addresses_end_at(); at && now_ < *at) also_at(*at);
  if (node_ended_ && work_.is(Stage::is_killed)) also_at(work_killed_at_ + kill_timeout);
  if (node_ended_ && work_.is(Stage::none)) {
    if (release_started_at_) {
      also_at(*release_started_at_ + release_timeout(promise_));
    } else if (held_until_ > now_) {
      also_at(held_until_);
    }
  }
  return wake;
}

}  // namespace duckduckgoose::keeper
