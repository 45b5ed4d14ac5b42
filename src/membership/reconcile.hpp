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

/// The time without an acknowledged heartbeat after which a voter counts as silent. If the number
/// of voters is even, the leader then drops the silent voter or adds another voter. The time is
/// only a third of a promise, so that the change can finish before the leader's lease ends.
[[nodiscard]] constexpr Duration silent_after(Duration promise) { return promise / 3; }

/// The maximum age of an observer's last acknowledgement if that observer is to become a voter: two
/// heartbeat intervals. The time is shorter than silent_after(), so that one late answer does not
/// get a new voter demoted at once.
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
  /// True if the node has just handed over to this leader. The leader then does not hand back to
  /// that node, because the leadership could flap between the two.
  bool gave_way = false;
  bool displaced = false;  ///< A node with another id was met at this node's address.
  /// True if the node does not want to lead now (see StandAside), or has just restarted.
  bool aside = false;

  // add_profiles() sets these.
  std::string host{};  ///< The node's failure domain. Empty: the host of its address.
  /// True if the node can do all leader work (see Profile::work) that any node of the cluster has
  /// announced.
  bool is_able = true;
  bool only_watches = false;  ///< The node wants no vote (--observer).
  int priority = priority_default;
  /// True if the leader knows the node's profile. False: the leader has never had a link to the
  /// node, so `host` is a guess.
  bool is_known = true;
};

/// True if the node is linked, and has acknowledged a heartbeat of this term within silent_after().
/// A node that has lost its link cannot answer now, even if it did a moment ago. So the leader must
/// not count on it when it drops another voter.
[[nodiscard]] bool answers(const PeerView& seen, Duration promise);

/// Which observers a LeaderView contains.
enum class Observers {
  /// All linked observers. There may be thousands, so frequent callers should not ask for them.
  all,
  near_vote,  ///< The few observers that acknowledge heartbeats, and so could become voters.
};

/// The leader's view of every other voter and of observers, ascending by id. Empty if this node
/// does not lead.
[[nodiscard]] std::vector<PeerView> peers_of(const Raft& raft, Instant now,
                                             Observers observers = Observers::all);

/// A change of the configuration that no majority has acknowledged yet.
struct InFlight {
  /// The voters that Undo would bring back. None if the change cannot be undone.
  std::optional<std::vector<Member>> former;
};

/// The leader's view of the cluster, from which reconcile() decides on changes of the voters.
struct LeaderView {
  NodeId leader;
  /// The other nodes, from peers_of(). The leader itself need not be among them.
  std::vector<PeerView> peers;
  std::optional<InFlight> in_flight;
  /// The nodes that operators want to remove, the oldest request first. Nodes that are removed
  /// already are skipped.
  std::vector<NodeId> removals;
};

/// The leader's present view of the cluster. None if this node does not lead, or is about to hand
/// over. `displaced` lists the voters at whose addresses a node with another id has answered.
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
  newcomer_is_silent,  ///< Undo: the voter that was just added does not answer.
  /// Undo: no majority of the new voters answers, but a majority of the former voters does.
  majority_is_silent,
  removal_was_asked,  ///< DropVoter or BarNode: an operator asked for it.
  /// AddVoter: an operator wants to remove a voter, and too few of the remaining voters answer.
  removal_needs_a_voter,
  removal_needs_a_successor,  ///< AddVoter: the leader is to be removed, and no other may lead.
  /// AddVoter: no voter can do the leader's work (see Profile::work), and the added node can.
  work_needs_a_successor,
  /// AddVoter: the cluster grows by two voters, so that their number stays odd. This change adds
  /// the first of the two.
  pair_is_there,
  number_is_even,   ///< AddVoter, or DropVoter if no observer is ready: the number must become odd.
  voter_is_silent,  ///< DropVoter: the number is even, and this voter does not answer.
  limit_is_lower,   ///< DropVoter: there are more voters than the limit allows.
  /// DropVoter: a new node answers at the voter's address, so the voter's disk is lost.
  lost_disk,
  dead_is_replaced,  ///< DropVoter: the voter is dead, and an observer is ready.
  dead_are_many,     ///< DropVoter: two voters have been dead for long, and no observer is ready.
  dead_leaves_even,  ///< DropVoter: the number is even, and this voter is dead.
  /// DropVoter: the voter is dead, and the cluster survives more host failures with fewer voters. A
  /// dead voter still raises the number of votes that a majority needs.
  host_is_fatal,
  /// AddVoter: the added node makes a better set of voters (see Worth). The next change drops the
  /// voter that it replaces.
  vote_moves,
  address_is_new,  ///< Readdress: the voter answers at another address.
};

/// One change of the configuration and its reason.
struct Reconciliation {
  Edit edit;
  Why why = Why::number_is_even;
  bool operator==(const Reconciliation&) const = default;
};

/// Returns the next change of the configuration that the leader should make, by itself or for an
/// operator. None: no change is needed, or the leader has to wait. Call it after every step of the
/// core.
///
/// Each change adds or drops at most one voter. A change is returned only if a majority has
/// acknowledged `config`, and a majority of the new voters answers now. If no node dies or returns
/// meanwhile, the changes end at an odd number of voters. `leader_view` needs only the observers of
/// Observers::near_vote. Source: docs/membership.md, and docs/protocol.md, rule 7.
[[nodiscard]] std::optional<Reconciliation> reconcile(const Configuration& config,
                                                      const LeaderView& leader_view);

/// Returns the node to which the leader should hand over now. A handover is due if the leader is to
/// be removed, or if it cannot do the work (see Profile::work) and another voter can. None: no
/// handover is due, or no remaining voter can lead yet. In the second case reconcile() promotes an
/// observer. If no observer fits, the leader stays.
[[nodiscard]] std::optional<NodeId> handover_due(const Configuration& config,
                                                 const LeaderView& leader_view);

/// The reason to refuse an operator's request to remove `id`: unknown_node, or last_leader if no
/// other node could lead. None: the request is acceptable, or the node is removed already.
[[nodiscard]] std::optional<Outcome> why_not_remove(const Configuration& config,
                                                    const LeaderView& leader_view, NodeId id);

/// Why an operator cannot forbid `id` to lead: unknown_node if it has no vote, or last_leader if no
/// other voter could lead. None: the request is acceptable. If `id` is the leader, it still has to
/// hand over first.
[[nodiscard]] std::optional<Outcome> why_not_cordon(const Configuration& config, NodeId id);

/// A line for people, with names and numbers:
/// "B is removed: silent for 31s, and another node can take its place".
[[nodiscard]] std::string to_text(const Reconciliation& change, const Configuration& config,
                                  const LeaderView& leader_view, const Names& names = {});

/// The name of the reason, one word for a log: "dead_is_replaced".
[[nodiscard]] std::string_view to_text(Why why);

}  // namespace duckduckgoose::membership
