#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/violation.hpp"
#include "explore/fingerprint.hpp"
#include "explore/inboxes.hpp"
#include "explore/node_steps.hpp"
#include "explore/small_world.hpp"
#include "explore/table.hpp"

namespace duckduckgoose::sim {

/// Explores every interleaving in a small world and checks each state against the leader and vote
/// invariants in docs/internals/testing.md. The search is breadth-first, so it finds the shortest
/// trace to a violation.
///
/// Only one of a set of equivalent states is expanded.
class Search {
 public:
  explicit Search(const SmallWorld& world);

  /// Searches until it has seen all states, about `states_max` of them, or a violation.
  void run(std::size_t states_max);

  [[nodiscard]] bool has_seen_all() const { return next_ == states_.size(); }
  [[nodiscard]] std::size_t states() const { return states_.size(); }
  /// The number of node permutations under which states are considered equivalent.
  [[nodiscard]] std::size_t exchanges() const { return renamings_.size(); }
  /// The number of events that led to the last state.
  [[nodiscard]] std::size_t depth() const { return path_to_last().size() - 1; }

  [[nodiscard]] const std::optional<Violation>& violation() const { return violation_; }
  /// The events that lead to the last state, one per line.
  [[nodiscard]] std::string story() const;

 private:
  using StateIndex = std::uint32_t;
  struct State {
    std::array<NodeSteps::NodeIndex, searched_nodes_max> nodes{};
    std::array<Inboxes::Inbox, searched_nodes_max> inboxes{};
    StateIndex parent = 0;
    std::uint32_t led = 0;   ///< The leader of each term, in four bits: its place plus 1, or 0.
    Move move{};             ///< The move that led to this state.
    std::uint8_t place = 0;  ///< The place of the node that made that move.
    Tally tally;
  };

  Search(const SmallWorld& world, std::vector<Renaming> renamings);
  [[nodiscard]] static std::vector<Renaming> symmetries_of(const SmallWorld& world);

  void play(std::string_view word);
  void play_all();

  void go_on_from(StateIndex index);
  void go_on_from(StateIndex index, std::size_t place);
  [[nodiscard]] State after_time(const State& before);
  void try_move(StateIndex index, std::size_t place, Move move);
  [[nodiscard]] std::optional<State> after(const State& before, std::size_t place, Move move);
  [[nodiscard]] bool is_out_of_order(const State& state, std::size_t place) const;
  void check(const State& before, State& state, std::size_t place);
  void violate(std::string invariant, std::string what, const State& state);
  void add(const State& state);
  [[nodiscard]] std::uint64_t print_of(const State& state) const;
  [[nodiscard]] std::uint64_t fingerprint_of(const State& state, std::size_t renaming) const;
  [[nodiscard]] std::vector<StateIndex> path_to_last() const;

  const SmallWorld& world_;
  std::vector<Renaming> renamings_;
  Inboxes inboxes_;
  NodeSteps steps_;
  std::deque<State> states_;
  Table seen_;
  StateIndex next_ = 0;  ///< The first state that has not been expanded.
  std::optional<Violation> violation_;
};

}  // namespace duckduckgoose::sim
