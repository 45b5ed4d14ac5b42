#include "node/engine/leader_lease_source.hpp"

#include <algorithm>
#include <utility>

#include "membership/profile.hpp"
#include "supervise/keeper_core/vip_timing.hpp"
#include "wire/cause.hpp"

namespace duckduckgoose::node {

void LeaderLeaseSource::on_core_step() {
  const Duration promise = engine_.config().promise;
  const Duration before = std::exchange(promise_, promise);
  if (promise <= before || before == Duration{0}) return;
  const Instant now = net::Loop::now();
  old_promise_ = now < old_promise_until_ ? std::min(before, old_promise_) : before;
  old_promise_until_ = now + before + keeper::address_linger(before);
}

/// No other node can become the goose until a hold expires. Stopping the command any earlier would
/// leave the workload down in the meantime.
std::optional<supervise::LeaseSource::WorkLease> LeaderLeaseSource::lease() const {
  const Leader* const leader = engine_.raft().leader();
  if (leader == nullptr) return std::nullopt;
  WorkLease lease{.until = *engine_.raft().lease_end(),
                  .token = engine_.config().token(engine_.record().term)};
  if (leader->drain) {
    const bool may_go_on = leader->drain->reason == ReleaseReason::handover;
    lease.revocation = Revocation{.why = leader->drain->reason,
                                  .at = may_go_on ? engine_.raft().held_until() : Instant{}};
  }
  return lease;
}

/// A goose that hands over removes its virtual IPs before sending its release. But if the promises
/// to the previous goose simply expired, that machine might have had no process left to remove
/// them. Unless the addresses are guarded on that machine, its kernel removes them slightly after
/// the promises expire.
keeper::TakeAddresses LeaderLeaseSource::address_free_times() const {
  const Instant since = engine_.raft().unclean_change_at();
  const Configuration& config = engine_.config();
  if (!membership::might_keep_vip(config, engine_.profiles(), engine_.id())) return {since, since};
  const Instant now = net::Loop::now();
  const Duration promise = now < old_promise_until_ ? std::min(promise_, old_promise_) : promise_;
  return keeper::take_addresses_after(since, promise);
}

/// The core saves how long this node is bound by its lease. Otherwise a node that crashed and
/// restarted could lead again while its old command was still running.
bool LeaderLeaseSource::try_begin_work() {
  engine_.step(WorkBegan{});
  return !engine_.has_failed();
}

void LeaderLeaseSource::give_back(ReleaseReason why, OnOfferResult on_answer) {
  engine_.drain(why, std::nullopt, [on_answer = std::move(on_answer)](const Answer& answer) {
    if (!on_answer) return;
    if (answer.outcome == Outcome::in_force) on_answer(true);
    if (answer.outcome == Outcome::no_successor) on_answer(false);
  });
}

std::string LeaderLeaseSource::end_cause(ReleaseReason why) const {
  return wire::message_of({.code = CauseCode::handover, .previous = engine_.id(), .release = why},
                          {}, names_);
}

supervise::DriverContext driver_context_of(const Context& context) {
  return {.loop = context.loop,
          .log = context.log,
          .keeper = context.keeper,
          .workload = context.settings.workload,
          .make_publisher = context.settings.make_publisher,
          .directory = context.directory,
          .started_at = context.began,
          .phrases = {.self = "this node",
                      .owner = "the goose",
                      .acquire_phrase = "become the goose",
                      .stand_aside_phrase = "this node will remain a duck",
                      .no_successor_phrase = "no other node can be the goose",
                      .startup_cause = "this node is starting",
                      .late_cause = "this node could not renew its lease as the goose"}};
}

}  // namespace duckduckgoose::node
