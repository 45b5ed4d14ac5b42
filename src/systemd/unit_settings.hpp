#pragma once

#include <span>
#include <string>
#include <vector>

#include "config/command.hpp"
#include "config/command_error.hpp"
#include "config/service_file.hpp"
#include "runner/settings.hpp"
#include "systemd/unit.hpp"

/// Turns UNIT= or --unit into a runner's command and on-duck hook.
namespace duckduckgoose::systemd {

/// The units from --unit, or otherwise from the service's `file`, validated by check_units().
/// `values` combines the options in `call` with the settings in the file.
[[nodiscard]] config::Expected<UnitRequest> read_units(const config::ParsedCommand& call,
                                                       const config::Values& values,
                                                       const config::ServiceFile& file,
                                                       const std::string& name,
                                                       const config::MachineAccess& machine);

/// The command line of the hidden `unit follow` or `unit end` for these units. `verb` is "follow"
/// or "end".
[[nodiscard]] std::vector<std::string> unit_command(const std::string& verb,
                                                    std::span<const Unit> units);

/// Makes the runner stop the units whenever this machine loses the service. A unit's processes are
/// not descendants of the keeper, so the keeper has to be told about them. If the keeper is killed
/// too, the on-duck hook cleans them up before this machine can take the service again.
void add_units(std::span<const Unit> units, const config::Values& values, runner::Settings& runner);

}  // namespace duckduckgoose::systemd
