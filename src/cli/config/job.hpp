#pragma once

#include <optional>

#include "cli/args/cli_error.hpp"
#include "cli/args/command.hpp"
#include "supervise/supervisor/job_settings.hpp"

namespace duckduckgoose::cli {

/// Reads the job from the command line and the environment: the command, hooks, health check and
/// virtual addresses. None: there is no job. Invalid option values are refused even without a job.
/// An error has exit code 126 or 127 as in a shell, 2 for an invalid value, and 78 if the requested
/// --contain is not possible on this machine.
[[nodiscard]] Expected<std::optional<supervise::JobSettings>> job_in(const ParsedCommand& call);

/// True if `call` has a command, --vip, --on-goose, --on-duck or --health.
[[nodiscard]] bool wants_job(const ParsedCommand& call);

/// Refuses a program that could not be started now, with the exit codes of a shell: 126 if it is
/// not executable, 127 if it is not found.
[[nodiscard]] Expected<void> check_program(const std::string& word);

/// Chooses the containment: the mechanism by which all processes of a command are found and killed.
/// It is the one that --contain asks for, or else the best available. The error has exit code 78 if
/// this machine does not support the requested one.
[[nodiscard]] Expected<os::Containment> containment_in(const ParsedCommand& call);

/// The path of this binary, for commands that systemd or a shell starts.
[[nodiscard]] std::string own_program();

}  // namespace duckduckgoose::cli
