#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "core/violation.hpp"
#include "runner/turn.hpp"

namespace duckduckgoose::sim {

/// The bounds of a TurnSearch.
struct TurnWorld {
  std::string_view name{};
  int steps = 0;            ///< How often time advances. A lease lasts two steps.
  std::uint64_t turns = 0;  ///< How many leases are granted.
  /// The readiness, the failures and a job's time limit change too. This multiplies the states.
  bool has_all_events = false;
};
[[nodiscard]] std::span<const TurnWorld> turn_worlds();

/// Plays every order of a runner::Turn's events, for a service with and without hooks, a job and a
/// runner with an external store. Time can pass a deadline, as it does while a runner is frozen.
class TurnSearch {
 public:
  explicit TurnSearch(const TurnWorld& world) : world_{world} {}

  /// Stops at a violation, or when it has seen `states_max` states.
  void run(std::size_t states_max);

  [[nodiscard]] std::size_t states() const { return states_.size(); }
  [[nodiscard]] std::size_t depth() const { return states_.back().depth; }
  [[nodiscard]] bool has_seen_all() const { return next_ == states_.size() && !violation_; }
  [[nodiscard]] const std::optional<Violation>& violation() const { return violation_; }
  /// The events that lead to the violation, one per line.
  [[nodiscard]] std::string story() const;

  enum class Event : std::uint8_t;

 private:
  /// A turn, and what the search itself knows about its lease and its programs.
  struct State {
    std::size_t kind = 0;  ///< Selects the turn's options.
    runner::Turn turn;
    int step = 0;
    std::optional<runner::Turn::Lease> lease{};  ///< The lease that has not been released yet.
    Token token{};                               ///< The last token granted.
    Token permitted{};
    bool is_renewed = true;
    bool has_programs = false;
    bool owes_report = false;  ///< The supervisor has yet to call on_work_ended().
    bool has_failed = false;   ///< The last on-duck hook of this turn failed.
    bool is_revoked = false;   ///< The lease was given back or superseded.
    bool is_exiting = false;
    bool awaits_answer = false;
    runner::Turn::Readiness readiness = runner::Turn::Readiness::ready;
    bool is_failing = false;
    Instant aside_until{};
    Instant work_limit = Instant::max();
    std::size_t parent = 0;
    std::size_t depth = 0;
    Event event{};
  };

  [[nodiscard]] bool is_possible(const State& state, Event event) const;
  void apply(State& state, Event event);
  void change_circumstances(State& state, Event event);
  void observe(State& state, const runner::Turn::Effects& effects);
  void check_start(const State& state);
  void check_that_it_ends(State state, bool is_stopped);
  void add(const State& state);
  void expect(bool holds, std::string invariant, std::string what, const State& state);

  const TurnWorld& world_;
  std::vector<State> states_;
  std::size_t next_ = 0;  ///< The first state that has not been expanded.
  std::unordered_set<std::uint64_t> seen_;
  std::optional<Violation> violation_;
};

}  // namespace duckduckgoose::sim
