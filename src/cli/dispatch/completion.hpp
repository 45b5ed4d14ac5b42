#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace duckduckgoose::cli {

/// The completion script for a shell ("bash", "zsh" or "fish"), made from the table of commands.
/// None: there is no script for this shell.
[[nodiscard]] std::optional<std::string> completion_script(std::string_view shell);

}  // namespace duckduckgoose::cli
