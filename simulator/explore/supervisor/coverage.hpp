#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/state_machine.hpp"

namespace duckduckgoose::sim {

/// Compares the transitions that the search exercises with the tables of the state machines.
/// Together with the check of each transition, this keeps the tables exact.
class TransitionCoverage {
 public:
  /// Installs the single instance as this process's transition_observer, and returns it.
  static TransitionCoverage& install();

  /// Describes the first unlisted transition since the previous call. None: there was none.
  [[nodiscard]] std::optional<std::string> take_unlisted();
  /// Describes each transition of the supervisor and the keeper that has not happened.
  [[nodiscard]] std::vector<std::string> unexercised() const;
  /// The same for a runner's turn.
  [[nodiscard]] std::vector<std::string> unexercised_by_turns() const;

 private:
  [[nodiscard]] std::vector<std::string> missing_from(const std::vector<Transition>& listed) const;

  std::set<Transition> seen_;
  std::optional<std::string> unlisted_;
};

}  // namespace duckduckgoose::sim
