#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "core/violation.hpp"
#include "explore/fingerprint.hpp"
#include "explore/inboxes.hpp"
#include "explore/small_world.hpp"
#include "explore/table.hpp"
#include "raft/raft.hpp"

namespace duckduckgoose::sim {

/// An event at one node.
struct Move {
  enum class Kind : std::uint8_t { deliver, tick, time, restart, hand_over, hold, edit };
  Kind kind = Kind::time;
  /// The message for `deliver`, the place of the successor for `hand_over`, or the index in
  /// SmallWorld::edits for `edit`.
  std::uint32_t detail = 0;
};

/// All per-node states that a search has reached, and the result of each move from each of them.
/// The world has thousands of times more states than the nodes do, because node states combine in
/// so many ways. Memoising them means that the core computes each step only once.
class NodeSteps {
 public:
  using NodeIndex = std::uint32_t;

  /// The part of a node's state that the invariants refer to.
  struct View {
    /// The term in which the node is leader with a valid lease. 0: it is not the leader.
    std::uint8_t leads_in = 0;
    bool holds = false;                ///< A hold that the node granted is still active.
    bool held_before_restart = false;  ///< That hold was granted before the node restarted.
  };
  struct Sent {
    std::uint8_t to = 0;
    Inboxes::MessageIndex message = 0;
  };
  struct Step {
    NodeIndex next = 0;
    std::vector<Sent> sent{};
    bool campaigns = false;  ///< The node requests pre-votes, or leads as the sole voter.
    std::optional<Violation> violation{};
  };

  /// `world` and `inboxes` must outlive this object.
  NodeSteps(const SmallWorld& world, Inboxes& inboxes, std::vector<Renaming> renamings);

  /// A process that has just received the initial configuration and is connected to all others.
  NodeIndex start(std::size_t place);

  /// The result of a move. Null if the move changes nothing and sends nothing.
  [[nodiscard]] const Step* step(NodeIndex node, Move move);

  [[nodiscard]] const Raft& core(NodeIndex node) const { return nodes_[node].core; }
  [[nodiscard]] View view(NodeIndex node) const { return views_[node]; }
  /// The fingerprint of a node's state under the renaming with this index.
  [[nodiscard]] std::uint64_t fingerprint_of(NodeIndex node, std::size_t renaming) const {
    return prints_[node * renamings_.size() + renaming];
  }

  /// A human-readable description of a move.
  [[nodiscard]] std::string text_of(Move move) const;

  static constexpr std::size_t terms_max = 8;

 private:
  struct Node {
    Raft core;
    Instant now;
    Instant held_until{};
    /// The start (incarnation) of the node that granted the hold.
    std::uint64_t held_in_start = 0;
    /// The node's vote in each term according to its messages: the candidate's place plus 1, or 0.
    std::array<std::uint8_t, terms_max> votes{};
  };

  [[nodiscard]] Step computed(NodeIndex index, Move move);
  void restart(Node& node, Step& step);
  void give(Node& node, const Event& event, Step& step);
  void send(Node& node, Message message, std::size_t to, Step& step);
  static void check_vote(Node& node, const Message& message, Step& step);
  NodeIndex keep(Node node);
  [[nodiscard]] std::uint64_t print_of(const Node& node, const Renaming& names) const;

  const SmallWorld& world_;
  Inboxes& inboxes_;
  std::vector<Renaming> renamings_;
  std::deque<Node> nodes_;
  std::vector<View> views_;
  std::vector<std::uint64_t> prints_;  ///< One fingerprint for each renaming of each node.
  Table node_of_;
  std::deque<Step> steps_;
  Table step_of_;
};

}  // namespace duckduckgoose::sim
