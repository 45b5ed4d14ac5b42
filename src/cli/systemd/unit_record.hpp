#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/types.hpp"
#include "cli/args/environment.hpp"
#include "cli/systemd/unit.hpp"

/// Writes the wire::UnitRecord of a service. A failure to write is no error of the runner, because
/// the record is only shown to people.
namespace duckduckgoose::cli {

/// True if the unit duckduckgoose@NAME has started this process.
[[nodiscard]] inline bool is_runner_unit(const Environment& environment, const std::string& name) {
  return environment.find("RUNTIME_DIRECTORY") == os::run_folder_of(name);
}

/// Notes that the runner of `name` has started, or has ended with `exit_code`. Does nothing unless
/// the unit duckduckgoose@NAME has started this process. `port`: none if a store gives the lease.
void record_runner(const Environment& environment, const std::string& name,
                   std::optional<std::uint16_t> port, std::optional<int> exit_code);

/// Records the control groups of the service's units for recorded_units(). There may be none.
void record_groups(const std::string& name, std::span<const Unit> units);
/// The units that the latest runner of `name` has recorded, in the order in which they stop.
[[nodiscard]] std::vector<Unit> recorded_units(const std::string& name);

/// The port of the node that the runner of `name` would ask, according to its file in names.d.
/// `usual` is the port if the file has none. None: the file names a store.
[[nodiscard]] std::optional<std::uint16_t> port_in_file(const std::string& name,
                                                        std::uint16_t usual);

/// Creates or removes os::failed_hook_of().
void record_last_hook(const std::string& name, bool has_failed);

/// The takeover delay in the file of a service. None: the file is unreadable or invalid.
[[nodiscard]] std::optional<Duration> delay_in_file(const std::string& name);

/// The ExecStopPost= of duckduckgoose@NAME. It notes how the runner has ended, also if the runner
/// was killed or could not read its settings. If the keeper was killed, this also kills the units
/// of UNIT=, and stops those that are oneshot units.
void record_end_of_unit(const Environment& environment, const std::string& name);

/// The state of a service with a store on this machine, as a sentence. Empty: its unit is stopped,
/// or has not run here.
[[nodiscard]] std::string state_of_store_runner(const std::string& name);

}  // namespace duckduckgoose::cli
