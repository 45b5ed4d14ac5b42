#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"

namespace duckduckgoose {

/// A voter. Its id says which node it is; its address only says where to dial it, and may change
/// (docs/protocol.md, rule 9).
struct Member {
  NodeId id{};
  std::string address;
  bool may_lead = true;  ///< False for a witness, which votes and never leads.
  bool operator==(const Member&) const = default;
};

/// The party that removed a node: an operator, or the leader itself because the node was silent for
/// too long (`upkeep`, see membership::reconcile()). A node that an operator removed never votes
/// again. A node that the leader removed comes back under a new id.
enum class RemovedBy { operator_, upkeep };

/// The id of a removed node, and who removed it.
struct Removed {
  NodeId id{};
  RemovedBy by = RemovedBy::operator_;
  bool operator==(const Removed&) const = default;
};

/// The limits within which a leader adds and drops voters by itself (docs/membership.md). They are
/// part of the configuration, so that every leader keeps the same ones.
struct Limits {
  int voters = 5;  ///< The highest number of voters. It is odd.
  /// The time for which a voter must be silent before the leader replaces that voter by an observer
  /// (a node without a vote).
  Duration replace_after = std::chrono::seconds{30};
  /// The timeout for shrinking the cluster. If two voters are silent for this time, and no observer
  /// can replace them, the leader drops both.
  Duration shrink_after = std::chrono::minutes{2};
  bool operator==(const Limits&) const = default;
};

/// A service that an operator has disabled (docs/protocol.md, rule N13). The core replicates these
/// entries without interpreting them.
struct DisabledName {
  std::string name;
  std::uint64_t since = 0;  ///< When the service was disabled, in Unix milliseconds.
  std::string because{};    ///< The operator's reason. Empty: none was given.
  /// The service's takeover delay when it was disabled. A later leader might not hear from any
  /// machine that knows it.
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
  ConfigVersion stamp{};  ///< Orders the configurations: the higher stamp is the newer one.
  /// The base of all fencing tokens: token = token_base + term. The base is a time in Unix
  /// milliseconds, so that a cluster that is founded later has higher tokens.
  std::uint64_t token_base = 0;
  /// The time for which a voter that acknowledges a heartbeat votes for no other node.
  Duration promise = promise_default;
  Limits limits;
  std::vector<Member> members{};         ///< The voters, ascending by id.
  std::vector<Removed> removed{};        ///< The last `removed_max` removed ids, oldest first.
  std::vector<DisabledName> disabled{};  ///< The disabled services, ascending by name.
  bool operator==(const Configuration&) const = default;

  static constexpr std::size_t disabled_max = 32;
  static constexpr std::size_t removed_max = 64;
  static constexpr std::size_t members_max = 63;
  /// The maximum number of nodes that may found a cluster together.
  static constexpr std::size_t founders_max = 5;

  [[nodiscard]] const Member* find(NodeId id) const;
  [[nodiscard]] bool has(NodeId id) const { return find(id) != nullptr; }
  [[nodiscard]] bool may_lead(NodeId id) const;
  [[nodiscard]] std::optional<RemovedBy> removed_by(NodeId id) const;
  /// The entry for the service `name`. Null: the service is not disabled.
  [[nodiscard]] const DisabledName* find_disabled(std::string_view name) const;
  [[nodiscard]] Token token(Term term) const { return Token{token_base + term.value}; }
  [[nodiscard]] bool is_single() const { return members.size() == 1; }

  /// Adds a voter, and keeps `members` sorted. The id must not be a voter yet.
  void add(Member member);
  void drop(NodeId id);
  void mark_removed(NodeId id, RemovedBy by);
};

/// The number of voters that must agree: more than half, so that any two majorities share a voter
/// (Ongaro's thesis, 3.4).
[[nodiscard]] constexpr std::size_t majority_of(std::size_t voters) { return voters / 2 + 1; }
static_assert(majority_of(1) == 1);
static_assert(majority_of(2) == 2, "two nodes tolerate no failure");
static_assert(majority_of(3) == 2);
static_assert(majority_of(5) == 3);

}  // namespace duckduckgoose
