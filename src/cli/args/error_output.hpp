#pragma once

#include <string>

#include "base/process_exit.hpp"
#include "cli/args/command.hpp"
#include "cli/args/values.hpp"
#include "log/log.hpp"

namespace duckduckgoose::cli {

/// Writes an error or a warning to standard error. If `command` runs a node with --log-format json,
/// the message becomes a line of that log, because a log collector refuses all other lines.
/// `command` is null if the user has typed an unknown command.
void report(const Command* command, const Values& values, LogLevel level,
            const std::string& message);

/// Makes the log for the message that says why the process exits. This log writes errors even with
/// --log-level off.
[[nodiscard]] Log exit_log(LogSettings settings);

/// Logs why a node or a runner exits, and returns the exit code in `end`.
int log_exit(const LogSettings& settings, const ProcessExit& end);

}  // namespace duckduckgoose::cli
