#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "systemd/systemd.hpp"

/// Our drop-in file for a managed unit, and how it interacts with the unit's own settings. It adds:
///
/// - the guard, an ExecCondition= that asks before each start whether this machine has the service;
/// - for a oneshot unit, the recorder, a last ExecStop= and ExecStopPost= that checks the real exit
///   codes of the unit's own ExecStop= commands.
///
/// Both commands must also be valid in the previous release, because the binary might be downgraded
/// while systemd keeps the file. Nothing here performs I/O.
namespace duckduckgoose::systemd {

/// What a unit needs in its drop-in, beyond the guard.
enum class UnitKind : std::uint8_t {
  ordinary,
  oneshot,  ///< See Unit::is_oneshot. It needs the recorder.
  daemon,   ///< See needs_main_pid().
};

/// True for an init script whose unit ends with its daemon. Unless systemd guesses the daemon's
/// PID, it reports a crash as a success.
[[nodiscard]] bool needs_main_pid(const UnitProperties& unit);

/// The guard's arguments for the service `name`.
[[nodiscard]] std::vector<std::string> guard_arguments(const std::string& name);
[[nodiscard]] std::vector<std::string> recorder_arguments();

/// The drop-in's file name for the service `name`.
[[nodiscard]] std::string drop_in_name(std::string_view name);
/// The contents of the drop-in. The unit starts after `earlier_units`.
[[nodiscard]] std::string drop_in_text(const std::string& program, const std::string& name,
                                       std::span<const std::string> earlier_units, UnitKind kind);

/// The paths of our drop-in files that systemd has read for this unit.
[[nodiscard]] std::vector<std::string> drop_in_paths(const UnitProperties& unit);
/// The services that those files belong to, one for each service file that names the unit.
[[nodiscard]] std::vector<std::string> owning_services(const UnitProperties& unit);
[[nodiscard]] inline bool has_drop_in(const UnitProperties& unit) {
  return !drop_in_paths(unit).empty();
}

/// True if systemd runs the guard before each start, and the guard can refuse.
[[nodiscard]] bool has_guard(const UnitProperties& unit);
/// True if no other ExecCondition= follows the guard.
[[nodiscard]] bool is_guard_last(const UnitProperties& unit);
/// True if the guard has permitted the unit's current start.
[[nodiscard]] bool has_passed_guard(const UnitProperties& unit);
/// True if the recorder runs after the unit's own ExecStop= commands.
[[nodiscard]] bool has_recorder(const UnitProperties& unit);
/// False if the unit has no ExecStop= of its own, for example after it was masked or deleted.
[[nodiscard]] bool has_stop_command(const UnitProperties& unit);
/// The unit's ExecStop= commands, without the recorder.
[[nodiscard]] std::vector<ExecCommand> own_stop_commands(const UnitProperties& unit);

/// Explains why the guard is not in effect although its file is loaded, and how to fix that. Empty:
/// it is in effect.
[[nodiscard]] std::string why_guard_is_inactive(const UnitProperties& unit);
/// Like why_guard_is_inactive(), but also checks the drop-in's other settings that a safe failover
/// depends on.
[[nodiscard]] std::string why_drop_in_is_overridden(const UnitProperties& unit);

/// A way for the guard or the recorder to exit.
struct ExitStatus {
  int number = 0;
  bool is_signal = false;
  bool operator==(const ExitStatus&) const = default;
};
/// An exit status that the unit's SuccessExitStatus= does not treat as success. If possible, it is
/// one that makes systemd skip the start quietly when an ExecCondition= returns it. None: every
/// exit status counts as success.
[[nodiscard]] std::optional<ExitStatus> refusal_status(const UnitProperties& unit);
/// Like refusal_status(), but prefers a status that leaves the unit failed, even when an
/// ExecCondition= returns it.
[[nodiscard]] std::optional<ExitStatus> failure_status(const UnitProperties& unit);

/// What the recorder concludes about the current stop of a oneshot unit.
struct StopVerdict {
  bool is_proven = false;  ///< All of the unit's own ExecStop= commands exited with 0.
  /// Why that cannot be proven, as a clause. Empty if it is proven, or more commands will follow.
  std::string problem{};
};
[[nodiscard]] StopVerdict judge_stop(const UnitProperties& unit);

}  // namespace duckduckgoose::systemd
