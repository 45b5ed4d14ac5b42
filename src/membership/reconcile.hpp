#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "membership/profile.hpp"
#include "raft/raft.hpp"
#include "raft/text.hpp"

/// Cluster membership, as value types: how a cluster is created and joined, and how its leader
/// maintains the set of voters. See docs/internals/membership.md.
namespace duckduckgoose::membership {

/// A voter is considered silent after this long without acknowledging a heartbeat. If the number of
/// voters is even, the leader then drops it or adds another voter. The threshold is only a third of
/// a promise, so that the change can complete before the leader's lease expires.
[[nodiscard]] constexpr Duration silent_after(Duration promise) { return promise / 3; }

/// An observer is promoted only if it has acknowledged a heartbeat within this time: two heartbeat
/// intervals. This is shorter than silent_after(), so that a new voter is not demoted after just
/// one late response.
[[nodiscard]] constexpr Duration promote_within(Duration promise) { return promise / 5; }

static_assert(promote_within(promise_min) < silent_after(promise_min));
static_assert(silent_after(promise_min) < minus_clock_drift(promise_min) / 2);

/// The leader's view of one node.
struct PeerView {
  Member member;
  bool is_voter = false;
  bool is_linked = false;
  bool has_acked = false;  ///< The node has acknowledged a heartbeat in this term.
  bool has_current_config =
      false;  ///< The node has acknowledged exactly the current configuration.
  /// The time since the node last acknowledged a heartbeat, or since the tenure began if it has not
  /// acknowledged any.
  Duration silent_for{0};
  /// True if the node has just handed over to this leader. The leader does not hand back to it,
  /// because leadership could flap between the two.
  bool has_handed_over = false;
  bool is_displaced = false;  ///< A node with a different id was seen at this node's address.
  /// True if the node is currently unwilling to lead (see StandAside), or has just restarted.
  bool declines_to_lead = false;

