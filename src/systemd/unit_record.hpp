#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/types.hpp"
#include "config/environment.hpp"
#include "os/run_directory.hpp"
#include "supervise/supervisor/workload_settings.hpp"
#include "systemd/unit.hpp"

/// Writes a service's wire::UnitRecord. A failed write is not an error for the runner, because the
/// record is only informational.
namespace duckduckgoose::systemd {

/// True if this process was started by the unit duckduckgoose@NAME.
[[nodiscard]] inline bool is_runner_unit(const config::Environment& environment,
                                         const std::string& name) {
  return environment.find("RUNTIME_DIRECTORY") == os::RunDirectory{name}.path();
}

/// Records that the runner for `name` has started, or has exited with `exit_code`. Does nothing
/// unless this process was started by duckduckgoose@NAME. `port` is none with an external store.
void record_runner_state(const config::Environment& environment, const std::string& name,
                         std::optional<std::uint16_t> port, std::optional<int> exit_code);

/// Records the service's units for recorded_units(), and their StopBudget. `units` can be empty.
[[nodiscard]] os::RunDirectory::Result record_units(const std::string& name,
                                                    std::span<const Unit> units,
                                                    const supervise::WorkloadSettings& settings);
/// The units recorded by the latest runner for `name`, in stop order.
[[nodiscard]] std::vector<Unit> recorded_units(const std::string& name);

/// The port of the node that the runner for `name` would use, according to its service file.
/// Defaults to `usual`. None: the file specifies an external store.
[[nodiscard]] std::optional<std::uint16_t> configured_port(const std::string& name,
                                                           std::uint16_t usual);

/// Creates or removes RunDirectory::failed_hook.
[[nodiscard]] os::RunDirectory::Result record_hook_result(const std::string& name, bool has_failed);

/// The takeover delay in the service file. None: the file is unreadable or invalid.
[[nodiscard]] std::optional<Duration> configured_takeover_delay(const std::string& name);

/// The ExecStopPost= of duckduckgoose@NAME. Records how the runner exited, even if it was killed or
/// could not read its settings. If the keeper was killed, this also kills the ordinary units in
/// UNIT= and stops the oneshot units.
void record_runner_exit(const config::Environment& environment, const std::string& name);

/// The local state of a service that uses an external store, as a sentence. Empty: its unit is
/// stopped, or has never run here.
[[nodiscard]] std::string describe_store_runner(const std::string& name);

}  // namespace duckduckgoose::systemd
