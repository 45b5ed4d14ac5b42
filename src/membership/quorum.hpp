#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "membership/reconcile.hpp"
#include "membership/spread.hpp"

namespace duckduckgoose::membership {

/// The minimum number of voters that are allowed to lead, in a cluster of three or more voters.
/// reconcile() never goes below this number, because the cluster could then no longer fail over.
inline constexpr std::size_t eligible_min = 2;

[[nodiscard]] std::string_view host_of(const PeerView& seen);  ///< The node's failure domain.
/// The node's penalty as a voter (Vote::penalty). 0 is best.
[[nodiscard]] int penalty_of(const PeerView& seen);

/// The leader's current view of one configuration's voters and of the observers. `config` and
/// `leader_view` must outlive this object.
class Quorum {
 public:
  Quorum(const Configuration& config, const LeaderView& leader_view);

  /// Returns a copy with `newcomer` added as a voter. `newcomer` must outlive the result, because a
  /// Quorum holds only pointers to its members. This keeps copies cheap, since the leader compares
  /// many quorums.
  [[nodiscard]] Quorum with(const Member& newcomer) const;
  [[nodiscard]] Quorum without(NodeId voter) const;

  [[nodiscard]] NodeId leader() const { return leader_view_.leader; }
  /// The voters, sorted by id.
  [[nodiscard]] const std::vector<const Member*>& members() const { return members_; }
  [[nodiscard]] const Limits& limits() const { return config_.limits; }
  [[nodiscard]] std::size_t size() const { return members_.size(); }
  [[nodiscard]] std::size_t limit() const;  ///< The maximum number of voters, always odd.

  [[nodiscard]] const Member* find(NodeId id) const;
  [[nodiscard]] bool is_voter(NodeId id) const { return find(id) != nullptr; }
  [[nodiscard]] bool is_removed(NodeId id) const { return config_.removed_by(id).has_value(); }
  [[nodiscard]] bool is_being_removed(
      NodeId id) const;  ///< True if an operator wants to remove the node.
  [[nodiscard]] bool may_lead(NodeId id) const;
  [[nodiscard]] std::size_t eligible_count() const;  ///< How many voters are allowed to lead.
  [[nodiscard]] std::size_t eligible_without(NodeId voter) const;

  /// True if the node is connected and has acknowledged a recent heartbeat. Always true for the
  /// leader itself.
  [[nodiscard]] bool is_responsive(NodeId id) const;
  /// The time since the voter last acknowledged a heartbeat.
  [[nodiscard]] Duration silence(NodeId voter) const;
  [[nodiscard]] bool is_dead(NodeId voter, Duration after) const;
  /// True if the voter is unresponsive and `newcomer` was seen at its address, which means that the
  /// voter has lost its disk.
  [[nodiscard]] bool is_displaced(NodeId voter, const Member& newcomer) const;
  [[nodiscard]] std::size_t responsive_count() const;

  /// True if a majority of the voters has acknowledged exactly this configuration
  /// (docs/protocol.md, rule 7a).
  [[nodiscard]] bool is_acknowledged() const;

  /// True if a majority of the voters is responsive. The leader can then add a newcomer, because
  /// these voters are enough to undo the change if the newcomer dies immediately.
  [[nodiscard]] bool has_majority() const { return responsive_count() >= majority_of(size()); }
  /// True if the responsive voters would still be a majority after `voter` is dropped
  /// (docs/protocol.md, rule 7b).
  [[nodiscard]] bool has_majority_without(NodeId voter) const;

  [[nodiscard]] bool may_add(const Member& newcomer) const;
  [[nodiscard]] bool may_drop(NodeId voter) const;

  /// True if all voters are responsive and the leader knows all their profiles. Only then can the
  /// leader replace a healthy voter with a better one.
  [[nodiscard]] bool is_stable() const;
  [[nodiscard]] Score score() const { return score_of(votes()); }
  /// How many hosts can fail without losing quorum, assuming that all voters are responsive.
  [[nodiscard]] std::size_t tolerated_hosts() const;
  /// How many more hosts can fail without losing quorum, counting unresponsive voters as already
  /// failed.
  [[nodiscard]] std::size_t tolerated_hosts_now() const;
  /// The node's penalty as a voter (Vote::penalty). 0 is best.
  [[nodiscard]] int penalty(NodeId id) const;

  /// Returns a newly added voter that is unresponsive, or null if there is none. `former_voters`
  /// lists the voters before the change.
  [[nodiscard]] const Member* silent_newcomer(const std::vector<Member>& former_voters) const;

  /// The observers that can be promoted now, best first. The sort keys, in order, are: fewest votes
  /// on the observer's host, can do the leader's work (see Profile::work), allowed to lead, lowest
  /// id.
  [[nodiscard]] std::vector<const Member*> newcomers() const;

  /// The voter that `newcomer` should replace to improve the set of voters (see Score). None: no
  /// replacement would improve it.
  [[nodiscard]] std::optional<NodeId> replaced_by(const Member& newcomer) const;

  /// The voters that have been unresponsive for at least `after`, longest first.
  [[nodiscard]] std::vector<NodeId> dead_voters(Duration after) const;

  /// The voters that can be dropped (never the leader), most dispensable first. The sort keys, in
  /// order, are: unresponsive (longest first), most votes on the voter's host, cannot do the
  /// leader's work (see Profile::work), is a witness, highest id.
  [[nodiscard]] std::vector<NodeId> most_dispensable() const;

  /// The number of voters on this host.
  [[nodiscard]] std::size_t votes_on(std::string_view host) const;

 private:
  [[nodiscard]] const PeerView* view(NodeId id) const;
  [[nodiscard]] std::string_view host(NodeId id) const;
  [[nodiscard]] std::vector<Vote> votes() const;

  /// The current configuration. After with() or without(), `members_` differs from it.
  const Configuration& config_;
  const LeaderView& leader_view_;
  std::vector<const Member*> members_;
};

}  // namespace duckduckgoose::membership
