#include "node/status/metrics.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "membership/reconcile.hpp"
#include "names/messages.hpp"
#include "supervise/keeper_core/keeper_core.hpp"
#include "wire/cause.hpp"
#include "wire/duration.hpp"
#include "wire/frame.hpp"

namespace duckduckgoose::node {

namespace {

/// A single delay might be due to the machine booting, or to a one-off event.
constexpr std::uint64_t delays_min = 3;

/// A stall starts at a random moment, some time before the node's next timer is due, so the node
/// observes only part of the stall: half, on average.
constexpr int stall_of_delay = 2;

/// The response to the next heartbeat has to arrive before the lease from this one expires.
Duration round_trip_max(Duration promise) {
  return minus_clock_drift(promise) - promise / Raft::heartbeats_per_promise;
}

/// Raising the promise can allow an observer to be promoted immediately. The lease then briefly
/// depends on the shorter promise that this observer gave before the change.
Duration promise_behind_lease(const Raft& raft) {
  const Duration in_force = *raft.lease_promise();
  const auto given = raft.leader()->lease.promise_ending_at(*raft.lease_end());
  return std::min(in_force, given.value_or(in_force));
}

std::int64_t minute_of(Instant now) {
  return std::chrono::floor<std::chrono::minutes>(now.time_since_epoch()).count();
}

/// Why this node's tenure ended. The announced cause is not enough: if this node immediately
/// follows another goose, that cause describes the new goose's election instead.
std::string_view why_ended(const Effects& effects) {
  for (const Trace& trace : effects.trace) {
    if (trace.kind == TraceKind::lease_expired)
      return wire::code_of(Cause{.code = CauseCode::lost_majority});
    if (trace.kind == TraceKind::deposed)
      return wire::code_of(Cause{.code = CauseCode::newer_term});
  }
  return wire::code_of(effects.announce->cause);
}

}  // namespace

void HourlyMinimum::add(Duration value, Instant now) {
  const std::int64_t number = minute_of(now);
  Minute& minute = minutes_.at(static_cast<std::size_t>(number) % minutes_.size());
  minute = {.number = number,
            .minimum = minute.number == number ? std::min(minute.minimum, value) : value};
}

std::optional<Duration> HourlyMinimum::get(Instant now) const {
  std::optional<Duration> minimum;
  const std::int64_t hour_ago = minute_of(now) - static_cast<std::int64_t>(minutes_.size());
  for (const Minute& it : minutes_) {
    if (it.number > hour_ago) minimum = std::min(minimum.value_or(it.minimum), it.minimum);
  }
  return minimum;
}

void Metrics::on_step(const Effects& effects, const Raft& raft, Instant now) {
  for (const Trace& trace : effects.trace) count(trace, now);
  if (effects.withdraw) ++tenure_ends[why_ended(effects)];
  if (effects.announce) on_goose_change(*effects.announce, now);
  if (const Leader* const leader = raft.leader()) {
    const Instant end = *raft.lease_end();
    if (end != lease_end) record_renewal(end, promise_behind_lease(raft), now);
    record_acks(*leader, raft.record().config.promise, now);
  } else {
    lease_end.reset();
    round_trips.clear();
  }
}

void Metrics::count(const Trace& trace, Instant now) {
  if (trace.kind == TraceKind::pre_campaigns) ++elections["pre_vote"];
  if (trace.kind == TraceKind::campaigns) ++elections["vote"];
  if (trace.kind == TraceKind::lease_expired) record_slack(Duration{0}, now);
  if (trace.kind == TraceKind::refused) ++refusals[wire::enum_name(*trace.refusal)];
  if (trace.kind == TraceKind::received_release && has_death_proof) ++keeper_releases;
}

/// Counts a change of goose. The first goose that this node sees is not a change, and neither is
/// regaining contact with the same goose in the same term.
void Metrics::on_goose_change(const Leadership& leadership, Instant now) {
  if (!leadership.leader) {
    if (!no_goose_since) no_goose_since = now;
    return;
  }
  const Duration gap = no_goose_since ? now - *no_goose_since : Duration{0};
  no_goose_since.reset();
  no_goose_total += gap;
  const auto before = std::exchange(goose_term, leadership.term);
  if (!before || before == leadership.term) return;
  ++goose_changes[wire::code_of(leadership.cause)];
  gaps.add(gap);
}

/// Changing the promise changes the lease length, so slack from earlier leases is discarded rather
/// than mistaken for a problem.
void Metrics::record_renewal(Instant end, Duration promise, Instant now) {
  const auto before = std::exchange(lease_end, end);
  if (std::exchange(lease_promise, promise) != promise) {
    min_slack = {};
  } else if (before && end > *before) {
    record_slack(std::max(*before - now, Duration{0}), now);
  }
}

void Metrics::record_acks(const Leader& leader, Duration promise, Instant now) {
  for (const Leader::Progress& it : leader.progress) {
    const auto known = std::ranges::find(round_trips, it.id, &RoundTrip::voter);
    if (known == round_trips.end()) {
      round_trips.push_back({.voter = it.id, .sent_at = it.heard_at, .in_time_at = now});
    } else if (it.heard_at > known->sent_at) {
      known->sent_at = it.heard_at;
      known->took = now - it.heard_at;
      if (known->took < round_trip_max(promise)) known->in_time_at = now;
      if (known->took < membership::promote_within(promise)) known->prompt_at = now;
    }
  }
}

/// One late response is not enough, because a voter also sends those after a pause.
bool Metrics::is_too_slow(NodeId voter, Duration promise, Instant now) const {
  const auto it = std::ranges::find(round_trips, voter, &RoundTrip::voter);
  return it != round_trips.end() && it->took >= round_trip_max(promise) &&
         now - it->in_time_at >= 2 * promise;
}

std::optional<Duration> Metrics::round_trip_barring_promotion(NodeId observer, Duration promise,
                                                              Instant now) const {
  const auto it = std::ranges::find(round_trips, observer, &RoundTrip::voter);
  if (it == round_trips.end() || it->took < membership::promote_within(promise))
    return std::nullopt;
  const bool was_prompt = it->prompt_at && now - *it->prompt_at < 2 * promise;
  return was_prompt ? std::nullopt : it->took;
}

void Metrics::record_slack(Duration slack, Instant now) {
  lease_slack.add(slack);
  min_slack.add(slack, now);
}

std::uint64_t count_above(const wire::Histogram& all, std::size_t bound) {
  std::uint64_t count = 0;
  for (std::size_t i = bound + 1; i < all.counts().size(); ++i) count += all.counts().at(i);
  return count;
}

std::optional<std::string> why_promise_is_too_short(Duration promise,
                                                    const wire::Histogram& delays) {
  const Duration timeout = keeper::leader_hang_timeout(promise);
  const auto& bounds = wire::Histogram::bounds;
  for (std::size_t i = 0; i < bounds.size(); ++i) {
    if (stall_of_delay * bounds.at(i) < timeout) continue;
    const std::uint64_t count = count_above(delays, i);
    if (count < delays_min) return std::nullopt;
    std::size_t enough = i;
    while (enough + 1 < bounds.size() && count_above(delays, enough) >= delays_min) ++enough;
    const std::string stalls = fmt::format(
        "this node has stalled {} times for more than {} while waiting for the CPU or disk, which "
        "can cause unnecessary failovers",
        count, wire::format_duration(bounds.at(i)));
    const Duration needed = 4 * stall_of_delay * bounds.at(enough);
    // Such long stalls are pauses of the whole machine, for which that margin is far too large.
    if (promise >= promise_default && needed > names::promise_max_with_names)
      return stalls + "; `duckduckgoose status --all` shows whether any service was stopped";
    return fmt::format("{}; raise the election timeout (promise) from {} to at least {}", stalls,
                       wire::to_text(promise), wire::to_text(needed));
  }
  return std::nullopt;
}

}  // namespace duckduckgoose::node
