#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "membership/bootstrap.hpp"

/// How a fresh node finds its cluster, or founds it with others. See "How a cluster begins" in
/// docs/membership.md.
namespace duckduckgoose::membership {

/// The answer of one target of a fresh node.
struct TargetAnswer {
  std::string target;
  Record::Node node;
  /// The target's cluster. With id 0 the target is fresh too, and looks for a cluster of this name.
  Record::Cluster cluster;
  Configuration config;
  bool knows_leader = false;
  /// The target's settings for founding. Set only if the target is fresh, and is to found a cluster
  /// with others.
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

/// The node joins this cluster, or founds it: the event for the core, and a sentence for people.
struct Join {
  Enrolled enrolled;
  std::string message;
};
/// The node has to ask again. The sentence says what it waits for.
struct AskAgain {
  std::string message;
  bool at_once = false;  ///< All founders are there, and only the second round is missing.
};
using Choice = std::variant<Join, AskAgain, Refuse>;

/// The rounds in which a fresh node asks its targets. In each round every target is asked once, and
/// only its first answer counts.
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
  /// name. Its answer counts only if most slots are voters of its cluster, and that cluster has a
  /// goose. Otherwise this node would be led into a cluster that it has left, only because both
  /// have the same name.
  bool add_seeker(const std::string& target);

  /// Says that this node does not know its own address. The node then waits some rounds before it
  /// joins a cluster, as long as a slot that may be its own is silent.
  void find_own_slot() { needs_own_slot_ = true; }

  /// Begins a round, and forgets the answers of the last one.
  void begin_round();
  /// Takes one answer. A second one from the same target in the same round does not count.
  void on_answer(Heard heard);
  [[nodiscard]] bool is_complete() const { return heard_.size() >= asked_; }
  [[nodiscard]] const std::vector<Heard>& heard() const { return heard_; }

  /// Decides after a complete round what the node does.
  [[nodiscard]] Choice decide();

  /// The slot at which this node has met itself, and so its own address. None: it has not met
  /// itself yet.
  [[nodiscard]] const std::optional<std::string>& own_slot() const { return own_slot_; }

  static constexpr std::size_t targets_max = 64;
  /// After this number of rounds, which take about 10 s, the node joins although it has not found
  /// its own slot. The machine of a silent slot may be dead for good. The node then learns its
  /// numeric address from its links.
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
  std::vector<std::string> seekers_;  ///< The targets that add_seeker() has added.
  /// A target was added during this round, so it has not been asked yet.
  bool has_new_target_ = false;
  unsigned rounds_without_slot_ = 0;
  /// The founders, if the last round showed all of them.
  std::optional<std::vector<Founder>> seen_;
};

/// How long a node waits before it asks all targets again, after `rounds` rounds without success:
/// 100 ms, doubling to 5 s.
[[nodiscard]] Duration ask_again_after(unsigned rounds);

}  // namespace duckduckgoose::membership
