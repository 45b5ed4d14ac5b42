#pragma once

#include <string>

#include "base/process_exit.hpp"
#include "config/command.hpp"
#include "config/values.hpp"
#include "log/log.hpp"

namespace duckduckgoose::config {

/// Writes an error or a warning to standard error. If `command` runs a node with --log-format json,
/// the message is written as a JSON log line, because a log collector would reject anything else.
/// `command` is null if the user typed an unknown command.
void print_problem(const Command* command, const Values& values, LogLevel level,
                   const std::string& message);

/// Creates the log that reports why the process is exiting. It writes errors even with --log-level
/// off.
[[nodiscard]] Log make_exit_log(LogSettings settings);

/// Logs why a node or a runner is exiting, and returns the exit code from `end`.
int log_exit(const LogSettings& settings, const ProcessExit& end);

}  // namespace duckduckgoose::config
