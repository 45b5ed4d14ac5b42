#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "os/exit_code.hpp"

/// Explains why a command cannot run, or will not behave as its author expects.
namespace duckduckgoose::os {

/// True if `argv` come from shell_argv() and the shell would remain the main process instead of
/// exec'ing the program. That happens if the command is not a simple one and has no `exec`. It
/// matters because a shell does not forward signals.
[[nodiscard]] bool stays_in_shell(const std::vector<std::string>& argv);

/// Why a program cannot be started, with the exit code that a shell would report.
struct ExecError {
  int exit_code = exit_code::not_found;
  std::string message;
};
[[nodiscard]] std::expected<void, ExecError> check_program(const std::string& word);

/// Prints why a shell will fail to run `text`, because the shell only says "not found".
void explain_command(const std::string& text);

/// Why exec(3) failed for `argv`. None: the program seems to be runnable.
[[nodiscard]] std::optional<std::string> diagnose_exec(const std::vector<std::string>& argv);

}  // namespace duckduckgoose::os
