#include "membership/reconcile.hpp"

#include <algorithm>
#include <cstddef>

#include "membership/quorum.hpp"

namespace duckduckgoose::membership {

namespace {

using Step = std::optional<Reconciliation>;

Step add(const Member& member, ChangeReason why) { return Reconciliation{AddVoter{member}, why}; }

Step drop(NodeId id, std::optional<RemovedBy> removed, ChangeReason why) {
  return Reconciliation{DropVoter{id, removed}, why};
}

/// Reverts a change that is not in force yet if its new voter is silent or too few voters are
/// responding. Suppose that n1, the only voter, adds n2, which dies immediately. A quorum of two
/// needs both, so n1 would lose its lease. But n1 alone is still a majority of the previous voters,
/// so it can undo the change.
Step undo(const Quorum& quorum, const std::vector<Member>& former_voters) {
  const auto is_responsive = [&](const Member& it) { return quorum.is_responsive(it.id); };
  const auto responsive =
      static_cast<std::size_t>(std::ranges::count_if(former_voters, is_responsive));
  if (responsive < majority_of(former_voters.size())) return {};
  if (quorum.silent_newcomer(former_voters) != nullptr)
    return Reconciliation{Undo{}, ChangeReason::newcomer_is_silent};
  if (!quorum.has_majority()) return Reconciliation{Undo{}, ChangeReason::majority_is_silent};
  return {};
}

/// Drops a voter that an operator has asked to remove. If the number of voters is even, this also
/// makes it odd.
Step drop_asked_for(const Quorum& quorum, const std::vector<NodeId>& removals) {
  for (const NodeId id : removals) {
    if (quorum.is_voter(id) && id != quorum.leader() && quorum.has_majority_without(id)) {
      return drop(id, RemovedBy::operator_, ChangeReason::removal_was_asked);
    }
  }
  return {};
}

/// True if an even number of voters should grow by adding `newcomer` rather than shrink by one.
/// Suppose that n2 to n5 are voters, and n4, n5 and n6 share a host. Adding n6 would make that host
/// a single point of failure, whereas without n5 the cluster survives the loss of any host.
bool is_better_than_fewer(const Quorum& even, const Member& newcomer) {
  if (!even.may_add(newcomer)) return false;
  const auto dispensable = even.most_dispensable();
  return dispensable.empty() || even.with(newcomer).tolerated_hosts() >=
                                    even.without(dispensable.front()).tolerated_hosts();
}

/// Makes an even number of voters odd by promoting an observer if possible, and otherwise by
/// dropping a voter. The voter that has been silent longest is dropped first.
Step mend_even(const Quorum& quorum, const std::vector<NodeId>& removals) {
  if (Step asked = drop_asked_for(quorum, removals)) return asked;
  if (quorum.size() < quorum.limit() && quorum.has_majority()) {
    for (const Member* const newcomer : quorum.newcomers()) {
      if (is_better_than_fewer(quorum, *newcomer)) return add(*newcomer, ChangeReason::even_count);
    }
  }
  for (const NodeId id : quorum.most_dispensable()) {
    if (!quorum.has_majority_without(id)) continue;
    const Limits& limits = quorum.limits();
    if (quorum.is_dead(id, std::min(limits.replace_after, limits.shrink_after))) {
      return drop(id, RemovedBy::upkeep, ChangeReason::dead_leaves_even);
    }
    return drop(
        id, {},
        quorum.is_responsive(id) ? ChangeReason::even_count : ChangeReason::voter_is_silent);
  }
  return {};
}

const PeerView& view_of(const Member& newcomer, const std::vector<PeerView>& peers) {
  return *std::ranges::find(peers, newcomer.id, [](const auto& it) { return it.member.id; });
}

/// True if the leader could hand over to `peer` once that is a voter. A node that is promoted for a
/// handover that cannot take place would be demoted and promoted again without end.
bool would_take_over(const PeerView& peer) {
  return peer.member.may_lead && !peer.declines_to_lead && !peer.has_handed_over;
}

Step add_successor(const Quorum& quorum, const std::vector<PeerView>& peers) {
  const auto may_follow = [&](const Member* it) {
    return it->id != quorum.leader() && it->may_lead && !quorum.is_being_removed(it->id);
  };
  if (std::ranges::any_of(quorum.members(), may_follow)) return {};
  for (const Member* const newcomer : quorum.newcomers()) {
    if (would_take_over(view_of(*newcomer, peers)))
      return add(*newcomer, ChangeReason::removal_needs_a_successor);
  }
  return {};
}

/// Suppose that an operator wants to remove n1, but n1 is needed for quorum because other voters
/// are silent. Adding one responsive voter allows n1 to be removed.
Step make_room(const Quorum& quorum) {
  const auto newcomers = quorum.newcomers();
  const bool is_possible = quorum.size() < quorum.limit() && !newcomers.empty();
  if (!is_possible || !quorum.may_add(*newcomers.front())) return {};
  return add(*newcomers.front(), ChangeReason::removal_needs_a_voter);
}

Step remove_asked_for(const Quorum& quorum, const LeaderView& leader_view) {
  if (Step dropped = drop_asked_for(quorum, leader_view.removals)) return dropped;
  for (const NodeId id : leader_view.removals) {
    Step step;
    if (id == quorum.leader()) {
      step = add_successor(quorum, leader_view.peers);
      if (!step && quorum.size() > 1 && !quorum.has_majority_without(id)) step = make_room(quorum);
    } else if (quorum.is_voter(id)) {
      step = make_room(quorum);
    } else if (!quorum.is_removed(id)) {
      step = Reconciliation{BarNode{id, RemovedBy::operator_}, ChangeReason::removal_was_asked};
    }
    if (step) return step;
  }
  return {};
}

Step keep_to_limit(const Quorum& quorum) {
  if (quorum.size() <= quorum.limit()) return {};
  for (const NodeId id : quorum.most_dispensable()) {
    if (quorum.has_majority_without(id)) return drop(id, {}, ChangeReason::limit_is_lower);
  }
  return {};
}

/// The leader normally keeps at least two voters that are allowed to lead. Such a voter can still
/// be dropped when it is dead, if the newcomer is allowed to lead, because that restores the count.
bool may_take_place(const Quorum& quorum, const Member& newcomer, NodeId voter) {
  return newcomer.may_lead || quorum.eligible_without(voter) >= eligible_min;
}

/// Removes a dead voter; the next step adds the newcomer. The opposite order would go from three
/// voters to four, one of them dead. With a quorum of three, no other voter could then fail.
Step replace_dead(const Quorum& quorum) {
  for (const NodeId id : quorum.dead_voters(quorum.limits().replace_after)) {
    if (!quorum.has_majority_without(id)) continue;
    for (const Member* const newcomer : quorum.newcomers()) {
      if (!may_take_place(quorum, *newcomer, id)) continue;
      const bool is_replaced = is_better_than_fewer(quorum.without(id), *newcomer);
      return drop(id, RemovedBy::upkeep,
                  is_replaced ? ChangeReason::dead_is_replaced : ChangeReason::host_is_fatal);
    }
  }
  return {};
}

/// Replaces a voter that has lost its disk. There is no point in waiting, because it will never
/// return under its old id.
Step replace_displaced(const Quorum& quorum) {
  for (const Member* const voter : quorum.members()) {
    if (!quorum.has_majority_without(voter->id)) continue;
    for (const Member* const newcomer : quorum.newcomers()) {
      if (quorum.is_displaced(voter->id, *newcomer) && may_take_place(quorum, *newcomer, voter->id))
        return drop(voter->id, RemovedBy::upkeep, ChangeReason::lost_disk);
    }
  }
  return {};
}

/// True if voters can be swapped even though nothing has failed.
bool may_move_votes(const Quorum& quorum) {
  return quorum.is_stable() && quorum.size() >= 3 && quorum.size() < Configuration::members_max;
}

/// The voters that would result from all of move_vote()'s swaps.
Quorum after_moves(const Quorum& quorum) {
  if (!may_move_votes(quorum)) return quorum;
  for (const Member* const newcomer : quorum.newcomers()) {
    // Each swap strictly improves the set of voters, so the recursion terminates.
    if (const auto voter = quorum.replaced_by(*newcomer))
      return after_moves(quorum.with(*newcomer).without(*voter));
  }
  return quorum;
}

/// Adding voters must not reduce the number of host failures that the cluster survives. Suppose
/// that n1, n2 and n3 are voters on separate hosts, and n4 and n5 share n3's host. With five
/// voters, that host would be a single point of failure. If all nodes share one host, however, they
/// can all vote.
///
/// The result must not depend on the order in which nodes join. If n3, n4 and n5 are already the
/// voters when n1 and n2 join, n1 and n2 replace two of them, so there are still three voters.
Step promote_pair(const Quorum& quorum) {
  if (quorum.size() + 2 > quorum.limit()) return {};
  const auto newcomers = quorum.newcomers();
  if (newcomers.size() < 2) return {};
  const std::size_t hosts = after_moves(quorum).tolerated_hosts();
  const Quorum even = quorum.with(*newcomers.front());
  for (const Member* const second : even.newcomers()) {
    const Quorum pair = even.with(*second);
    if (pair.eligible_count() >= eligible_min && pair.tolerated_hosts() >= hosts)
      return add(*newcomers.front(), ChangeReason::pair_is_there);
  }
  return {};
}

/// Drops a dead voter if two are dead and cannot be replaced. If two of five voters are dead, a
/// quorum needs all three live voters. Once both dead voters are dropped, one of the three can
/// fail, whereas dropping only one would gain nothing. This never happens with three voters,
/// because with two of them dead there would be no leader.
Step shrink(const Quorum& quorum) {
  std::optional<NodeId> first;
  std::size_t eligible_count = quorum.eligible_count();
  for (const NodeId id : quorum.dead_voters(quorum.limits().shrink_after)) {
    const bool leads = quorum.may_lead(id);
    if ((leads && eligible_count <= eligible_min) || !quorum.has_majority_without(id)) continue;
    if (first) return drop(*first, RemovedBy::upkeep, ChangeReason::dead_are_many);
    first = id;
    eligible_count -= leads ? 1 : 0;
  }
  return {};
}

/// Drops a dead voter that cannot be replaced, if keeping it makes one host a single point of
/// failure. Suppose that n1 is dead, and n4 and n5 share a host. If that host fails too, only n2
/// and n3 are left out of five voters. With just n2, n3 and n4 as voters, any host can fail.
Step drop_for_hosts(const Quorum& quorum) {
  for (const NodeId id : quorum.dead_voters(quorum.limits().shrink_after)) {
    if (!quorum.may_drop(id) || !quorum.has_majority_without(id)) continue;
    const Quorum even = quorum.without(id);
    const auto dispensable = even.most_dispensable();
    if (dispensable.empty() || !even.is_responsive(dispensable.front())) continue;  // see shrink()
    const Quorum fewer = even.without(dispensable.front());
    if (fewer.tolerated_hosts_now() > quorum.tolerated_hosts_now())
      return drop(id, RemovedBy::upkeep, ChangeReason::host_is_fatal);
  }
  return {};
}

/// Moves a vote to an observer that would make a better voter, for example a machine that has
/// returned after losing its vote to an --observer node. The observer is added first and the next
/// step drops the other voter, so fault tolerance never decreases.
///
/// The leader keeps its own vote, because a better set of voters does not justify a leader change.
Step move_vote(const Quorum& quorum) {
  if (!may_move_votes(quorum)) return {};
  for (const Member* const newcomer : quorum.newcomers()) {
    if (quorum.replaced_by(*newcomer)) return add(*newcomer, ChangeReason::vote_moves);
  }
  return {};
}

/// True if the leader cannot do the work and `peer` could take it over.
bool can_relieve(const Quorum& quorum, const PeerView& peer) {
  return quorum.penalty(quorum.leader()) > 0 && quorum.penalty(peer.member.id) == 0 &&
         would_take_over(peer);
}

/// If no voter can do the work, the leader promotes an observer that can, and hands over to it.
/// This covers the cases in which no other voter would yield its vote to that observer: there is no
/// other voter, or the observer is on the leader's host. The new leader then drops the old one.
///
/// A voter that is merely standing aside is still considered able to do the work. Otherwise two
/// nodes whose command is failing could keep replacing each other as a voter.
Step add_worker(const Quorum& quorum, const std::vector<PeerView>& peers) {
  if (quorum.size() != 1 && !may_move_votes(quorum)) return {};
  const auto can_work = [&](const Member* it) {
    return it->may_lead && quorum.penalty(it->id) == 0;
  };
  if (std::ranges::any_of(quorum.members(), can_work)) return {};
  for (const Member* const newcomer : quorum.newcomers()) {
    if (can_relieve(quorum, view_of(*newcomer, peers)))
      return add(*newcomer, ChangeReason::work_needs_a_successor);
  }
  return {};
}

/// True if a voter that was added to do the work has not yet learned of its promotion.
bool awaits_worker(const Quorum& quorum, const std::vector<PeerView>& peers) {
  return std::ranges::any_of(peers, [&](const PeerView& it) {
    return it.is_voter && !it.has_current_config && can_relieve(quorum, it);
  });
}

/// Two voters can claim the same address if a host name resolved to the wrong machine. The voter
/// with the wrong address soon discovers its real one, unless that voter is dead.
Step readdress(const Quorum& quorum, const std::vector<PeerView>& peers) {
  const auto is_taken = [&](const PeerView& by) {
    return std::ranges::any_of(peers, [&](const PeerView& it) {
      const bool is_there = it.is_voter && it.member.address == by.member.address;
      return is_there && it.member.id != by.member.id && quorum.is_responsive(it.member.id);
    });
  };
  for (const PeerView& view : peers) {
    const Member* const member = quorum.find(view.member.id);
    const std::string& met_at = view.member.address;
    const bool is_new = member != nullptr && !met_at.empty() && met_at != member->address;
    if (view.is_linked && is_new && !is_taken(view)) {
      return Reconciliation{SetAddress{member->id, met_at}, ChangeReason::address_is_new};
    }
  }
  return {};
}

}  // namespace

std::optional<Reconciliation> reconcile(const Configuration& config,
                                        const LeaderView& leader_view) {
  const Quorum quorum{config, leader_view};
  if (leader_view.in_flight) {
    return leader_view.in_flight->former_voters
               ? undo(quorum, *leader_view.in_flight->former_voters)
               : std::nullopt;
  }
  if (!quorum.is_acknowledged()) return {};
  // A leader that is about to hand over leaves most changes to its successor, with two exceptions.
  // (1) If the number of voters is even and one of them is silent, the leader makes the number odd
  // immediately. (2) Other voters that are awaiting removal are dropped before the handover,
  // because the next leader might not know about those requests yet and could hand over to one of
  // those voters.
  const bool is_leaving = handover_due(config, leader_view).has_value();
  if (quorum.size() % 2 == 0) {
    const bool can_wait = is_leaving || awaits_worker(quorum, leader_view.peers);
    return can_wait && quorum.responsive_count() == quorum.size()
               ? drop_asked_for(quorum, leader_view.removals)
               : mend_even(quorum, leader_view.removals);
  }
  // Five voters and four voters both need a quorum of three. If an odd number of voters lacks a
  // quorum, dropping one would not restore it, so no change could take effect.
  if (!quorum.has_majority()) return {};
  if (Step step = remove_asked_for(quorum, leader_view)) return step;
  if (is_leaving) return {};
  if (Step step = keep_to_limit(quorum)) return step;
  if (Step step = replace_displaced(quorum)) return step;
  if (Step step = replace_dead(quorum)) return step;
  if (Step step = promote_pair(quorum)) return step;
  if (Step step = shrink(quorum)) return step;
  if (Step step = drop_for_hosts(quorum)) return step;
  if (Step step = move_vote(quorum)) return step;
  if (Step step = add_worker(quorum, leader_view.peers)) return step;
  return readdress(quorum, leader_view.peers);
}

}  // namespace duckduckgoose::membership
