#pragma once

#include <chrono>
#include <expected>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "base/types.hpp"
#include "os/descriptor.hpp"

namespace duckduckgoose::os {

/// The on-change hook: a shell command that runs after each change of the goose, one run at a time.
struct ChangeHook {
  std::string command;
  std::string run_id;  ///< Marks all processes of the command: see Containment::choose().
  std::function<void(const std::string& message)> say;  ///< Gets a sentence about each failure.
  std::span<char* const> main_words{};                  ///< The arguments of main(), for show_as().
  Duration limit = std::chrono::seconds{30};            ///< A run that takes longer is killed.
};

/// Starts the process that runs the hook, and returns the socket on which tell_change() reports
/// changes. When all copies of the socket are closed, the process kills the hook if it still runs,
/// and ends.
///
/// Call this before any thread is started, and before the Containment for the goose's command is
/// chosen. That Containment then does not kill this process, so a hook that survives SIGKILL does
/// not delay a release.
[[nodiscard]] std::expected<Descriptor, std::string> start_change_hook(const ChangeHook& hook);

/// Runs the hook with these entries in its environment, "NAME=value" each. If several changes come
/// during one run, only the last one counts. Never blocks. False: the process of the hook has
/// ended.
[[nodiscard]] bool tell_change(int channel, const std::vector<std::string>& environment);

}  // namespace duckduckgoose::os
