#pragma once

#include <optional>
#include <string>

#include "cli/args/cli_error.hpp"
#include "cli/args/command.hpp"
#include "runner/settings.hpp"

namespace duckduckgoose::cli {

/// Starts the process that runs the check of --ready for the service `name`. None: there is no such
/// check. Call this before job_in(), because the containment of the job would kill that process.
[[nodiscard]] Expected<std::optional<runner::ReadySettings>> start_ready_check(
    const ParsedCommand& call, const std::string& name);

}  // namespace duckduckgoose::cli
