#include "membership/reconcile.hpp"

#include <algorithm>
#include <cstddef>

#include "membership/quorum.hpp"

namespace duckduckgoose::membership {

namespace {

using Step = std::optional<Reconciliation>;

Step add(const Member& member, Why why) { return Reconciliation{AddVoter{member}, why}; }

Step drop(NodeId id, std::optional<RemovedBy> removed, Why why) {
  return Reconciliation{DropVoter{id, removed}, why};
}

/// Takes back a change that is not in force yet, if its new voter is silent, or too few voters
/// answer. Example: n1 votes alone and adds n2, and n2 dies at once. Of two voters both are needed,
/// so n1 would lose its lease. But the former voters, n1 alone, are still a majority by themselves,
/// so n1 can undo the change.
Step undo(const Quorum& quorum, const std::vector<Member>& former) {
  const auto answers = [&](const Member& it) { return quorum.answers(it.id); };
  const auto answering = static_cast<std::size_t>(std::ranges::count_if(former, answers));
  if (answering < majority_of(former.size())) return {};
  if (quorum.silent_newcomer(former) != nullptr)
    return Reconciliation{Undo{}, Why::newcomer_is_silent};
  if (!quorum.holds()) return Reconciliation{Undo{}, Why::majority_is_silent};
  return {};
}

/// Drops a voter whose removal an operator has asked for. An even number of voters becomes odd by
/// it.
Step drop_asked_for(const Quorum& quorum, const std::vector<NodeId>& removals) {
  for (const NodeId id : removals) {
    if (quorum.is_voter(id) && id != quorum.leader() && quorum.holds_without(id)) {
      return drop(id, RemovedBy::operator_, Why::removal_was_asked);
    }
  }
  return {};
}

/// True if an even number of voters should grow by `newcomer`, and not shrink by one. Example: n2,
/// n3, n4 and n5 vote, and n4, n5 and n6 run on one host. With n6 that host could end the cluster.
/// Without n5 any host may fail.
bool is_better_than_fewer(const Quorum& even, const Member& newcomer) {
  if (!even.may_add(newcomer)) return false;
  const auto dispensable = even.most_dispensable();
  return dispensable.empty() || even.with(newcomer).tolerated_hosts() >=
                                    even.without(dispensable.front()).tolerated_hosts();
}

/// Makes an even number of voters odd: adds an observer if one can be promoted, and otherwise drops
/// a voter. The voters that have been silent for the longest time go first.
Step mend_even(const Quorum& quorum, const std::vector<NodeId>& removals) {
  if (Step asked = drop_asked_for(quorum, removals)) return asked;
  if (quorum.size() < quorum.limit() && quorum.holds()) {
    for (const Member* const newcomer : quorum.newcomers()) {
      if (is_better_than_fewer(quorum, *newcomer)) return add(*newcomer, Why::number_is_even);
    }
  }
  for (const NodeId id : quorum.most_dispensable()) {
    if (!quorum.holds_without(id)) continue;
    const Limits& limits = quorum.limits();
    if (quorum.is_dead(id, std::min(limits.replace_after, limits.shrink_after))) {
      return drop(id, RemovedBy::upkeep, Why::dead_leaves_even);
    }
    return drop(id, {}, quorum.answers(id) ? Why::number_is_even : Why::voter_is_silent);
  }
  return {};
}

Step add_successor(const Quorum& quorum) {
  const auto may_follow = [&](const Member* it) {
    return it->id != quorum.leader() && it->may_lead && !quorum.is_to_go(it->id);
  };
  if (std::ranges::any_of(quorum.members(), may_follow)) return {};
  for (const Member* const newcomer : quorum.newcomers()) {
    if (newcomer->may_lead) return add(*newcomer, Why::removal_needs_a_successor);
  }
  return {};
}

/// An operator wants to remove n1, but other voters are silent, so n1 is needed for the majority.
/// One more voter that answers makes n1 free to go.
Step make_room(const Quorum& quorum) {
  const auto newcomers = quorum.newcomers();
  const bool is_possible = quorum.size() < quorum.limit() && !newcomers.empty();
  if (!is_possible || !quorum.may_add(*newcomers.front())) return {};
  return add(*newcomers.front(), Why::removal_needs_a_voter);
}

Step remove_asked_for(const Quorum& quorum, const std::vector<NodeId>& removals) {
  if (Step dropped = drop_asked_for(quorum, removals)) return dropped;
  for (const NodeId id : removals) {
    Step step;
    if (id == quorum.leader()) {
      step = add_successor(quorum);
      if (!step && quorum.size() > 1 && !quorum.holds_without(id)) step = make_room(quorum);
    } else if (quorum.is_voter(id)) {
      step = make_room(quorum);
    } else if (!quorum.is_removed(id)) {
      step = Reconciliation{BarNode{id, RemovedBy::operator_}, Why::removal_was_asked};
    }
    if (step) return step;
  }
  return {};
}

Step keep_to_limit(const Quorum& quorum) {
  if (quorum.size() <= quorum.limit()) return {};
  for (const NodeId id : quorum.most_dispensable()) {
    if (quorum.holds_without(id)) return drop(id, {}, Why::limit_is_lower);
  }
  return {};
}

/// The leader normally leaves at least two voters that may lead. A dead voter may be dropped all
/// the same if the newcomer may lead, because then their number is the same again.
bool may_take_place(const Quorum& quorum, const Member& newcomer, NodeId voter) {
  return newcomer.may_lead || quorum.eligible_without(voter) >= eligible_min;
}

/// Removes a dead voter; the next step adds the newcomer. The other order would make four voters of
/// three, one of them dead. Of four voters three must answer, so no other one might fail.
Step replace_dead(const Quorum& quorum) {
  for (const NodeId id : quorum.dead(quorum.limits().replace_after)) {
    if (!quorum.holds_without(id)) continue;
    for (const Member* const newcomer : quorum.newcomers()) {
      if (!may_take_place(quorum, *newcomer, id)) continue;
      const bool is_replaced = is_better_than_fewer(quorum.without(id), *newcomer);
      return drop(id, RemovedBy::upkeep, is_replaced ? Why::dead_is_replaced : Why::host_is_fatal);
    }
  }
  return {};
}

/// Replaces a voter whose disk is lost. There is nothing to wait for, because it never comes back
/// under its old id.
Step replace_displaced(const Quorum& quorum) {
  for (const Member* const voter : quorum.members()) {
    if (!quorum.holds_without(voter->id)) continue;
    for (const Member* const newcomer : quorum.newcomers()) {
      if (quorum.is_displaced(voter->id, *newcomer) && may_take_place(quorum, *newcomer, voter->id))
        return drop(voter->id, RemovedBy::upkeep, Why::lost_disk);
    }
  }
  return {};
}

/// True if a vote may move although nothing has failed.
bool may_move_votes(const Quorum& quorum) {
  return quorum.is_calm() && quorum.size() >= 3 && quorum.size() < Configuration::members_max;
}

/// The voters after all votes have moved that move_vote() would move.
Quorum after_moves(const Quorum& quorum) {
  if (!may_move_votes(quorum)) return quorum;
  for (const Member* const newcomer : quorum.newcomers()) {
    // Each exchange makes the voters worth more, so this ends.
    if (const auto voter = quorum.gives_way_to(*newcomer))
      return after_moves(quorum.with(*newcomer).without(*voter));
  }
  return quorum;
}

/// More voters must not mean that fewer hosts may fail. Example: n1, n2 and n3 vote, each on its
/// own host, and n4 and n5 run on the host of n3. With five voters that host could end the cluster.
/// But if all nodes are on one host, they may all vote.
///
/// It must not matter which nodes came first. If n3, n4 and n5 vote, and n1 and n2 come, two votes
/// move to n1 and n2, and three voters stay three.
Step promote_pair(const Quorum& quorum) {
  if (quorum.size() + 2 > quorum.limit()) return {};
  const auto newcomers = quorum.newcomers();
  if (newcomers.size() < 2) return {};
  const std::size_t hosts = after_moves(quorum).tolerated_hosts();
  const Quorum even = quorum.with(*newcomers.front());
  for (const Member* const second : even.newcomers()) {
    const Quorum pair = even.with(*second);
    if (pair.eligible() >= eligible_min && pair.tolerated_hosts() >= hosts)
      return add(*newcomers.front(), Why::pair_is_there);
  }
  return {};
}

/// Drops a dead voter if two are dead and nobody can replace them. Example: two of five voters are
/// dead, so the other three are all needed. When both dead ones are dropped, one of these three may
/// fail. Dropping only one of them would gain nothing. Two of three voters cannot be dead, because
/// then there would be no leader.
Step shrink(const Quorum& quorum) {
  std::optional<NodeId> first;
  std::size_t eligible = quorum.eligible();
  for (const NodeId id : quorum.dead(quorum.limits().shrink_after)) {
    const bool leads = quorum.may_lead(id);
    if ((leads && eligible <= eligible_min) || !quorum.holds_without(id)) continue;
    if (first) return drop(*first, RemovedBy::upkeep, Why::dead_are_many);
    first = id;
    eligible -= leads ? 1 : 0;
  }
  return {};
}

/// Drops a dead voter that nobody can replace, if one host could end the cluster only because that
/// voter is dead. Example: n1 is dead, and n4 and n5 run on one host. If that host fails too, only
/// n2 and n3 of five voters are left. With n2, n3 and n4 as the only voters, any host may fail.
Step drop_for_hosts(const Quorum& quorum) {
  for (const NodeId id : quorum.dead(quorum.limits().shrink_after)) {
    if (!quorum.may_drop(id) || !quorum.holds_without(id)) continue;
    const Quorum even = quorum.without(id);
    const auto dispensable = even.most_dispensable();
    if (dispensable.empty() || !even.answers(dispensable.front())) continue;  // see shrink()
    const Quorum fewer = even.without(dispensable.front());
    if (fewer.tolerated_hosts_now() > quorum.tolerated_hosts_now())
      return drop(id, RemovedBy::upkeep, Why::host_is_fatal);
  }
  return {};
}

/// Moves a vote to an observer that is worth more than one of the voters, for example to a machine
/// that is back after its vote had gone to a node that only watches. The observer is added first,
/// and the next step drops the other voter. So at each moment as many nodes may fail as before.
///
/// The leader keeps its own vote: a better set of voters is no reason for another leader.
Step move_vote(const Quorum& quorum) {
  if (!may_move_votes(quorum)) return {};
  for (const Member* const newcomer : quorum.newcomers()) {
    if (quorum.gives_way_to(*newcomer)) return add(*newcomer, Why::vote_moves);
  }
  return {};
}

/// The leader cannot do the work, and this node could take it over.
bool can_relieve(const Quorum& quorum, const PeerView& peer) {
  return quorum.flaws(quorum.leader()) > 0 && quorum.flaws(peer.member.id) == 0 &&
         peer.member.may_lead && !peer.aside && !peer.gave_way;
}

/// No voter can do the work. The leader adds an observer that can, and hands over to it. No other
/// voter gives way to that observer if there is none, or if the observer runs on the leader's host.
/// The next leader then drops this one.
///
/// A voter that only stands aside can do the work. Otherwise two nodes whose command fails could
/// take the vote from each other again and again.
Step add_worker(const Quorum& quorum, const std::vector<PeerView>& peers) {
  if (quorum.size() != 1 && !may_move_votes(quorum)) return {};
  const auto can_work = [&](const Member* it) { return it->may_lead && quorum.flaws(it->id) == 0; };
  if (std::ranges::any_of(quorum.members(), can_work)) return {};
  for (const Member* const newcomer : quorum.newcomers()) {
    const auto seen =
        std::ranges::find(peers, newcomer->id, [](const auto& it) { return it.member.id; });
    if (can_relieve(quorum, *seen)) return add(*newcomer, Why::work_needs_a_successor);
  }
  return {};
}

/// A voter that was added for the work does not know yet that it is a voter.
bool awaits_worker(const Quorum& quorum, const std::vector<PeerView>& peers) {
  return std::ranges::any_of(peers, [&](const PeerView& it) {
    return it.voter && !it.in_configuration && can_relieve(quorum, it);
  });
}

/// Two voters may say that they are at the same address, because a name has led to the wrong
/// machine. One of them soon finds out that it is elsewhere, unless it is dead.
Step readdress(const Quorum& quorum, const std::vector<PeerView>& peers) {
  const auto is_taken = [&](const PeerView& by) {
    return std::ranges::any_of(peers, [&](const PeerView& it) {
      const bool is_there = it.voter && it.member.address == by.member.address;
      return is_there && it.member.id != by.member.id && quorum.answers(it.member.id);
    });
  };
  for (const PeerView& view : peers) {
    const Member* const member = quorum.find(view.member.id);
    const std::string& met_at = view.member.address;
    const bool is_new = member != nullptr && !met_at.empty() && met_at != member->address;
    if (view.linked && is_new && !is_taken(view)) {
      return Reconciliation{Readdress{member->id, met_at}, Why::address_is_new};
    }
  }
  return {};
}

}  // namespace

std::optional<Reconciliation> reconcile(const Configuration& config,
                                        const LeaderView& leader_view) {
  const Quorum quorum{config, leader_view};
  if (leader_view.in_flight) {
    return leader_view.in_flight->former ? undo(quorum, *leader_view.in_flight->former)
                                         : std::nullopt;
  }
  if (!quorum.is_acknowledged()) return {};
  // A leader that is about to hand over leaves most changes to the next one. But an even number of
  // voters with a silent one among them is made odd at once. And other voters that are to be
  // removed go first, because the next leader may not know of that yet, and could hand over to one
  // of them.
  const bool is_leaving = handover_due(config, leader_view).has_value();
  if (quorum.size() % 2 == 0) {
    const bool can_wait = is_leaving || awaits_worker(quorum, leader_view.peers);
    return can_wait && quorum.answering() == quorum.size()
               ? drop_asked_for(quorum, leader_view.removals)
               : mend_even(quorum, leader_view.removals);
  }
  // Three of five voters must answer, and three of four. So if too few of an odd number answer,
  // they are too few for one voter less, and no change could come into force.
  if (!quorum.holds()) return {};
  if (Step step = remove_asked_for(quorum, leader_view.removals)) return step;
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
