#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace duckduckgoose::os {

/// Changes the name under which ps(1) and top(1) show this process, and keeps its arguments. The
/// command line then begins with `name`, and the short name is the first 15 bytes of it.
///
/// `words` are those of main(). Only their memory is written to. So if `name` is longer than the
/// first word, the end of the last words is lost. Source: proc(5), cmdline; prctl(2).
void show_as(std::string_view name, std::span<char* const> words);

/// Splits a shell command that only names a program and its arguments, perhaps in quotes, into its
/// words. None: a shell may do more with the text than start that program, or the first word may be
/// built into the shell.
[[nodiscard]] std::optional<std::vector<std::string>> simple_command(std::string_view text);

}  // namespace duckduckgoose::os
