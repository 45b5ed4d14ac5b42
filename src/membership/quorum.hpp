#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "membership/reconcile.hpp"
#include "membership/spread.hpp"

namespace duckduckgoose::membership {

/// The minimum number of voters that may lead, in a cluster of three or more voters. reconcile()
/// does not go below this number, because the cluster could then not fail over.
inline constexpr std::size_t eligible_min = 2;

[[nodiscard]] std::string_view host_of(const PeerView& seen);  ///< The node's failure domain.
/// The node's penalty as a voter (Vote::flaws). 0 is best.
[[nodiscard]] int flaws_of(const PeerView& seen);

/// The voters of one configuration and the observers, as the leader sees them now. `config` and
/// `leader_view` must outlive this object.
class Quorum {
 public:
  Quorum(const Configuration& config, const LeaderView& leader_view);

  /// Returns a copy with `newcomer` added as a voter. `newcomer` must outlive the result, because a
  /// Quorum only points to its members: the leader compares many quorums, so copies must be cheap.
  [[nodiscard]] Quorum with(const Member& newcomer) const;
  [[nodiscard]] Quorum without(NodeId voter) const;

  [[nodiscard]] NodeId leader() const { return leader_view_.leader; }
  /// The voters, ascending by id.
  [[nodiscard]] const std::vector<const Member*>& members() const { return members_; }
  [[nodiscard]] const Limits& limits() const { return config_.limits; }
  [[nodiscard]] std::size_t size() const { return members_.size(); }
  [[nodiscard]] std::size_t limit() const;  ///< The highest allowed number of voters, always odd.

  [[nodiscard]] const Member* find(NodeId id) const;
  [[nodiscard]] bool is_voter(NodeId id) const { return find(id) != nullptr; }
  [[nodiscard]] bool is_removed(NodeId id) const { return config_.removed_by(id).has_value(); }
  [[nodiscard]] bool is_to_go(NodeId id) const;  ///< True if an operator wants to remove the node.
  [[nodiscard]] bool may_lead(NodeId id) const;
  [[nodiscard]] std::size_t eligible() const;  ///< The number of voters that may lead.
  [[nodiscard]] std::size_t eligible_without(NodeId voter) const;

  /// True if the node is linked and has acknowledged a recent heartbeat. The leader itself always
  /// answers.
  [[nodiscard]] bool answers(NodeId id) const;
  /// The time since the voter last acknowledged a heartbeat.
  [[nodiscard]] Duration silence(NodeId voter) const;
  [[nodiscard]] bool is_dead(NodeId voter, Duration after) const;
  /// True if the voter does not answer, and `newcomer` was met at its address: the voter's disk is
  /// lost.
  [[nodiscard]] bool is_displaced(NodeId voter, const Member& newcomer) const;
  [[nodiscard]] std::size_t answering() const;

  /// True if a majority of the voters has acknowledged exactly this configuration
  /// (docs/protocol.md, rule 7a).
  [[nodiscard]] bool is_acknowledged() const;

  /// True if the voters that answer now are a majority. Then the leader may add a newcomer: if the
  /// newcomer dies at once, these voters are enough to undo the change.
  [[nodiscard]] bool holds() const { return answering() >= majority_of(size()); }
  /// True if the voters that answer now would still be a majority after `voter` is dropped
  /// (docs/protocol.md, rule 7b).
  [[nodiscard]] bool holds_without(NodeId voter) const;

  [[nodiscard]] bool may_add(const Member& newcomer) const;
  [[nodiscard]] bool may_drop(NodeId voter) const;

  /// True if all voters answer, and the leader knows the profile of each. Only in this state may
  /// the leader replace a healthy voter by a better one.
  [[nodiscard]] bool is_calm() const;
  [[nodiscard]] Worth worth() const { return worth_of(votes()); }
  /// The number of hosts that may fail without the loss of the majority, assuming that all voters
  /// answer now.
  [[nodiscard]] std::size_t tolerated_hosts() const;
  /// The number of further hosts that may fail without the loss of the majority. A voter that does
  /// not answer now counts as failed already.
  [[nodiscard]] std::size_t tolerated_hosts_now() const;
  /// The node's penalty as a voter (Vote::flaws). 0 is best.
  [[nodiscard]] int flaws(NodeId id) const;

  /// Returns a newly added voter that does not answer. `former` lists the voters before the change.
  /// Null if all new voters answer.
  [[nodiscard]] const Member* silent_newcomer(const std::vector<Member>& former) const;

  /// The observers that may be promoted now, the best first. The sort keys are, in this order:
  /// fewest votes on the observer's host, can do the leader's work (see Profile::work), may lead,
  /// lowest id.
  [[nodiscard]] std::vector<const Member*> newcomers() const;

  /// The voter that should lose its vote to `newcomer`, because the set of voters is better then
  /// (see Worth). None: the newcomer is not better than any voter.
  [[nodiscard]] std::optional<NodeId> gives_way_to(const Member& newcomer) const;

  /// The voters that have been silent for `after`, the longest silence first.
  [[nodiscard]] std::vector<NodeId> dead(Duration after) const;

  /// The voters that may be dropped, never the leader, with the most dispensable first. The sort
  /// keys are, in this order: does not answer (longest silence first), most votes on the voter's
  /// host, cannot do the leader's work (see Profile::work), is a witness, highest id.
  [[nodiscard]] std::vector<NodeId> most_dispensable() const;

  /// The number of voters on this host.
  [[nodiscard]] std::size_t votes_on(std::string_view host) const;

 private:
  [[nodiscard]] const PeerView* view(NodeId id) const;
  [[nodiscard]] std::string_view host(NodeId id) const;
  [[nodiscard]] std::vector<Vote> votes() const;

  /// The present configuration. After with() or without(), `members_` differs from it.
  const Configuration& config_;
  const LeaderView& leader_view_;
  std::vector<const Member*> members_;
};

}  // namespace duckduckgoose::membership
