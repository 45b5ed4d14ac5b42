#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "membership/bootstrap.hpp"

/// How a node that is not in a cluster yet (a "fresh" node) joins an existing cluster, or creates
/// ("founds") a new one with others. See "How a cluster begins" in docs/internals/membership.md.
namespace duckduckgoose::membership {

/// The response from one address (a target) that a node polled while looking for its cluster.
struct TargetResponse {
  std::string target;
  Record::Node node;
  /// The target's cluster. Id 0: the target is also fresh, and is looking for a cluster with this
  /// name.
  Record::Cluster cluster;
  Configuration config;
  bool knows_leader = false;
  /// The settings with which the target wants to bootstrap a cluster together with other nodes.
  /// None: it is already in a cluster, or only wants to join one.
  std::optional<BootstrapConfig> bootstrap{};
};
/// A target that did not respond.
struct TargetFailure {
  std::string target;
  std::string why;  ///< A short reason, such as "connection refused".
  /// The target did respond, but has no protocol version in common with this node.
  bool is_other_protocol = false;
};
using PollResult = std::variant<TargetResponse, TargetFailure>;

/// The decision to join or create a cluster: the event for the core, and a message for the user.
struct JoinDecision {
  EnrolEvent enrolled;
  std::string message;
};
/// The decision to poll the targets again. `message` tells the user what the node is waiting for.
struct PollAgain {
  std::string message;
  /// Skip the backoff: all founders have responded, and the second round only has to confirm their
  /// responses.
  bool skips_backoff = false;
};
using PollDecision = std::variant<JoinDecision, PollAgain, StartError>;

/// A fresh node's search for its cluster. The node polls a list of addresses (the targets) in
/// rounds. Each round queries every target once, and uses only the first response from each.
class Discovery {
 public:
  /// `advertise` is this node's own address, if configured. Otherwise the node identifies itself
  /// among the responses.
  Discovery(Record::Node me, PollTargets poll, std::optional<std::string> advertise = {});

  [[nodiscard]] const std::vector<std::string>& targets() const { return poll_.targets; }
  [[nodiscard]] const std::optional<BootstrapConfig>& bootstrap() const { return poll_.bootstrap; }
  /// Adds a target, starting with the next round. Returns false if it is a duplicate or there are
  /// too many.
  bool add_target(const std::string& target);
  /// Like add_target(), for a node that dialled this one and is in a cluster with the right name.
  /// This node joins that cluster only if it has a leader and its voters occupy a majority of
  /// BootstrapConfig::slots. Otherwise this node could rejoin a cluster that it has left, just
  /// because the name matches.
  bool add_inbound_target(const std::string& target);
  /// Records what a cluster member sent after dialling this node. If that member is behind NAT, it
  /// never responds to a poll, so the next decide() uses `answer` in place of its silence. Returns
  /// false if `answer` is ignored, because it is not from a target or not from a cluster member.
  bool on_inbound(TargetResponse answer);

  /// Makes the search also look for this node's own address among BootstrapConfig::slots. Any
  /// unresponsive slot might be its own, so as long as a slot is unresponsive, the node delays
  /// joining for up to `rounds_without_slot_max` rounds.
  void find_own_slot() { needs_own_slot_ = true; }

  /// Starts a round and discards the previous round's responses.
  void begin_round();
  /// Records a response. Further responses from the same target in the same round are ignored.
  void on_result(PollResult result);
  [[nodiscard]] bool is_complete() const { return results_.size() >= polled_count_; }
  [[nodiscard]] const std::vector<PollResult>& results() const { return results_; }

  /// Decides what to do after a complete round.
  [[nodiscard]] PollDecision decide();

  /// This node's own address: the slot (BootstrapConfig::slots) at which it reached itself, or at
  /// which a founder reached it. None: it is not known yet.
  [[nodiscard]] const std::optional<std::string>& own_slot() const { return own_slot_; }

  static constexpr std::size_t targets_max = 64;
  /// After this many rounds (about 10 s), the node joins without knowing its own address, because
  /// an unresponsive address might belong to a machine that is permanently down. The node then
  /// learns its numeric address from its connections.
  static constexpr unsigned rounds_without_slot_max = 7;

 private:
  [[nodiscard]] bool is_slot(const std::string& target) const;
  [[nodiscard]] bool is_other_cluster(const PollResult& result) const;
  [[nodiscard]] std::vector<std::string> silent_slots() const;
  void fill_in_silent_targets();
  void adopt_slot_in(const Configuration& config);
  [[nodiscard]] std::variant<std::vector<Founder>, std::string> roster() const;

  Record::Node me_;
  PollTargets poll_;
  std::optional<std::string> own_slot_;
  bool needs_own_slot_ = false;
  std::size_t polled_count_ = 0;  ///< The number of targets in the current round.
  std::vector<PollResult> results_;
  std::vector<TargetResponse> inbound_;  ///< From on_inbound(), at most one per target.
  /// The targets that were added because they dialled this node (see add_inbound_target()).
  std::vector<std::string> inbound_targets_;
  /// A target was added during this round and has not been polled yet.
  bool has_new_target_ = false;
  unsigned rounds_without_slot_ = 0;
  /// The founders that responded in the previous round. None: some did not respond.
  std::optional<std::vector<Founder>> previous_founders_;
};

/// The backoff before polling again after `rounds` unsuccessful rounds: 100 ms, doubling up to 5 s.
[[nodiscard]] Duration poll_backoff(unsigned rounds);

}  // namespace duckduckgoose::membership
