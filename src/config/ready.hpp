#pragma once

#include <optional>
#include <string>

#include "config/command.hpp"
#include "config/parsed_workload.hpp"
#include "runner/settings.hpp"

namespace duckduckgoose::config {

/// Starts the process that runs the readiness check (--ready) for the service `name`. None: no
/// check is configured. Call this before prepare_workload().
[[nodiscard]] Expected<std::optional<runner::ReadySettings>> start_ready_check(
    const ParsedCommand& call, const std::string& name, const ParsedWorkload& work);

}  // namespace duckduckgoose::config
