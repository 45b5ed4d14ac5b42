#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"

namespace duckduckgoose {

/// A voter, identified by its id. The address only says where to dial it, and can change
/// (docs/protocol.md, rule 9).
struct Member {
  NodeId id{};
  std::string address;
  bool may_lead = true;  ///< False for a witness, which votes but never leads.
  bool operator==(const Member&) const = default;
};

/// Who removed a node: an operator, or the leader because the node was unreachable for too long
/// (`upkeep`, see membership::reconcile()). A node removed by an operator never votes again. A node
/// removed by the leader rejoins under a new id.
enum class RemovedBy { operator_, upkeep };

/// A tombstone for a removed node.
struct RemovedNode {
  NodeId id{};
  RemovedBy by = RemovedBy::operator_;
  bool operator==(const RemovedNode&) const = default;
};

/// The limits that a leader observes when it automatically adds and drops voters
/// (docs/internals/membership.md). They are part of the configuration so that every leader applies
/// the same ones.
struct Limits {
  int voters = 5;  ///< The maximum number of voters. Always odd.
  /// How long a voter must be unreachable before the leader replaces it with an observer (a
  /// non-voting node).
  Duration replace_after = std::chrono::seconds{30};
  /// If two voters are unreachable for this long and no observer can replace them, the leader drops
  /// both.
  Duration shrink_after = std::chrono::minutes{2};
  bool operator==(const Limits&) const = default;
};

/// A service that an operator has disabled (docs/protocol.md, rule N13). The core replicates these
/// entries without interpreting them.
struct DisabledName {
  std::string name;
  std::uint64_t since = 0;  ///< When the service was disabled, in Unix milliseconds.
  std::string because{};    ///< The operator's reason. Empty: none was given.
  /// The service's takeover delay when it was disabled. It is stored here because a later leader
  /// might not hear from any machine that knows the delay.
  Duration delay{0};
  /// The configuration in force just before the last `disable`. An `enable` that was issued under
  /// this configuration or an older one is stale.
  ConfigVersion after{};
  bool operator==(const DisabledName&) const = default;
};

/// The cluster's configuration: the voters, the settings and the disabled services. It is the only
/// replicated state. A newer configuration replaces an older one, so this value takes the place of
/// Raft's log (Schultz, Zhou, Dardik, Tripakis: logless dynamic reconfiguration, OPODIS 2021).
struct Configuration {
  ConfigVersion stamp{};  ///< A higher stamp means a newer configuration.
  /// The base of all fencing tokens: token = token_base + term. It is a time in Unix milliseconds,
  /// so a cluster that is created later has higher tokens.
  std::uint64_t token_base = 0;
  /// How long a voter refuses to vote for any other node after acknowledging a heartbeat.
  Duration promise = promise_default;
  Limits limits;
  std::vector<Member> members{};         ///< The voters, sorted by id.
  std::vector<RemovedNode> removed{};    ///< The last `removed_max` removed ids, oldest first.
  std::vector<DisabledName> disabled{};  ///< The disabled services, sorted by name.
  bool operator==(const Configuration&) const = default;

  static constexpr std::size_t disabled_max = 32;
  static constexpr std::size_t removed_max = 64;
  static constexpr std::size_t members_max = 63;
  /// The maximum number of nodes that can bootstrap a cluster together.
  static constexpr std::size_t founders_max = 5;

  [[nodiscard]] const Member* find(NodeId id) const;
  [[nodiscard]] bool has(NodeId id) const { return find(id) != nullptr; }
  [[nodiscard]] bool may_lead(NodeId id) const;
  [[nodiscard]] std::optional<RemovedBy> removed_by(NodeId id) const;
  /// The entry for the service `name`. Null: the service is not disabled.
  [[nodiscard]] const DisabledName* find_disabled(std::string_view name) const;
  [[nodiscard]] Token token(Term term) const { return Token{token_base + term.value}; }
  [[nodiscard]] bool has_single_voter() const { return members.size() == 1; }

  /// Adds a voter, keeping `members` sorted. The node must not already be a voter.
  void add(Member member);
  void drop(NodeId id);
  void mark_removed(NodeId id, RemovedBy by);
};

/// The quorum size: more than half of the voters, so that any two quorums overlap (Ongaro's thesis,
/// 3.4).
[[nodiscard]] constexpr std::size_t majority_of(std::size_t voters) { return voters / 2 + 1; }
static_assert(majority_of(1) == 1);
static_assert(majority_of(2) == 2, "two nodes tolerate no failure");
static_assert(majority_of(3) == 2);
static_assert(majority_of(5) == 3);

}  // namespace duckduckgoose
