#pragma once

#include <string>

#include "cli/args/command.hpp"

namespace duckduckgoose::cli {

/// The text of `--help`. That of "be a node" also has the list of commands and the exit codes.
[[nodiscard]] std::string help_text(const Command& command);

}  // namespace duckduckgoose::cli
