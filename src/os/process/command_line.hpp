#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace duckduckgoose::os {

/// Changes the name that ps(1) and top(1) show for this process, keeping its arguments. The command
/// line then starts with `name`, and the short name is its first 15 bytes.
///
/// `argv` is main()'s argv. Only that memory is overwritten, so the arguments are truncated if
/// `name` is longer than argv[0]. Source: proc(5), cmdline; prctl(2).
void set_title(std::string_view name, std::span<char* const> argv);
/// Like set_title(), but also erases the arguments, so that `pkill -f` cannot match them.
void set_bare_title(std::string_view name, std::span<char* const> argv);

/// Returns the argument vector that runs `text` in a shell.
[[nodiscard]] std::vector<std::string> shell_argv(const std::string& text);

/// Splits a simple shell command (just a program and its arguments, optionally quoted) into words.
/// None: it might need a shell, because it uses other shell syntax or might start with a builtin.
[[nodiscard]] std::optional<std::vector<std::string>> simple_command(std::string_view text);

}  // namespace duckduckgoose::os
