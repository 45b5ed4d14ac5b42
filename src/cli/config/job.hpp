#pragma once

#include <optional>

#include "cli/args/cli_error.hpp"
#include "cli/args/command.hpp"
#include "supervise/supervisor/job_settings.hpp"

namespace duckduckgoose::cli {

/// Reads the job from the command line and the environment: the command, hooks, health check and
/// virtual addresses. None: there is no job; the values of its options are checked all the same.
/// Exit codes of the errors: 126 and 127 as in a shell; 2 for a value that breaks a rule; 78 for a
/// containment that is not possible here.
[[nodiscard]] Expected<std::optional<supervise::JobSettings>> job_in(const ParsedCommand& call);

/// True if `call` has a command, --vip, --on-goose, --on-duck or --health.
[[nodiscard]] bool wants_job(const ParsedCommand& call);

/// Refuses a program that could not be started now, with the exit codes of a shell: 126 if it is
/// not executable, 127 if it is not found.
[[nodiscard]] Expected<void> check_program(const std::string& word);

/// Chooses the containment that --contain asks for, or else the best one. Error 78: it is not
/// possible on this machine.
[[nodiscard]] Expected<os::Containment> containment_in(const Values& values);

}  // namespace duckduckgoose::cli
