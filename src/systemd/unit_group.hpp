#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/state_machine.hpp"
#include "base/types.hpp"
#include "systemd/unit_report.hpp"
#include "systemd/unit_stop.hpp"

namespace duckduckgoose::systemd {

/// The states of a UnitGroup.
struct UnitGroupStates {
  enum class State { starting, running, stopping, ended };
  using enum State;
  static constexpr std::string_view machine = "unit group";
  static constexpr auto table = std::to_array<StateRow<State>>({
      // Each unit starts once the previous one is active.
      {starting, "starting", {running, stopping}},
      // All units are active. `systemctl restart` leads back to `starting`.
      {running, "running", {starting, stopping}},
      // The units stop in reverse order, because the service is leaving or one of them has ended.
      {stopping, "stopping", {ended}},
      // No unit is running. Only UnitStop can confirm that nothing is left of them.
      {ended, "ended", {}},
  });
};

/// The output of one step of a UnitGroup: at most one job.
struct GroupEffects {
  UnitJob job = UnitJob::none;
  std::size_t unit = 0;  ///< The index of the unit that the job is for.
  /// The units whose processes must be killed first, each with the kind of kill.
  std::vector<std::pair<std::size_t, CgroupAction>> kills{};
  std::vector<Transition> transitions{};
};

/// Decides when the units of a service start and stop while this machine holds the service. Like
/// UnitStop, it is a value type. Once the service is leaving, this class never kills processes,
/// because the keeper does that.
class UnitGroup {
 public:
  /// `plans` has one entry for each unit, in the order in which they start. `stop_timeout` limits
  /// how long systemd can wait for a unit's processes to exit while the service stays here,
  /// except during a restart.
  explicit UnitGroup(std::span<const StopPlan> plans, std::optional<Duration> stop_timeout = {});

  /// Starts the first unit.
  [[nodiscard]] GroupEffects begin();
  /// Takes one report for each unit.
  [[nodiscard]] GroupEffects step(Instant now, std::span<const UnitReport> reports);
  /// Called when the service starts leaving this machine. After `next_unit_at`, neither leftover
  /// processes nor dependent units can delay stopping the next unit, which also needs its share of
  /// the takeover delay.
  [[nodiscard]] GroupEffects leave(Instant next_unit_at);
  /// Called when systemd refuses this unit's start job.
  [[nodiscard]] GroupEffects on_start_refused(std::size_t unit);
  /// Called when the daemon of a unit has died, although systemd reports the unit as active.
  [[nodiscard]] GroupEffects on_daemon_died();

  [[nodiscard]] bool is_running() const { return state_.is(State::running); }
  [[nodiscard]] bool is_stopping() const { return state_.is(State::stopping); }
  [[nodiscard]] bool has_ended() const { return state_.is(State::ended); }
  [[nodiscard]] bool is_leaving() const { return is_leaving_; }
  [[nodiscard]] bool was_start_refused() const { return was_start_refused_; }
  [[nodiscard]] bool was_start_queued(std::size_t unit) const {
    return units_[unit].was_start_queued;
  }
  [[nodiscard]] bool was_seen_started(std::size_t unit) const { return units_[unit].was_started; }
  /// True if the group is waiting for processes that have outlived this unit's ExecStop=.
  [[nodiscard]] bool awaits_leftovers(std::size_t unit) const { return units_[unit].has_leftovers; }

  /// How long a unit can be starting without a process before the group stops.
  static constexpr Duration stuck_time_max = std::chrono::seconds{1};

 private:
  using State = UnitGroupStates::State;

  struct Member {
    UnitStop stop;
    bool is_oneshot = false;
    bool was_start_queued = false;  ///< This group has asked systemd to start the unit.
    bool was_started = false;
    bool might_be_running = false;
    bool has_leftovers = false;
    std::optional<Instant> stuck_since{};
    std::optional<Instant> terminating_since{};
  };

  /// Updates `unit` from its report. True: the unit has ended or is stuck, so the group must stop.
  [[nodiscard]] bool observe(Instant now, Member& unit, const UnitReport& report) const;
  [[nodiscard]] bool is_overdue(Instant now, Member& unit, const UnitReport& report) const;
  void start(std::size_t unit, GroupEffects& out);
  void start_next(std::span<const UnitReport> reports, GroupEffects& out);
  void stop_next(Instant now, std::span<const UnitReport> reports, GroupEffects& out);

  std::vector<Member> units_;
  std::optional<Duration> stop_timeout_;
  StateMachine<UnitGroupStates> state_;
  Instant next_unit_at_ = Instant::max();
  bool is_leaving_ = false;
  bool was_start_refused_ = false;
};

}  // namespace duckduckgoose::systemd
