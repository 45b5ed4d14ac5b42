#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "membership/bootstrap.hpp"

/// How a node that is in no cluster yet (a "fresh" node) joins an existing cluster, or creates
/// ("founds") a new one with others. See "How a cluster begins" in docs/membership.md.
namespace duckduckgoose::membership {

/// The response from one address (a target) that a node has polled in search of its cluster.
struct TargetAnswer {
  std::string target;
  Record::Node node;
  /// The target's cluster. Id 0: the target is in no cluster yet either, and looks for a cluster of
  /// this name.
  Record::Cluster cluster;
  Configuration config;
  bool knows_leader = false;
  /// The settings with which the target wants to create a new cluster together with other nodes.
  /// None: the target is in a cluster already, or only wants to join one.
  std::optional<BootstrapConfig> bootstrap{};
};
/// A target that did not answer.
struct TargetSilent {
  std::string target;
  std::string why;  ///< The reason in a few words: "connection refused".
  /// The target did answer, but speaks no protocol version that this node knows.
  bool is_other_protocol = false;
};
using Heard = std::variant<TargetAnswer, TargetSilent>;

/// The decision to join or found a cluster: the event for the core, and a message for the user.
struct Join {
  Enrolled enrolled;
  std::string message;
};
/// The decision to poll the targets again. `message` tells the user what the node waits for.
struct AskAgain {
  std::string message;
  /// True: poll again without a backoff. All founding nodes have answered, and a second round must
  /// only confirm their answers.
  bool at_once = false;
};
using Choice = std::variant<Join, AskAgain, Refuse>;

/// The search for a cluster, by a node that is in none yet. The node polls a list of addresses (the
/// targets) in rounds. Each round asks every target once, and only the first response of a target
/// counts.
class Discovery {
 public:
  /// `advertise` is this node's own address, if it was told one. Otherwise the node looks for its
  /// own answer among the targets.
  Discovery(Record::Node me, AskTargets ask, std::optional<std::string> advertise = {});

  [[nodiscard]] const std::vector<std::string>& targets() const { return ask_.targets; }
  [[nodiscard]] const std::optional<BootstrapConfig>& bootstrap() const { return ask_.bootstrap; }
  /// Adds a target, which is asked from the next round on. False if it is known, or if there are
  /// too many.
  bool add_target(const std::string& target);
  /// Like add_target(), for a node that has dialled this node and is in a cluster of the wanted
  /// name. This node joins that cluster only if the cluster has a leader, and a majority of the
  /// addresses in BootstrapConfig::slots belong to its voters. Otherwise this node could rejoin a
  /// cluster that it has left, only because the name is the same.
  bool add_seeker(const std::string& target);

  /// Makes the search also look for this node's own address among BootstrapConfig::slots. An
  /// address there that does not respond may be this node's own. So the node delays joining while
  /// one does not respond, for at most `rounds_without_slot_max` rounds.
  void find_own_slot() { needs_own_slot_ = true; }

  /// Begins a round, and forgets the answers of the last one.
  void begin_round();
  /// Takes one answer. A second one from the same target in the same round does not count.
  void on_answer(Heard heard);
  [[nodiscard]] bool is_complete() const { return heard_.size() >= asked_; }
  [[nodiscard]] const std::vector<Heard>& heard() const { return heard_; }

  /// Decides after a complete round what the node does.
  [[nodiscard]] Choice decide();

  /// This node's own address: the founder's address (BootstrapConfig::slots) at which its own id
  /// has answered. None: the node has not reached itself yet.
  [[nodiscard]] const std::optional<std::string>& own_slot() const { return own_slot_; }

  static constexpr std::size_t targets_max = 64;
  /// The number of rounds, about 10 s in all, after which the node joins without having found its
  /// own address. The wait is limited because the machine at an address that does not respond may
  /// be dead for good. The node then learns its numeric address from its links.
  static constexpr unsigned rounds_without_slot_max = 7;

 private:
  [[nodiscard]] bool is_slot(const std::string& target) const;
  [[nodiscard]] bool is_of_other_cluster(const Heard& heard) const;
  [[nodiscard]] std::vector<std::string> silent_slots() const;
  [[nodiscard]] std::variant<std::vector<Founder>, std::string> roster() const;

  Record::Node me_;
  AskTargets ask_;
  std::optional<std::string> own_slot_;
  bool needs_own_slot_ = false;
  std::size_t asked_ = 0;  ///< The number of targets that the present round asks.
  std::vector<Heard> heard_;
  /// The targets that became known because they dialled this node (see add_seeker()).
  std::vector<std::string> seekers_;
  /// A target was added during this round, so it has not been asked yet.
  bool has_new_target_ = false;
  unsigned rounds_without_slot_ = 0;
  /// The founding nodes that answered in the previous round. None: not all of them answered.
  std::optional<std::vector<Founder>> seen_;
};

/// How long a node waits before it asks all targets again, after `rounds` rounds without success:
/// 100 ms, doubling to 5 s.
[[nodiscard]] Duration ask_again_after(unsigned rounds);

}  // namespace duckduckgoose::membership
