#pragma once

#include <string>

#include "base/process_exit.hpp"
#include "cli/args/command.hpp"
#include "cli/args/values.hpp"
#include "log/log.hpp"

namespace duckduckgoose::cli {

/// Writes a sentence to standard error. If `command` is a node whose log is JSON, the sentence
/// becomes a line of that log, because a collector refuses all other lines. `command` is null if
/// there is no such command.
void complain(const Command* command, const Values& values, LogLevel level,
              const std::string& message);

/// A log for the reason why the process ends. The reason is always written, even if the log is off.
[[nodiscard]] Log last_words(LogSettings settings);

/// Logs the end of a node or a runner, and returns its exit code.
int note_end(const LogSettings& settings, const ProcessExit& end);

}  // namespace duckduckgoose::cli
