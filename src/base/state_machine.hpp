#pragma once

#include <array>
#include <cstddef>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ensure.hpp"

namespace duckduckgoose {

/// One change of state in a StateMachine.
struct Transition {
  std::string_view machine, from, to;
  bool is_allowed = true;  ///< False: the machine's table does not allow it, which is a bug.
  auto operator<=>(const Transition&) const = default;
};

/// Called for every transition. By default it aborts on a transition that is not in the table, so
/// that no test can miss one. The state-space search installs its own observer. A release build
/// sets this to null and only logs the transition, because a keeper that aborted might leave no
/// process to kill the command.
// NOLINTNEXTLINE(cppcoreguidelines-avoid-non-const-global-variables)
inline void (*transition_observer)(const Transition&) = [](const auto& it) {
  ensure(it.is_allowed);
};

/// False in a release build, which only logs a broken invariant, as it does an unlisted transition.
// NOLINTNEXTLINE(cppcoreguidelines-avoid-non-const-global-variables)
inline bool aborts_on_violation = true;

/// Appends `what` to `violations` unless it `holds`. Unlike ensure(), this is for code that must
/// keep running in order to stop a service in time. Never use it on anything that a peer controls.
inline void check_invariant(bool holds, std::string_view what,
                            std::vector<std::string_view>& violations,
                            std::source_location where = std::source_location::current()) {
  if (holds) return;
  ensure(!aborts_on_violation, where);
  violations.push_back(what);
}

/// A row in the table of a StateMachine: a state, its name in the log, and its allowed successors.
template <typename State>
struct StateRow {
  constexpr StateRow(State own, std::string_view own_name, std::initializer_list<State> next)
      : state{own}, name{own_name} {
    for (const State it : next) successors |= 1U << unsigned(it);
  }
  State state;
  std::string_view name;
  unsigned successors = 0;  ///< One bit for each state.
};

/// True if row i of the table describes state i, and every successor has a row.
template <typename State, std::size_t Size>
consteval bool is_indexed_by_state(const std::array<StateRow<State>, Size>& table) {
  for (std::size_t i = 0; i < Size; ++i) {
    if (std::size_t(table.at(i).state) != i || table.at(i).successors >> Size != 0) return false;
  }
  return true;
}

/// Holds the current state of a state machine, and checks each change against the machine's table.
/// `States` has:
///
/// - `State`: an enum whose first enumerator is the initial state;
/// - `machine`: the name of the machine in the log;
/// - `table`: one StateRow for each enumerator, in the same order. The state-space search must
///   exercise every transition in the table.
template <typename States>
class StateMachine {
 public:
  using State = States::State;
  static_assert(is_indexed_by_state(States::table), "list every state, in the order of the enum");

  [[nodiscard]] State get() const { return state_; }
  [[nodiscard]] bool is(auto... states) const { return ((state_ == states) || ...); }

  /// Changes the state and appends the transition to `log`. Does nothing if the state is unchanged.
  void set(State to, std::vector<Transition>& log) {
    if (to == state_) return;
    log.push_back(describe(std::exchange(state_, to), to));
    if (transition_observer != nullptr) transition_observer(log.back());
  }

  [[nodiscard]] static Transition describe(State from, State to) {
    const auto& row = States::table.at(unsigned(from));
    return {States::machine, row.name, States::table.at(unsigned(to)).name,
            (row.successors & (1U << unsigned(to))) != 0};
  }

 private:
  State state_{};
};

}  // namespace duckduckgoose
