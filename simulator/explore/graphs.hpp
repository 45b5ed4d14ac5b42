#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/world.hpp"

namespace duckduckgoose::sim {

/// A network in which each node's messages reach only some of the others, for ever. All voters have
/// the same configuration.
struct Graph {
  std::size_t nodes = 0;
  bool directed = false;
  std::uint32_t number = 0;  ///< Each of its bits says whether one of the possible edges exists.

  [[nodiscard]] bool has_edge(std::size_t from, std::size_t to) const;

  /// True if `node` and a majority, itself included, reach each other.
  [[nodiscard]] bool reaches_majority(std::size_t node) const;
  [[nodiscard]] bool can_have_goose() const;

  [[nodiscard]] static std::uint32_t count(std::size_t nodes, bool directed);
};

/// A graph, and the goose at the moment when the network becomes that graph.
struct GraphCase {
  Graph graph;
  std::size_t goose = 0;
};

/// The result of one case.
struct GraphResult {
  std::optional<Violation> violation;
  Counts counts;
  Duration simulated{0};
  std::size_t elections = 0;
  /// After how many promises there was a new goose; 0 if the old one could stay.
  double goose_after = 0;
};

/// Plays cases, and checks what docs/testing.md says of them. The invariants always hold. If a
/// voter reaches a majority, there is a goose within 6 promises, and no change in the 30 after
/// that. A goose that does not reach a majority is silent after a promise and a heartbeat.
class Graphs {
 public:
  /// Prepares one world for each goose.
  explicit Graphs(std::size_t nodes);

  [[nodiscard]] GraphResult run(const GraphCase& which, std::string* log = nullptr) const;

 private:
  std::vector<World> worlds_;
};

}  // namespace duckduckgoose::sim
