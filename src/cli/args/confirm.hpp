#pragma once

#include <string>
#include <string_view>

#include "cli/args/cli_error.hpp"
#include "cli/args/values.hpp"

namespace duckduckgoose::cli {

/// Asks the user to type the cluster's name before an action that cannot be undone. --confirm gives
/// the name without the question. A script may also write it to standard input within 5 s. With
/// --quiet or --json there is no question. `not_done` begins the refusal: "not recovered". Error: 2
/// if the name is wrong.
[[nodiscard]] Expected<void> confirm(const Values& values, const std::string& cluster,
                                     std::string_view not_done);

}  // namespace duckduckgoose::cli
