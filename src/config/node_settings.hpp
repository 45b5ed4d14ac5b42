#pragma once

#include "config/command_error.hpp"
#include "config/values.hpp"
#include "node/context/settings.hpp"

namespace duckduckgoose::config {

/// Reads a node's settings from the options in node_options(), and records the source of each.
/// Fails with exit code 2 for an invalid value, and 78 if no data directory can be determined.
[[nodiscard]] Expected<node::Settings> node_settings(const Values& values);

/// Reads --log-level and --log-format, for a node or a runner.
[[nodiscard]] Expected<LogSettings> read_log_settings(const Values& values);
/// Reads --priority, for a node or a runner.
[[nodiscard]] Expected<int> read_priority(const Values& values);

}  // namespace duckduckgoose::config
