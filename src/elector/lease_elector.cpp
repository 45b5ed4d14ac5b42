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

Duration write_interval(Duration wait) { return std::min(delay_max, wait / writes_in_wait); }

}  // namespace

void LeaseElector::end_turn(std::string_view why) {
  until_.reset();
  write_.reset();  // it might still be applied, but can no longer extend the lease
  sought_successor_.clear();
  must_release_ = true;
  why_ = sanitised(why);
}

void LeaseElector::read(Instant now, const ReadResult& read_result) {
  if (!seen_ || seen_->version != read_result.version) since_ = now;
  seen_ = read_result;
  if (write_ && read_result.record && read_result.record->nonce == write_->record.nonce) {
    on_confirmed(now, *std::exchange(write_, std::nullopt));
  } else if (write_ && read_result.version != write_->replaces) {
    write_.reset();  // another write won, so this one can never be applied
  }
  if (!read_result.record) return;
  const LeaseRecord& record = *read_result.record;
  highest_token_ = std::max(highest_token_, record.token);
  if (!is_mine()) must_release_ = false;
  if (!until_) return;
  const bool is_anothers = !record.holder.empty() && !is_mine() && record.token == turn_.token;
  if (is_anothers || record.token > turn_.token) until_ = std::min(*until_, now);
  // Act on each request only once. Otherwise a handover that found no successor would start again.
  if (is_mine() && !record.asks.empty() &&
      std::exchange(handover_nonce_, record.nonce) != record.nonce) {
    sought_successor_ = record.asks;
  }
  // A candidate can respond to an operator's request before this machine has read it.
  if (is_mine() && !record.successor.empty() && sought_successor_.empty())
    sought_successor_ = anybody;
}

void LeaseElector::on_confirmed(Instant now, const Write& write) {
  const Instant until = write.sent + minus_clock_drift(settings_.wait);
  if (write.effect == Effect::turn && wants_ && now < until) {
    until_ = until;
    turn_ = write.record;
  } else if (write.effect == Effect::time && now < *until_) {
    until_ = std::max(*until_, until);
  }
}

std::optional<CompareAndSwap> LeaseElector::write(Instant now, Token wall_clock,
                                                  std::uint64_t nonce) {
  if (!seen_ || (until_ && now >= *until_)) return std::nullopt;  // its processes might be alive
  const bool may_arrive = write_ && now - write_->sent < write_interval(settings_.wait);
  if (may_arrive) return std::nullopt;
  std::optional<Write> next = next_write(now, wall_clock);
  if (!next) return std::nullopt;
  next->record.nonce = nonce;
  next->replaces = seen_->version;
  next->sent = now;
  if (next->effect == Effect::time && !next->record.asks.empty()) handover_nonce_ = nonce;
  write_ = std::move(next);
  return CompareAndSwap{write_->replaces, write_->record};
}

std::optional<LeaseElector::Write> LeaseElector::next_write(Instant now, Token wall_clock) {
  if (!is_trusted()) {
    if (!until_ && !wants_) return std::nullopt;
    return Write{.record = {.token = highest_token_, .wait = settings_.wait}};
  }
  if (until_) return must_renew(now) ? std::optional{renewal()} : std::nullopt;
  if (is_mine() && (must_release_ || !wants_)) return Write{.record = released_record()};
  if (!wants_) return std::nullopt;
  if (may_take(now)) return acquisition(wall_clock);
  const LeaseRecord& record = *seen_->record;
  if (record.asks != anybody && record.asks != machine_of(settings_.me)) return std::nullopt;
  Write write{.record = record};
  write.record.asks.clear();
  write.record.successor = settings_.me;
  return write;
}

LeaseElector::Write LeaseElector::acquisition(Token wall_clock) {
  const LeaseRecord& last = *seen_->record;
  Write write{.record = {.holder = settings_.me,
                         .token = std::max(Token{highest_token_.value + 1},
                                           std::min(wall_clock, clock_max)),
                         .wait = settings_.wait,
                         .why = last.why,
                         .from = last.from},
              .effect = Effect::turn};
  // If this runner is already the holder, one of its earlier writes was applied late, and the
  // details in that write are still correct.
  if (last.holder != settings_.me) {
    const bool was_freed = last.wait == Duration{0} || !last.successor.empty();
    is_late_ = last.holder.empty() ? !was_freed : !is_mine();
    if (!last.holder.empty()) write.record.why = is_late_ ? was_silent : "has-restarted";
    if (!last.holder.empty()) write.record.from = last.holder;
  }
  return write;
}

/// The write that renews the holder's lease and says whether it is looking for a successor.
LeaseElector::Write LeaseElector::renewal() const {
  Write write{.record = turn_, .effect = Write::Effect::time};
  if (!sought_successor_.empty() && is_mine()) write.record.successor = seen_->record->successor;
  if (write.record.successor.empty()) write.record.asks = sought_successor_;
  return write;
}

LeaseRecord LeaseElector::released_record() const {
  const LeaseRecord& last = *seen_->record;
  LeaseRecord record{
      .token = highest_token_, .successor = last.successor, .why = last.why, .from = last.from};
  if (!record.successor.empty()) {
    record.wait = std::min(successor_timeout, settings_.wait);
  }
  if (must_release_) {
    record.why = why_;
    record.from = last.holder;
  }
  return record;
}

Instant LeaseElector::read_at(Instant now, bool is_watched) const {
  const Instant soon = now + write_interval(settings_.wait);
  const Instant later = (until_ ? written_at() : now) + settings_.wait / writes_in_wait;
  if (write_ || !seen_ || !seen_->record || !sought_successor_.empty()) return soon;
  if (until_) return later > now ? later : soon;
  const Instant free_at = since_ + seen_->record->wait;
  const Instant next = is_watched ? later : soon;
  return free_at > now ? std::min(free_at, next) : next;
}

bool LeaseElector::has_successor() const {
  return until_ && !sought_successor_.empty() && is_mine() && !seen_->record->successor.empty();
}

bool LeaseElector::may_hold(Instant now) const {
  if (!seen_ || until_ || (is_trusted() && is_mine())) return true;
  return write_ && now - write_->sent < write_interval(settings_.wait);
}

bool LeaseElector::is_mine() const {
  if (!seen_->record || seen_->record->holder.empty()) return false;
  return seen_->record->holder == settings_.me || seen_->record->holder == settings_.former;
}

bool LeaseElector::is_trusted() const {
  return seen_->record && seen_->record->token >= highest_token_;
}

bool LeaseElector::may_take(Instant now) const {
  const LeaseRecord& record = *seen_->record;
  const bool is_heir = record.holder.empty() && record.successor == settings_.me;
  return record.wait == Duration{0} || is_heir || is_mine() || now - since_ >= record.wait;
}

bool LeaseElector::must_renew(Instant now) const {
  const LeaseRecord& record = *seen_->record;
  const bool has_asked = !record.asks.empty() || !record.successor.empty();
  return now - written_at() >= settings_.wait / writes_in_wait || !is_mine() ||
         sought_successor_.empty() == has_asked;
}

}  // namespace duckduckgoose::elector
