#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cli/args/command.hpp"

namespace duckduckgoose::cli {

/// All commands of the program. The first one is "be a node".
[[nodiscard]] std::span<const Command> all_commands();

[[nodiscard]] const Command* find_command(std::string_view name);

/// Advice for somebody who has typed `words`, whose first one is no command of this program. Empty:
/// no command is like that, or it would take something away for good.
[[nodiscard]] std::string advice_for(const std::vector<std::string>& words);

/// With --help.
[[nodiscard]] std::vector<Opt> options_of(const Command& command);

/// How a user types the command: "duckduckgoose remove".
[[nodiscard]] std::string words_of(const Command& command);

}  // namespace duckduckgoose::cli
