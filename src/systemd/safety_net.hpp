#pragma once

#include <map>
#include <span>
#include <string>
#include <utility>

#include "runner/settings.hpp"
#include "systemd/unit.hpp"
#include "systemd/unit_stop.hpp"

namespace duckduckgoose::systemd {

/// Stops a managed unit that has started on a spare, regardless of how it got past the guard.
class SafetyNet {
 public:
  explicit SafetyNet(std::string name) : name_{std::move(name)} {}

  /// Looks for stray units in `states`, which holds the properties of each of the `units`, and
  /// takes the next step in stopping them. Returns the problems for the runner to report. Calls
  /// systemd.
  [[nodiscard]] runner::UnitProblems check(std::span<const Unit> units,
                                           std::span<const UnitProperties> states, bool is_spare);
  /// True if check() must be called again soon.
  [[nodiscard]] bool is_stopping() const { return !stops_.empty(); }

 private:
  void begin_stop(const Unit& unit, const UnitProperties& state);

  std::string name_;                       ///< The name of the service.
  std::map<std::string, UnitStop> stops_;  ///< The stops in progress, by unit name.
  int stray_count_ = 0;
  std::string message_;    ///< The error message about the latest stray unit.
  Instant report_until_;   ///< When that message stops being reported as a finding.
  bool had_guard_ = true;  ///< False if that unit had lost its guard, which explains the start.
};

}  // namespace duckduckgoose::systemd
