#pragma once

#include <optional>
#include <string>

#include "config/command.hpp"
#include "config/machine.hpp"
#include "config/parsed_workload.hpp"

namespace duckduckgoose::config {

/// Parses every setting that has a field in the options table. Errors have exit code 2.
[[nodiscard]] Expected<ParsedWorkload> read_workload_fields(const Values& values);

/// Reads the command, hooks, checks and virtual IPs without starting anything. Fails with exit code
/// 126 or 127 as in a shell, 2 for an invalid value, and 75 or 78 for a virtual IP that cannot be
/// assigned on this machine.
[[nodiscard]] Expected<ParsedWorkload> read_workload(const ParsedCommand& call,
                                                     const MachineAccess& machine);

/// Creates what the work needs at run time, such as its containment. Start all helper processes
/// first, because the containment would kill them.
[[nodiscard]] Expected<supervise::WorkloadSettings> prepare_workload(const ParsedWorkload& work);

/// True if `call` has a command, --vip, --on-goose, --on-duck, --health or --takeover-delay.
[[nodiscard]] bool wants_workload(const ParsedCommand& call);

/// Checks that a program can be started. Fails with the shell's exit codes: 126 if it is not
/// executable, 127 if it is not found.
[[nodiscard]] Expected<void> check_program(const std::string& program);

/// Chooses the containment, the mechanism that finds and kills all of a command's processes:
/// `wanted` if given, otherwise the best available. Fails with exit code 78 if this machine does
/// not support the requested one.
[[nodiscard]] Expected<os::Containment> choose_containment(std::optional<os::ContainLevel> wanted);

/// The path of this binary, for commands that systemd or a shell starts.
[[nodiscard]] std::string executable_path();

}  // namespace duckduckgoose::config
