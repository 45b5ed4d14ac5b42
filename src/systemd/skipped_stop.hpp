#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "systemd/unit_properties.hpp"

/// systemd skips ExecStop= after a failed start, so nothing proves that the work of a oneshot unit
/// has stopped. The recorder then runs those commands itself, where that is safe.
namespace duckduckgoose::systemd {

/// True if the unit is cleaning up after a start command that has exited by itself with an error.
/// After a timeout, a signal or a stop, another daemon might still be starting the work. `job` is
/// the result of job_of().
[[nodiscard]] bool has_start_failed_by_itself(const UnitProperties& unit, std::string_view job);

/// True if systemd could not execute the first start command, as after `apt remove`. ExecStop= is
/// then likely to be missing too, and has nothing to stop.
[[nodiscard]] bool has_started_nothing(const UnitProperties& unit);

/// The words of the unit's own ExecStop= commands. `files` is the output of `systemctl cat`. Empty:
/// the recorder cannot run them as systemd would, for example because they need another user.
[[nodiscard]] std::vector<std::vector<std::string>> repeatable_stop_commands(
    const UnitProperties& unit, std::string_view files);

/// Runs the skipped commands with the unit's `environment`, if the above permit that. True: all of
/// them have succeeded, or none was needed.
[[nodiscard]] bool run_skipped_stop(const UnitProperties& unit,
                                    std::vector<std::string> environment);

}  // namespace duckduckgoose::systemd
