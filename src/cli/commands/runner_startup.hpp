#pragma once

#include <vector>

#include "cli/commands/service_config.hpp"
#include "runner/settings.hpp"

/// Starts a runner, either for a service (`run --name`) or for a job (`only --job`).
namespace duckduckgoose::cli {

/// Starts the helper processes, and creates what the runner needs.
[[nodiscard]] Expected<runner::Settings> prepare_runner(const ParsedCommand& call,
                                                        ServiceConfig& config,
                                                        const std::vector<systemd::Unit>& units);

/// Starts the keeper and the runner, and returns the exit code.
[[nodiscard]] int run_runner(runner::Settings& settings, const ParsedCommand& call,
                             ServiceConfig& config, const std::vector<systemd::Unit>& units);

}  // namespace duckduckgoose::cli
