#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/world.hpp"

namespace duckduckgoose::sim {

/// A permanently partitioned network, in which each node's messages reach only some of the others.
/// All voters have the same configuration.
struct Graph {
  std::size_t nodes = 0;
  bool directed = false;
  std::uint32_t number = 0;  ///< A bit mask of the edges that exist.

  [[nodiscard]] bool has_edge(std::size_t from, std::size_t to) const;

  /// True if `node` has two-way connectivity with a majority, counting itself.
  [[nodiscard]] bool reaches_majority(std::size_t node) const;
  [[nodiscard]] bool can_have_goose() const;

  [[nodiscard]] static std::uint32_t count(std::size_t nodes, bool directed);
};

/// A graph, and the node that is the goose when the network changes to that graph.
struct GraphCase {
  Graph graph;
  std::size_t goose = 0;
};

/// The outcome of running one GraphCase.
struct GraphResult {
  std::optional<Violation> violation;
  Counts counts;
  Duration simulated{0};
  std::size_t elections = 0;
  /// The time until there was a new goose, in promises. 0: the old one stayed.
  double goose_after = 0;
};

/// Runs cases and checks the guarantees in docs/internals/testing.md. The invariants must always
/// hold. If any voter can reach a majority, a goose must emerge within 6 promises and stay for the
/// next 30. A goose that cannot reach a majority must go silent within one promise plus one
/// heartbeat.
class Graphs {
 public:
  /// Prepares one world for each possible goose.
  explicit Graphs(std::size_t nodes);

  [[nodiscard]] GraphResult run(const GraphCase& which, std::string* log = nullptr) const;

 private:
  std::vector<World> worlds_;
};

}  // namespace duckduckgoose::sim
