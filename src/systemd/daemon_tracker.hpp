#pragma once

#include <chrono>

#include "base/types.hpp"
#include "systemd/unit_properties.hpp"

namespace duckduckgoose::systemd {

/// True if the unit's start command is expected to leave a daemon behind.
[[nodiscard]] bool is_init_script(const UnitProperties& unit);

/// Notices that the daemon of an init script has exited, which systemd does not treat as the end of
/// the unit. The result is only reported, because the script might have started its real daemon
/// outside the control group.
///
/// Every `uptime` is a result of systemd_uptime().
class DaemonTracker {
 public:
  /// A process that exits sooner than this is taken for a helper of the script.
  static constexpr Duration daemon_time = std::chrono::seconds{10};

  /// Takes note of the unit's latest state.
  void on_poll(const UnitProperties& unit);
  /// True if the last poll found an init script, whose group must be observed every second.
  [[nodiscard]] bool is_tracking() const { return is_tracking_; }
  /// Records whether the control group has a process. Returns true if it has just become empty.
  [[nodiscard]] bool observe(bool has_process, Duration uptime);
  /// True if the unit has had a daemon since it last started, and is now active without a process.
  [[nodiscard]] bool has_lost_daemon(const UnitProperties& unit) const;
  /// True if the unit has been active for `daemon_time` and has no process. It might never have had
  /// a daemon, because many scripts exit with 0 if their program or its settings are missing.
  [[nodiscard]] bool is_idle(const UnitProperties& unit) const;

 private:
  bool is_tracking_ = false;
  bool is_reloading_ = false;  ///< The group might contain nothing but ExecReload=.
  bool has_process_ = false;   ///< The result of the last observation.
  Duration idle_at_{};         ///< When the group was last seen empty or reloading.
  Duration daemon_at_{};       ///< When it was last seen to have had a process for `daemon_time`.
};

}  // namespace duckduckgoose::systemd
