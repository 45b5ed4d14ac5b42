#include "elector/lease_elector.hpp"

#include <algorithm>

namespace duckduckgoose::elector {

namespace {

using Effect = LeaseElector::Write::Effect;

/// The holder writes, and every machine reads, this many times per lease duration.
constexpr int writes_in_wait = 10;
/// The maximum polling interval while a machine is waiting for a change or for its own write.
constexpr Duration delay_max = std::chrono::seconds{2};

/// A wall clock beyond this (the year 2112) must be wrong, and could yield an unparsable token.
constexpr Token clock_max{token_max.value / 2};

Duration write_interval(Duration ttl) { return std::min(delay_max, ttl / writes_in_wait); }

}  // namespace

void LeaseElector::end_turn(std::string_view end_reason) {
  until_.reset();
  pending_write_.reset();  // it might still be applied, but can no longer extend the lease
  sought_successor_.clear();
  must_release_ = true;
  end_reason_ = sanitised(end_reason);
}

void LeaseElector::on_read(Instant now, const ReadResult& read_result) {
  if (!last_read_ || last_read_->version != read_result.version) version_since_ = now;
  last_read_ = read_result;
  if (pending_write_ && read_result.record &&
      read_result.record->nonce == pending_write_->record.nonce) {
    on_confirmed(now, *std::exchange(pending_write_, std::nullopt));
  } else if (pending_write_ && read_result.version != pending_write_->old_version) {
    pending_write_.reset();  // another write won, so this one can never be applied
  }
  if (!read_result.record) return;
  const LeaseRecord& record = *read_result.record;
  highest_token_ = std::max(highest_token_, record.token);
  if (!is_own_record()) must_release_ = false;
  if (!until_) return;
  if (is_superseded()) until_ = std::min(*until_, now);
  // Act on each request only once. Otherwise a handover that found no successor would start again.
  if (is_own_record() && !record.handover_to.empty() &&
      std::exchange(handover_nonce_, record.nonce) != record.nonce) {
    sought_successor_ = record.handover_to;
  }
  // A candidate can respond to an operator's request before this machine has read it.
  if (is_own_record() && !record.successor.empty() && sought_successor_.empty())
    sought_successor_ = any_machine;
}

void LeaseElector::on_confirmed(Instant now, const Write& write) {
  const Instant until = write.sent_at + minus_clock_drift(settings_.ttl);
  if (write.effect == Effect::acquire && wants_lease_ && now < until) {
    until_ = until;
    turn_record_ = write.record;
  } else if (write.effect == Effect::renew && now < *until_) {
    until_ = std::max(*until_, until);
  }
}

std::optional<CompareAndSwap> LeaseElector::take_write(Instant now, Token wall_clock,
                                                       std::uint64_t nonce) {
  if (!last_read_ || (until_ && now >= *until_))
    return std::nullopt;  // its processes might be alive
  const bool may_arrive =
      pending_write_ && now - pending_write_->sent_at < write_interval(settings_.ttl);
  if (may_arrive) return std::nullopt;
  std::optional<Write> next = next_write(now, wall_clock);
  if (!next) return std::nullopt;
  next->record.nonce = nonce;
  next->old_version = last_read_->version;
  next->sent_at = now;
  if (next->effect == Effect::renew && !next->record.handover_to.empty()) handover_nonce_ = nonce;
  pending_write_ = std::move(next);
  return CompareAndSwap{pending_write_->old_version, pending_write_->record};
}

std::optional<LeaseElector::Write> LeaseElector::next_write(Instant now, Token wall_clock) {
  if (!is_record_current()) {
    if (!until_ && !wants_lease_) return std::nullopt;
    return Write{.record = {.token = highest_token_, .ttl = settings_.ttl}};
  }
  if (until_) return must_renew(now) ? std::optional{renewal()} : std::nullopt;
  if (now < granted_until_) return std::nullopt;
  if (is_own_record() && (must_release_ || !wants_lease_)) {
    if (now < held_until_) return std::nullopt;
    return Write{.record = released_record()};
  }
  if (!wants_lease_) return std::nullopt;
  if (may_acquire(now)) return acquisition(wall_clock);
  const LeaseRecord& record = *last_read_->record;
  const bool is_asked = record.handover_to == machine_of(settings_.own_name) ||
                        (record.handover_to == any_machine && volunteers_) ||
                        (record.handover_to == unfailed_machine && volunteers_ && !has_failed_);
  if (!is_asked) return std::nullopt;
  Write write{.record = record};
  write.record.handover_to.clear();
  write.record.successor = settings_.own_name;
  return write;
}

LeaseElector::Write LeaseElector::acquisition(Token wall_clock) {
  const LeaseRecord& last = *last_read_->record;
  Write write{.record = {.holder = settings_.own_name,
                         .token = std::max(Token{highest_token_.value + 1},
                                           std::min(wall_clock, clock_max)),
                         .ttl = settings_.ttl,
                         .end_reason = last.end_reason,
                         .previous_holder = last.previous_holder},
              .effect = Effect::acquire};
  // If this runner is already the holder, one of its earlier writes was applied late, and the
  // details in that write are still correct.
  if (last.holder != settings_.own_name) {
    const bool was_freed = last.ttl == Duration{0} || !last.successor.empty();
    took_over_expired_ = last.holder.empty() ? !was_freed : !is_own_record();
    if (!last.holder.empty())
      write.record.end_reason = took_over_expired_ ? reason_expired : "has-restarted";
    if (!last.holder.empty()) write.record.previous_holder = last.holder;
  }
  return write;
}

/// The write that renews the holder's lease and says whether it is looking for a successor.
LeaseElector::Write LeaseElector::renewal() const {
  Write write{.record = turn_record_, .effect = Write::Effect::renew};
  if (!sought_successor_.empty() && is_own_record())
    write.record.successor = last_read_->record->successor;
  if (write.record.successor.empty()) write.record.handover_to = sought_successor_;
  return write;
}

LeaseRecord LeaseElector::released_record() const {
  const LeaseRecord& last = *last_read_->record;
  LeaseRecord record{.token = highest_token_,
                     .successor = last.successor,
                     .end_reason = last.end_reason,
                     .previous_holder = last.previous_holder};
  if (!record.successor.empty()) {
    record.ttl = std::min(successor_timeout, settings_.ttl);
  }
  if (must_release_) {
    record.end_reason = end_reason_;
    record.previous_holder = last.holder;
  }
  return record;
}

Instant LeaseElector::next_read_at(Instant now, bool is_watched) const {
  const Instant soon = now + write_interval(settings_.ttl);
  if (!until_ && now < held_until_) return std::min(soon, held_until_);
  const Instant later = (until_ ? written_at() : now) + settings_.ttl / writes_in_wait;
  if (pending_write_ || !last_read_ || !last_read_->record || !sought_successor_.empty())
    return soon;
  if (until_) return later > now ? later : soon;
  const Instant free_at = version_since_ + last_read_->record->ttl;
  const Instant next = is_watched ? later : soon;
  return free_at > now ? std::min(free_at, next) : next;
}

bool LeaseElector::has_successor() const {
  return until_ && !sought_successor_.empty() && is_own_record() &&
         !last_read_->record->successor.empty();
}

bool LeaseElector::is_superseded() const {
  if (!last_read_ || !last_read_->record) return false;
  const LeaseRecord& record = *last_read_->record;
  const bool is_anothers =
      !record.holder.empty() && !is_own_record() && record.token == turn_record_.token;
  return is_anothers || record.token > turn_record_.token;
}

bool LeaseElector::may_hold(Instant now) const {
  if (!last_read_ || until_ || (is_record_current() && is_own_record())) return true;
  return pending_write_ && now - pending_write_->sent_at < write_interval(settings_.ttl);
}

bool LeaseElector::is_held_by_previous_runner() const {
  return last_read_ && is_own_record() && last_read_->record->holder != settings_.own_name;
}

bool LeaseElector::is_own_record() const {
  if (!last_read_->record || last_read_->record->holder.empty()) return false;
  return last_read_->record->holder == settings_.own_name ||
         last_read_->record->holder == settings_.previous_name;
}

bool LeaseElector::is_record_current() const {
  return last_read_->record && last_read_->record->token >= highest_token_;
}

bool LeaseElector::may_acquire(Instant now) const {
  const LeaseRecord& record = *last_read_->record;
  const bool is_heir = record.holder.empty() && record.successor == settings_.own_name;
  return record.ttl == Duration{0} || is_heir || is_own_record() ||
         now - version_since_ >= record.ttl;
}

bool LeaseElector::must_renew(Instant now) const {
  const LeaseRecord& record = *last_read_->record;
  const bool asks_another = !record.handover_to.empty() && record.handover_to != sought_successor_;
  const bool has_asked = !record.handover_to.empty() || !record.successor.empty();
  return now - written_at() >= settings_.ttl / writes_in_wait || !is_own_record() ||
         sought_successor_.empty() == has_asked || asks_another;
}

}  // namespace duckduckgoose::elector
