#pragma once

#include <string>
#include <vector>

#include "cli/args/cli_error.hpp"
#include "cli/args/command.hpp"
#include "cli/args/environment.hpp"

namespace duckduckgoose::cli {

/// Parses a command line, without the name of the program. Error: 2, with what is wrong, what the
/// user may have meant, and where to read more.
[[nodiscard]] Expected<ParsedCommand> parse(const std::vector<std::string>& words,
                                            const Environment& environment);

}  // namespace duckduckgoose::cli
