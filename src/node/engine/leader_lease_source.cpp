#include "node/engine/leader_lease_source.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "membership/profile.hpp"
#include "membership/reconcile.hpp"
#include "supervise/keeper_core/vip_timing.hpp"
#include "supervise/supervisor/stand_aside.hpp"
#include "wire/cause.hpp"

namespace duckduckgoose::node {

namespace {

bool is_failure_of_work(std::optional<ReleaseReason> why) {
  return why == ReleaseReason::command_failed || why == ReleaseReason::unhealthy;
}

}  // namespace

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

void LeaderLeaseSource::on_goose_change(const Leadership& leadership) {
  const Instant now = net::Loop::now();
  const Cause& cause = leadership.cause;
  std::erase_if(failed_until_, [now](const auto& it) { return it.second <= now; });
  if (cause.previous && is_failure_of_work(cause.release))
    failed_until_[*cause.previous] = now + supervise::StandAside::demotion_time;
  if (leadership.leader) failed_until_.erase(leadership.leader->id);
}

/// The best voter without a recent failure, or else the one whose failure is oldest.
std::optional<NodeId> LeaderLeaseSource::choose_successor(Takers takers) const {
  const Instant now = net::Loop::now();
  const auto failed_until = [&](const membership::PeerView& it) {
    const auto known = failed_until_.find(it.member.id);
    return known == failed_until_.end() ? now : std::max(now, known->second);
  };
  auto peers = engine_.leader_view().value_or(membership::LeaderView{}).peers;
  std::erase_if(peers, [&](const membership::PeerView& it) {
    const bool is_fit = it.member.id != engine_.id() && it.is_voter && it.member.may_lead &&
                        it.can_do_work && !it.observer_only && it.has_current_config &&
                        !it.declines_to_lead && is_responsive(it, engine_.config().promise);
    return !is_fit || (takers == Takers::unfailed && failed_until(it) > now);
  });
  const auto best = std::ranges::min_element(peers, {}, [&](const membership::PeerView& it) {
    return std::tuple{failed_until(it), -it.priority, it.member.id};
  });
  return best == peers.end() ? std::nullopt : std::optional{best->member.id};
}

/// The core knows nothing of failures, so it chooses the successor only while there have been none.
void LeaderLeaseSource::pass_on(ReleaseReason why, Takers takers, OnOfferResult on_answer) {
  const bool chooses =
      takers == Takers::unfailed || (is_failure_of_work(why) && !failed_until_.empty());
  const auto successor = chooses ? choose_successor(takers) : std::nullopt;
  if (!successor && takers == Takers::unfailed) return on_answer(false);
  drain(why, successor, std::move(on_answer));
}

/// If the core refuses the successor, an offer fails. Any other lease must still be given up.
void LeaderLeaseSource::drain(ReleaseReason why, std::optional<NodeId> successor,
                              OnOfferResult on_answer) {
  engine_.drain(why, successor, [this, why, on_answer = std::move(on_answer)](const Answer& it) {
    const bool is_unfit =
        it.outcome == Outcome::voters_silent || it.outcome == Outcome::unknown_node;
    if (!on_answer && is_unfit) drain(why, std::nullopt, {});
    if (!on_answer) return;
    if (it.outcome == Outcome::in_force) on_answer(true);
    if (it.outcome == Outcome::no_successor || is_unfit) on_answer(false);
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
