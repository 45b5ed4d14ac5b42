#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace duckduckgoose::os {

/// True if a health or readiness check is a URL for the built-in probe, not a shell command.
[[nodiscard]] bool is_url_check(std::string_view check);

/// Returns the argument vector that runs a health or readiness check.
[[nodiscard]] std::vector<std::string> check_command(const std::string& check);

/// True if `check` starts with something like a database URL in place of a program. The shell's
/// error would quote its password, so the check's output must not be shown.
[[nodiscard]] bool echoes_password(std::string_view check);

}  // namespace duckduckgoose::os
