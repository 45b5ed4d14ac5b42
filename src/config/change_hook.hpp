#pragma once

#include <optional>

#include "config/command.hpp"
#include "log/settings.hpp"

namespace duckduckgoose::config {

/// Starts the process that runs the on-change hook and returns a socket connected to it. None: no
/// hook is configured. For `queues_changes`, see os::ChangeHook.
[[nodiscard]] Expected<std::optional<int>> start_change_hook(const ParsedCommand& call,
                                                             const Values& values,
                                                             const LogSettings& log,
                                                             bool queues_changes);

}  // namespace duckduckgoose::config
