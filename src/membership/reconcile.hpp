#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "membership/profile.hpp"
#include "raft/raft.hpp"
#include "raft/text.hpp"

/// The members of a cluster, as values: how a cluster is founded and joined, and how its leader
/// keeps the voters right. See docs/membership.md.
namespace duckduckgoose::membership {

/// A voter that has acknowledged nothing for this time is silent. Then the leader makes an even
/// number of voters odd. That is early enough: its lease lasts for almost one promise.
[[nodiscard]] constexpr Duration silent_after(Duration promise) { return promise / 3; }

/// An observer is promoted only if it has answered within this time, which covers the last two
/// heartbeats. The time is much shorter than silent_after(), so that one late answer does not get a
/// new voter demoted at once.
[[nodiscard]] constexpr Duration prompt_within(Duration promise) { return promise / 5; }

static_assert(prompt_within(promise_min) < silent_after(promise_min));
static_assert(silent_after(promise_min) < minus_clock_drift(promise_min) / 2);

/// The leader's view of one node.
struct PeerView {
  Member member;
  bool voter = false;
  bool linked = false;
  bool acknowledged = false;      ///< The node has acknowledged a heartbeat of this term.
  bool in_configuration = false;  ///< The node has acknowledged exactly the present configuration.
  /// The time since the node last acknowledged a heartbeat, or since the tenure began.
  Duration silent{0};
  /// The node has handed over to this leader a moment ago. If it got the leadership back at once,
  /// it might hand over again, and so on.
  bool gave_way = false;
  bool displaced = false;  ///< A node with another id was met at this node's address.
  bool aside = false;      ///< The node does not want to lead now, or has just restarted.

