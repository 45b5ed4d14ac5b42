#include "supervise/driver/keeper_channel.hpp"

#include <unistd.h>

#include <cstdlib>
#include <utility>

namespace duckduckgoose::supervise {

KeeperChannel::KeeperChannel(net::Loop& loop, std::optional<int> fd, os::SharedLiveness liveness,
                             Listener listener)
    : loop_{loop},
      listener_{std::move(listener)},
      liveness_{std::move(liveness)},
      // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the environment
      has_service_manager_{std::getenv("NOTIFY_SOCKET") != nullptr} {
  if (!fd) return;
  inspector_.emplace(getppid());
  socket_ = std::make_unique<net::PacketSocket>(
      loop, *fd,
      net::PacketSocket::Listener{
          .on_packet = [this](std::string_view packet) { on_packet(packet); },
          .on_end =
              [this] {
                timer_.cancel();
                last_ticks_ = liveness_->keeper_ticks;  // its last pass is stale
                is_silent_ = true;
                listener_.on_dead();
              }});
}

bool KeeperChannel::is_hung(Instant now) const {
  return is_silent() && now - heard_at_ >= keeper::follower_hang_timeout;
}

bool KeeperChannel::send(const keeper::FromNode& message) {
  return socket_ && socket_->send(keeper::encode(message));
}

/// The shared memory is cleared before the keeper learns that this node is a duck. Otherwise the
/// keeper could mistake the stale lease there for a new one.
void KeeperChannel::beat() {
  if (!socket_) return;
  const keeper::Beat beat = listener_.beat();
  is_goose_ = beat.lease_end.has_value();
  // Under the longer promise, the keeper might have slept for more than the new timeout.
  if (beat.promise < promise_) silence_.reset();
  promise_ = beat.promise;
  if (!is_goose_) os::Liveness::set(liveness_->goose_alive_at, {});
  send(beat);
  if (!is_proof_sent_) is_proof_sent_ = send(proof_);
  publish_liveness(beat);
}

void KeeperChannel::keep_alive() {
  if (!socket_ || !is_goose_) return;
  const keeper::Beat beat = listener_.beat();
  if (!beat.lease_end || beat.promise != promise_) return this->beat();
  const Instant now = net::Loop::now();
  const Instant shared_end = os::Liveness::get(liveness_->lease_end);
  // The virtual IPs might be closed, and only a message wakes the keeper to reopen them.
  const bool was_low = shared_end - now < keeper::lease_needed_to_renew(promise_, true);
  if (was_low && *beat.lease_end > shared_end) return this->beat();
  if (now >= keep_alive_after_) return publish_liveness(beat);
  // Do not reset the timer: it fires together with the heartbeats, which saves wake-ups.
  if (*beat.lease_end != shared_end) share_lease(now, beat);
}

void KeeperChannel::share_lease(Instant now, const keeper::Beat& beat) {
  os::Liveness::set(liveness_->delay_end, beat.delay_end);
  os::Liveness::set(liveness_->lease_end, *beat.lease_end);
  os::Liveness::set(liveness_->goose_alive_at, now);
}

void KeeperChannel::publish_liveness(const keeper::Beat& beat) {
  const Instant now = net::Loop::now();
  if (beat.lease_end) share_lease(now, beat);
  check_keeper(now, beat);
  const bool polls_often = is_goose_ || is_silent_;
  const auto interval = beat.is_granted_by_goose && !is_silent_ ? keeper::runner_beat_interval
                                                                : keeper::beat_interval;
  const Duration delay = polls_often ? interval(promise_) : keeper::duck_beat_interval;
  timer_at_ = now + delay;
  keep_alive_after_ = now + delay / 2;
  timer_ = loop_.timer_at(timer_at_, [this] {
    if (is_goose_) return keep_alive();
    if (is_silent_) return publish_liveness(listener_.beat());
    this->beat();
  });
}

void KeeperChannel::leader_changed() {
  if (is_goose_ != listener_.beat().lease_end.has_value()) beat();
}

void KeeperChannel::begin_save(std::optional<Instant> lease_end) {
  const bool has_beaten = net::Loop::now() < timer_at_;
  if (!is_goose_ && !lease_end && has_beaten) return;
  is_saving_ = send(keeper::Saving{lease_end});
}

void KeeperChannel::end_save() {
  if (std::exchange(is_saving_, false)) send(keeper::Saved{});
}

void KeeperChannel::send_status(const std::string& message) {
  if (has_service_manager_) send(keeper::StatusText{message});
}

/// Detects a hung keeper. If this node was stalled itself, it cannot tell whether the keeper was
/// silent, so it restarts the measurement. Time that the keeper spends waiting for a CPU does not
/// count either (docs/internals/safety.md).
void KeeperChannel::check_keeper(Instant now, const keeper::Beat& beat) {
  const std::uint64_t heard = liveness_->keeper_ticks;
  if (std::exchange(last_ticks_, heard) != heard) {
    heard_at_ = now;
    // The keeper is not sampled while it is expected to sleep. That time must not count, because
    // the keeper might have been waiting for a CPU instead.
    const bool sleeps_long = beat.is_granted_by_goose && beat.lease_end;
    sleeps_until_ = sleeps_long ? now + keeper::runner_poll_interval(beat.promise) : now;
    silence_.emplace(sleeps_until_);
    if (!std::exchange(is_silent_, false)) return;
    // The keeper of a duck sleeps until it gets a message. Without this message, it would seem
    // silent again as soon as this node becomes the goose.
    send(beat);
    if (listener_.on_alive) listener_.on_alive();
    return;
  }
  if (is_silent_ || now < sleeps_until_) return;
  const bool was_held_up = now > timer_at_ + keeper::stall_threshold(beat.promise);
  if (!silence_ || was_held_up) silence_.emplace(now);
  silence_->advance(now, inspector_->sample());
  const Duration timeout =
      beat.lease_end ? keeper::leader_hang_timeout(beat.promise) : keeper::follower_hang_timeout;
  if (now < silence_->timeout_at(timeout)) return;
  is_silent_ = true;
  listener_.on_silent();
}

void KeeperChannel::on_packet(std::string_view packet) const {
  const auto message = keeper::decode_from_keeper(packet);
  if (!message) return;
  if (std::holds_alternative<keeper::StopRequested>(*message)) return listener_.on_stop();
  listener_.on_workload_message(*message);
}

void KeeperChannel::set_proof(keeper::Proof proof) {
  if (!socket_ || proof == proof_) return;
  proof_ = std::move(proof);
  is_proof_sent_ = send(proof_);
}

}  // namespace duckduckgoose::supervise
