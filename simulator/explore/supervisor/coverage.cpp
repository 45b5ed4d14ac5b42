#include "explore/supervisor/coverage.hpp"

#include <utility>

#include "runner/turn.hpp"
#include "supervise/keeper/keeper.hpp"
#include "supervise/supervisor/supervisor.hpp"

namespace duckduckgoose::sim {

namespace {

std::string text_of_transition(const Transition& it) {
  return std::string{it.machine}.append(": ").append(it.from).append(" to ").append(it.to);
}

template <typename... States>
std::vector<Transition> listed_transitions() {
  std::vector<Transition> all;
  const auto add = [&all]<typename Table>(Table /*table*/) {
    for (const auto& from : Table::table) {
      for (const auto& to : Table::table) {
        const Transition it = StateMachine<Table>::describe(from.state, to.state);
        if (it.is_allowed) all.push_back(it);
      }
    }
  };
  (add(States{}), ...);
  return all;
}

}  // namespace

TransitionCoverage& TransitionCoverage::install() {
  static TransitionCoverage coverage;
  transition_observer = [](const Transition& it) {
    coverage.seen_.insert(it);
    if (it.is_allowed || coverage.unlisted_) return;
    coverage.unlisted_ = text_of_transition(it) + " is not in its table";
  };
  return coverage;
}

std::optional<std::string> TransitionCoverage::take_unlisted() {
  return std::exchange(unlisted_, std::nullopt);
}

std::vector<std::string> TransitionCoverage::unexercised() const {
  return missing_from(
      listed_transitions<supervise::SupervisorStates, supervise::ServiceStates,
                         supervise::HealthCheckStates, supervise::LastHookStates,
                         supervise::FallbackStates, keeper::WorkStages, keeper::CleanupStates>());
}

std::vector<std::string> TransitionCoverage::unexercised_by_turns() const {
  return missing_from(listed_transitions<runner::TurnStates>());
}

std::vector<std::string> TransitionCoverage::missing_from(
    const std::vector<Transition>& listed) const {
  std::vector<std::string> texts;
  for (const Transition& it : listed) {
    if (!seen_.contains(it)) texts.push_back(text_of_transition(it));
  }
  return texts;
}

}  // namespace duckduckgoose::sim
