#pragma once

#include <optional>

#include "cli/args/cli_error.hpp"
#include "cli/args/command.hpp"
#include "supervise/supervisor/job_settings.hpp"

namespace duckduckgoose::cli {

/// The commands and hooks that the node runs, from the program and the options. None: there are
/// none, but the other values are still checked. Errors: 126, 127 as a shell; 2 for a value that
/// breaks a rule; 78 for a containment that is not possible here.
[[nodiscard]] Expected<std::optional<supervise::JobSettings>> job_in(const ParsedCommand& call);

/// The node runs a command or a hook.
[[nodiscard]] bool wants_job(const ParsedCommand& call);

/// Refuses a program that could not be started now. Exit codes as a shell: 126, 127.
[[nodiscard]] Expected<void> check_program(const std::string& word);

/// The containment of --contain. Error: 78, it is not possible here.
[[nodiscard]] Expected<os::Containment> containment_in(const Values& values);

/// The refusal of a command or hook for a node without a keeper.
[[nodiscard]] CliError needs_keeper();

}  // namespace duckduckgoose::cli
