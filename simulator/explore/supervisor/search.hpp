#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "core/violation.hpp"
#include "explore/supervisor/run.hpp"

namespace duckduckgoose::sim {

/// Goes through all runs of a SupervisorWorld, those with the fewest deviations first.
///
/// It plays the code for users: the supervisor with its driver, and the keeper with its core. Those
/// objects cannot be copied, so the search keeps no states. It keeps the deviations that lead to a
/// state, and plays each run from its beginning (Godefroid, "Model checking for programming
/// languages using VeriSoft", POPL 1997).
class SupervisorSearch {
 public:
  explicit SupervisorSearch(const SupervisorWorld& world) : world_{world} {}

  /// Stops at a violation, or when it has seen `states_max` states.
  void run(std::size_t states_max);

  /// The branch points of all runs. A point that several runs have in common counts once.
  [[nodiscard]] std::size_t states() const { return states_; }
  [[nodiscard]] std::size_t depth() const { return depth_; }
  [[nodiscard]] bool has_seen_all() const { return waiting_.empty() && !violation_; }
  [[nodiscard]] const std::optional<Violation>& violation() const { return violation_; }
  /// All that happened in the run with the violation, a line for each thing.
  [[nodiscard]] const std::string& story() const { return story_; }

 private:
  const SupervisorWorld& world_;
  std::deque<std::vector<Branch>> waiting_{1};  ///< The runs that are still to be played.
  std::size_t states_ = 0;
  std::size_t depth_ = 0;  ///< The most branch points of one run.
  std::optional<Violation> violation_;
  std::string story_;
};

}  // namespace duckduckgoose::sim
