#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "os/exit_code.hpp"

/// Explains why a command cannot run, or will not behave as its author expects.
namespace duckduckgoose::os {

/// True if `words` come from by_shell() and the shell would remain the main process instead of
/// exec'ing the program. That happens if the command is not a simple one and has no `exec`. It
/// matters because a shell does not forward signals.
[[nodiscard]] bool stays_in_shell(const std::vector<std::string>& words);

/// Why a program cannot be started, with the exit code that a shell would report.
struct CannotRun {
  int exit_code = exit_code::not_found;
  std::string message;
};
[[nodiscard]] std::expected<void, CannotRun> check_program(const std::string& word);

/// Prints why a shell will fail to run `text`, because the shell only says "not found".
void explain_command(const std::string& text);

/// Why exec(3) failed for `words`. None: the program seems to be runnable.
[[nodiscard]] std::optional<std::string> why_not_run(const std::vector<std::string>& words);

}  // namespace duckduckgoose::os
