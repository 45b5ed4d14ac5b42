#pragma once

#include "cli/args/cli_error.hpp"
#include "cli/args/values.hpp"
#include "node/context/settings.hpp"

namespace duckduckgoose::cli {

/// The settings of a node, from all options of node_options(), each with its source. Errors: 2 for
/// a value that breaks a rule; 78 if there is no place for the data.
[[nodiscard]] Expected<node::Settings> node_settings(const Values& values);

/// Reads --log-level and --log-format, for a node or a runner.
[[nodiscard]] Expected<LogSettings> log_settings_in(const Values& values);
/// Reads --priority, for a node or a runner.
[[nodiscard]] Expected<int> priority_in(const Values& values);

}  // namespace duckduckgoose::cli