  // add_profiles() sets these.
  std::string host{};  ///< The node's failure domain. Empty: the host part of its address.
  /// True if the node can do all the work (see Profile::work) that any node in the cluster has
  /// announced.
  bool can_do_work = true;
  bool observer_only = false;  ///< The node does not want to be a voter (--observer).
  int priority = priority_default;
  /// False if the leader has never been connected to the node and so lacks its profile. `host` is
  /// then a guess.
  bool has_profile = true;
};

/// True if the node is connected and has acknowledged a heartbeat in this term within
/// silent_after(). A disconnected node cannot respond, even if it did a moment ago, so the leader
/// must not rely on it when dropping another voter.
[[nodiscard]] bool is_responsive(const PeerView& seen, Duration promise);

/// Which observers a LeaderView contains.
enum class ObserverFilter {
  /// All connected observers. There can be thousands, so avoid this on hot paths.
  all,
  promotable,  ///< The few observers that acknowledge heartbeats and could therefore be promoted.
};

/// The leader's view of the other voters and the observers, sorted by id. Empty if this node is not
/// the leader.
[[nodiscard]] std::vector<PeerView> peer_views(const Raft& raft, Instant now,
                                               ObserverFilter observers = ObserverFilter::all);

/// A configuration change that a majority has not yet acknowledged.
struct InFlightChange {
  /// The voters that Undo would restore. None: the change cannot be undone.
  std::optional<std::vector<Member>> former_voters;
};

/// The leader's view of the cluster, which is the input to reconcile().
struct LeaderView {
  NodeId leader;
  /// The other nodes, from peer_views(). The leader itself need not be among them.
  std::vector<PeerView> peers;
  std::optional<InFlightChange> in_flight;
  /// The nodes that operators want to remove, oldest request first. Nodes that have already been
  /// removed are skipped.
  std::vector<NodeId> removals;
};

/// The leader's current view of the cluster. None if this node is not the leader or is about to
/// hand over. `displaced` lists the voters at whose addresses a different node has responded.
[[nodiscard]] std::optional<LeaderView> leader_view_of(
    const Raft& raft, Instant now, std::vector<NodeId> removals = {},
    const std::vector<NodeId>& displaced = {}, ObserverFilter observers = ObserverFilter::all);

/// Extends the view with the properties that the nodes announced in their hellos. `profiles` covers
/// the leader, all connected nodes and all previously connected voters. `work` is
/// all_work(profiles).
void add_profiles(LeaderView& leader_view, const Profiles& profiles,
                  const std::vector<std::string>& work);

/// Why the set of voters is changing.
enum class ChangeReason {
  newcomer_is_silent,  ///< Undo: the newly added voter is not responding.
  /// Undo: a majority of the previous voters is responding, but not a majority of the new ones.
  majority_is_silent,
  removal_was_asked,  ///< DropVoter or BarNode: an operator asked for it.
  /// AddVoter: an operator wants to remove a voter, and too few of the others are responding.
  removal_needs_a_voter,
  /// AddVoter: the leader is being removed, and no other voter is allowed to lead.
  removal_needs_a_successor,
  /// AddVoter: no voter can do the leader's work (see Profile::work), and the added node can.
  work_needs_a_successor,
  /// AddVoter: the first of two additions. The cluster grows in pairs to keep the number of voters
  /// odd.
  pair_is_there,
  even_count,       ///< AddVoter, or DropVoter if no observer is ready: the number must become odd.
  voter_is_silent,  ///< DropVoter: the number is even, and this voter is not responding.
  limit_is_lower,   ///< DropVoter: there are more voters than the limit allows.
  /// DropVoter: a new node is responding at the voter's address, so the voter has lost its disk.
  lost_disk,
  dead_is_replaced,  ///< DropVoter: the voter is dead, and an observer is ready.
  dead_are_many,     ///< DropVoter: two voters have long been dead, and no observer is ready.
  dead_leaves_even,  ///< DropVoter: the number is even, and this voter is dead.
  /// DropVoter: the voter is dead, and the cluster would survive more host failures with fewer
  /// voters, because a dead voter still raises the quorum size.
  host_is_fatal,
  /// AddVoter: the new node improves the set of voters (see Score). The next change drops the voter
  /// that it replaces.
  vote_moves,
  address_is_new,  ///< SetAddress: the voter is responding at a different address.
};

/// One configuration change and its reason.
struct Reconciliation {
  Edit edit;
  ChangeReason why = ChangeReason::even_count;
  bool operator==(const Reconciliation&) const = default;
};

/// Returns the next configuration change that the leader should make, automatically or at an
/// operator's request. None: no change is needed, or the leader has to wait. Call it after every
/// step of the core.
///
/// Each change adds or drops at most one voter. A change is returned only if a majority has
/// acknowledged `config` and a majority of the new voters is responsive. Unless a node dies or
/// returns in the meantime, the changes converge on an odd number of voters. `leader_view` needs
/// only ObserverFilter::promotable. See docs/internals/membership.md, and docs/protocol.md, rule 7.
[[nodiscard]] std::optional<Reconciliation> reconcile(const Configuration& config,
                                                      const LeaderView& leader_view);

/// Returns the node that the leader should hand over to now. A handover is due if the leader is
/// being removed, or if it cannot do the work (see Profile::work) and another voter can. None: no
/// handover is due, or none of the other voters can lead yet. In the latter case reconcile()
/// promotes an observer, and if none is suitable, the leader keeps its role.
[[nodiscard]] std::optional<NodeId> handover_due(const Configuration& config,
                                                 const LeaderView& leader_view);

/// The reason to refuse an operator's request to remove `id`: unknown_node, or last_leader if no
/// other node could lead. None: the request is acceptable, or the node has already been removed.
[[nodiscard]] std::optional<Outcome> why_not_remove(const Configuration& config,
                                                    const LeaderView& leader_view, NodeId id);

/// The reason to refuse an operator's request to cordon `id`: unknown_node if it is not a voter, or
/// last_leader if no other voter could lead. None: the request is acceptable, although a leader
/// still has to hand over first.
[[nodiscard]] std::optional<Outcome> why_not_cordon(const Configuration& config, NodeId id);

/// Describes a change for users, for example "removing n2: unreachable for 31s, and another node
/// can take its place".
[[nodiscard]] std::string to_text(const Reconciliation& change, const Configuration& config,
                                  const LeaderView& leader_view, const NodeNamer& names = {});

/// The enumerator's name, for the log: "dead_is_replaced".
[[nodiscard]] std::string_view to_text(ChangeReason why);

}  // namespace duckduckgoose::membership
