#pragma once

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ensure.hpp"

namespace duckduckgoose {

/// One change of state in a StateMachine.
struct Transition {
  std::string_view machine, from, to;
  bool is_listed = true;  ///< False: the machine's table does not allow it, which is a bug.
  auto operator<=>(const Transition&) const = default;
};

/// Sees every transition as it happens. By default an unlisted one aborts, so that no test can miss
/// it. The search installs its own observer. A release build sets this to null and only logs the
/// transition, because a keeper that aborted might leave nobody to kill the command.
// NOLINTNEXTLINE(cppcoreguidelines-avoid-non-const-global-variables)
inline void (*transition_observer)(const Transition&) = [](const auto& it) {
  ensure(it.is_listed);
};

/// Holds the state of a machine, and checks each change against the machine's table. `States` has:
///
/// - `State`: an enum whose first enumerator is the initial state;
/// - `machine` and `names`: the names of the machine and of the enumerators, for the log;
/// - `transitions`: the allowed changes, as pairs {from, to}. The search must exercise each of
/// them.
template <typename States>
class StateMachine {
 public:
  using State = States::State;

  [[nodiscard]] State get() const { return state_; }
  [[nodiscard]] bool is(auto... states) const { return ((state_ == states) || ...); }

  /// Changes the state, and appends the transition to `log`. Staying in a state is no transition.
  void set(State to, std::vector<Transition>& log) {
    if (to == state_) return;
    log.push_back(describe({std::exchange(state_, to), to}));
    if (transition_observer != nullptr) transition_observer(log.back());
  }

  [[nodiscard]] static Transition describe(std::pair<State, State> change) {
    return {States::machine, States::names.at(std::to_underlying(change.first)),
            States::names.at(std::to_underlying(change.second)),
            std::ranges::count(States::transitions, change) > 0};
  }

 private:
  State state_{};
};

}  // namespace duckduckgoose