  // add_profiles() sets these.
  std::string host{};   ///< The node's failure domain. Empty: the host of its address.
  bool is_able = true;  ///< The node can do all work that any node of the cluster has announced.
  bool only_watches = false;  ///< The node wants no vote (--observer).
  int priority = priority_default;
  /// False: the leader has never had a link to the node, so `host` is a guess.
  bool is_known = true;
};

/// True if the node is linked, and has acknowledged a heartbeat of this term within silent_after().
/// A node that has lost its link cannot answer now, even if it did a moment ago. So the leader must
/// not count on it when it drops another voter.
[[nodiscard]] bool answers(const PeerView& seen, Duration promise);

/// Which observers a LeaderView contains.
enum class Observers {
  all,        ///< All linked observers. There may be thousands, so this is for rare questions.
  near_vote,  ///< The few observers that acknowledge heartbeats, and so could become voters.
};

/// The leader's view of every other voter and of observers, ascending by id. Empty if this node
/// does not lead.
[[nodiscard]] std::vector<PeerView> peers_of(const Raft& raft, Instant now,
                                             Observers observers = Observers::all);

/// A change of the configuration that is not in force yet.
struct InFlight {
  /// The voters that Undo would bring back. None if the change cannot be undone.
  std::optional<std::vector<Member>> former;
};

/// The leader's view of the cluster, by which it looks after its voters.
struct LeaderView {
  NodeId leader;
  /// The other nodes, from peers_of(). The leader itself need not be among them.
  std::vector<PeerView> peers;
  std::optional<InFlight> in_flight;
  /// The nodes that operators want to remove, the oldest request first. Nodes that are removed
  /// already are skipped.
  std::vector<NodeId> removals;
};

/// The leader's present view. None if this node does not lead, or is about to hand over.
/// `displaced` are voters at whose addresses the node has met other ids.
[[nodiscard]] std::optional<LeaderView> leader_view_of(const Raft& raft, Instant now,
                                                       std::vector<NodeId> removals = {},
                                                       const std::vector<NodeId>& displaced = {},
                                                       Observers observers = Observers::all);

/// Adds to the view what the nodes have announced in their hellos. `profiles` has the profiles of
/// the leader, of all linked nodes, and of the voters that were linked before. `work` is
/// work_of_all(profiles).
void add_profiles(LeaderView& leader_view, const Profiles& profiles,
                  const std::vector<std::string>& work);

/// The reason for a change of the voters.
enum class Why {
  newcomer_is_silent,     ///< Undo: the voter that was just added does not answer.
  majority_is_silent,     ///< Undo: too few voters answer under the change, and enough did before.
  removal_was_asked,      ///< DropVoter or BarNode: an operator asked for it.
  removal_needs_a_voter,  ///< AddVoter: too few would answer without the voter to be removed.
  removal_needs_a_successor,  ///< AddVoter: the leader is to be removed, and no other may lead.
  work_needs_a_successor,     ///< AddVoter: no voter can do the work, and this node can.
  pair_is_there,              ///< AddVoter: two observers are ready, and this is the first of them.
  number_is_even,   ///< AddVoter, or DropVoter if no observer is ready: the number must become odd.
  voter_is_silent,  ///< DropVoter: the number is even, and this voter does not answer.
  limit_is_lower,   ///< DropVoter: there are more voters than the limit allows.
  /// DropVoter: a new node answers at the voter's address, so the voter's disk is lost.
  lost_disk,
  dead_is_replaced,  ///< DropVoter: the voter is dead, and an observer is ready.
  dead_are_many,     ///< DropVoter: two voters have been dead for long, and no observer is ready.
  dead_leaves_even,  ///< DropVoter: the number is even, and this voter is dead.
  /// DropVoter: the voter is dead, and only with fewer voters can any one host fail.
  host_is_fatal,
  vote_moves,      ///< AddVoter: the node gets the vote of a worse voter, which is dropped next.
  address_is_new,  ///< Readdress: the voter answers at another address.
};

/// One change of the configuration and its reason.
struct Reconciliation {
  Edit edit;
  Why why = Why::number_is_even;
  bool operator==(const Reconciliation&) const = default;
};

/// The next change that the leader should make, on its own account or for an operator. None if all
/// is as it should be, or if the leader has to wait. Ask again after every step of the core.
///
/// Each change adds or drops at most one voter, and is one that rule 7 allows: a majority has
/// acknowledged `config`, and the voters of the next configuration that answer now are a majority
/// of it. If no node dies or returns meanwhile, the changes end at an odd number of voters. Of the
/// observers only Observers::near_vote matter. Source: docs/membership.md, and rule 7 in
/// docs/protocol.md.
[[nodiscard]] std::optional<Reconciliation> reconcile(const Configuration& config,
                                                      const LeaderView& leader_view);

/// The node to which the leader should hand over now, because the leader itself is to be removed,
/// or because it cannot do the work and another voter can. None if there is no such reason, or if
/// no voter that stays can lead yet: then reconcile() promotes one. If that is not possible
/// either, the leader stays.
[[nodiscard]] std::optional<NodeId> handover_due(const Configuration& config,
                                                 const LeaderView& leader_view);

/// Why `id` can never be removed: unknown_node, or last_leader if no other node could lead. None if
/// the removal can be asked for, or is done already.
[[nodiscard]] std::optional<Outcome> why_not_remove(const Configuration& config,
                                                    const LeaderView& leader_view, NodeId id);

/// Why an operator cannot forbid `id` to lead: unknown_node if it has no vote, or last_leader if no
/// other voter could lead. The leader itself has to hand over first.
[[nodiscard]] std::optional<Outcome> why_not_cordon(const Configuration& config, NodeId id);

/// A line for people, with names and numbers:
/// "B is removed: silent for 31s, and another node can take its place".
[[nodiscard]] std::string to_text(const Reconciliation& change, const Configuration& config,
                                  const LeaderView& leader_view, const Names& names = {});

/// The name of the reason, one word for a log: "dead_is_replaced".
[[nodiscard]] std::string_view to_text(Why why);

}  // namespace duckduckgoose::membership
