#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/types.hpp"
#include "systemd/unit_properties.hpp"

namespace duckduckgoose::systemd {

/// The init script from which systemd has generated the unit. Empty: there is none.
[[nodiscard]] std::string init_script_of(const UnitProperties& unit);

/// Runs the script's `status` action. None: it has not said whether its daemon is running.
[[nodiscard]] std::optional<bool> is_daemon_running(const std::string& script);

/// True if the script is known to have a `status` action, and that denies that the daemon is
/// running. Other scripts print their usage, and exit with the same codes.
[[nodiscard]] bool denies_daemon(const std::string& script);

/// True if the script's daemon would be in the unit's control group, and its `status` action does
/// not claim that it is running elsewhere. Many scripts exit with 0 for any action if a file is
/// missing.
[[nodiscard]] bool needs_process(const std::string& script);

/// Decides from an init script's `status` action that its daemon has died, which systemd does not
/// notice. Many scripts have no such action, or one that is wrong, so a script is believed only if
/// it has said that the daemon is running since the unit started, or if the unit has no process.
class DaemonStatus {
 public:
  /// The least time between the two denials that it takes. A daemon might be replacing itself.
  static constexpr Duration confirm_time = std::chrono::seconds{2};

  /// The ways to look at the machine, which tests replace.
  struct Probes {
    std::function<std::optional<bool>(const std::string& script)> is_daemon_running;
    std::function<bool(const std::string& script)> needs_process;
    std::function<bool(pid_t)> is_alive;
  };

  /// Call this after each poll of the unit, with the `processes` of its control group.
  [[nodiscard]] bool has_died(Instant now, const UnitProperties& unit,
                              const std::vector<pid_t>& processes, const Probes& probes);

 private:
  std::string invocation_;  ///< Identifies the start that the other members describe.
  /// The unit's processes when the script last said that the daemon is running. None: it has not.
  std::optional<std::vector<pid_t>> processes_;
  std::uint64_t polls_ = 0;  ///< The number of polls before that.
  std::optional<Instant> denied_since_;
};

}  // namespace duckduckgoose::systemd
