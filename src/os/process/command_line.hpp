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
/// `words` is the argv of main(). The function overwrites only the memory of argv. So if `name` is
/// longer than argv[0], the end of the arguments is cut off. Source: proc(5), cmdline; prctl(2).
void show_as(std::string_view name, std::span<char* const> words);

/// Splits a simple shell command into words. A simple command has only a program and its arguments,
/// perhaps in quotes. None: the text may need a shell, because it has other shell syntax, or its
/// first word may be a shell builtin.
[[nodiscard]] std::optional<std::vector<std::string>> simple_command(std::string_view text);

}  // namespace duckduckgoose::os
