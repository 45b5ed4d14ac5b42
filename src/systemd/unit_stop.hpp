#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/state_machine.hpp"
#include "base/types.hpp"
#include "systemd/unit_report.hpp"

namespace duckduckgoose::systemd {

/// A job for systemd.
enum class UnitJob : std::uint8_t {
  none,
  start,
  /// A start that the guard will refuse, after which systemd runs ExecStopPost= again.
  refused_start,
  stop,
  /// A stop that systemd rejects during a start. An ordinary stop would kill that start and skip
  /// ExecStop=, so the work that the start had begun would keep running.
  stop_unless_starting,
  /// A stop that does not wait for the units that depend on this one.
  stop_now,
};

/// What to do with the unit's control group before the job is queued.
enum class CgroupAction : std::uint8_t {
  none,
  freeze,  ///< Like `freeze_and_kill`, unless the group is frozen already.
  freeze_and_kill,
  thaw,
  kill,
  kill_leftovers,  ///< Kills everything except the running ExecStop= or ExecStopPost= command.
};

/// How a unit is stopped, and by when.
struct StopPlan {
  enum class Method : std::uint8_t {
    graceful,          ///< systemd stops the unit.
    graceful_oneshot,  ///< systemd stops the unit once it has started. Our record must agree.
    kill,              ///< The control group is frozen and killed.
  };
  Method method = Method::graceful;
  /// How long a oneshot unit's ExecStart= can delay the stop. It might be a daemon.
  Duration start_wait_max{0};
  Instant hurry_at = Instant::max();           ///< Dependent units can no longer delay the stop.
  Instant kill_leftovers_at = Instant::max();  ///< Processes that outlive ExecStop= are killed.
  Instant kill_at = Instant::max();  ///< They are killed even if ExecStop= is still running.
  Instant give_up_at = Instant::max();
  /// True if the guard now refuses all starts, and ExecStopPost= has not been repeated in this
  /// turn.
  bool can_repeat_cleanup = false;
  auto operator<=>(const StopPlan&) const = default;
};

/// The output of one step of a UnitStop.
struct StopEffects {
  CgroupAction cgroup_action = CgroupAction::none;
  UnitJob job = UnitJob::none;
  std::vector<Transition> transitions{};
};

/// The states of a UnitStop.
struct UnitStopStates {
  enum class State { pending, requested, killing, cleaning, confirmed, unconfirmed };
  using enum State;
  static constexpr std::string_view machine = "unit stop";
  static constexpr auto table = std::to_array<StateRow<State>>({
      // Nothing has been done yet. A oneshot unit stays here until its start or reload is over.
      {pending, "pending", {requested, killing, confirmed, unconfirmed}},
      // systemd has been asked to stop the unit.
      {requested, "requested", {confirmed, unconfirmed}},
      // The group stays frozen, because systemd might be between two steps of a start.
      {killing, "killing", {cleaning, confirmed, unconfirmed}},
      // The group is thawed for ExecStopPost=, which might have to stop work outside the group.
      {cleaning, "cleaning", {killing, confirmed, unconfirmed}},
      // Nothing is left of the unit.
      {confirmed, "confirmed", {}},
      // The unit's work might still be running.
      {unconfirmed, "unconfirmed", {}},
  });
};

/// Decides how one unit is stopped, and whether it really has stopped. It is a value type that
/// takes reports and the current time, and returns effects for the caller to perform.
///
/// The stop is confirmed once the control group is empty. For a oneshot unit, our record must also
/// show that it has stopped. The result that systemd reports for the unit proves nothing either
/// way.
class UnitStop {
 public:
  explicit UnitStop(const StopPlan& plan) : plan_{plan} {}

  /// Requests the stop without waiting for a report, if that is safe. After a partition, there
  /// might be only 0.125 s to stop the unit.
  [[nodiscard]] StopEffects begin();
  /// Processes the next report, which is empty if systemd is not responding. Must not be called
  /// once is_over() is true.
  [[nodiscard]] StopEffects step(Instant now, const std::optional<UnitReport>& unit);
  void set_hurry_at(Instant at) { plan_.hurry_at = at; }

  [[nodiscard]] bool is_over() const { return state_.is(State::confirmed, State::unconfirmed); }
  [[nodiscard]] bool is_confirmed() const { return state_.is(State::confirmed); }
  /// When the caller should poll again: after `pause`, or at the next deadline if that is sooner.
  [[nodiscard]] Instant wake_at(Instant now, Duration pause) const;

  /// A unit that is starting without a process is stopped after this many consecutive reports. A
  /// stop thaws the group, so it must not be requested while systemd is merely between two steps of
  /// a start.
  static constexpr int stuck_reports_max = 10;

 private:
  using State = UnitStopStates::State;

  void on_no_response(StopEffects& out);
  void request_stop(Instant now, const UnitReport& unit, StopEffects& out);
  void kill(const UnitReport& unit, StopEffects& out);
  [[nodiscard]] UnitJob choose_job(Instant now, const UnitReport& unit) const;
  [[nodiscard]] CgroupAction choose_kill_action(Instant now, const UnitReport& unit) const;
  [[nodiscard]] bool is_oneshot() const {
    return plan_.method == StopPlan::Method::graceful_oneshot;
  }

  StopPlan plan_;
  StateMachine<UnitStopStates> state_;
  bool cleanup_was_killed_ = false;  ///< systemd forgets this when it unloads the unit.
  int stuck_reports_ = 0;
};

}  // namespace duckduckgoose::systemd
