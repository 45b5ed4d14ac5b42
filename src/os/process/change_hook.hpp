#pragma once

#include <chrono>
#include <cstddef>
#include <expected>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "base/types.hpp"
#include "os/descriptor.hpp"
#include "os/diagnostics.hpp"

namespace duckduckgoose::os {

/// The on-change hook: a shell command that runs after each change, one run at a time.
struct ChangeHook {
  std::string command;
  /// Identifies all of the hook's processes: see Containment::choose().
  std::string run_id;
  /// Receives an error message whenever the hook fails.
  std::function<void(const std::string& message)> on_error;
  std::span<char* const> main_args{};  ///< The arguments of main(), for set_title().
  /// The time that a run and its background processes, such as a mail delivery, can take.
  Duration timeout = std::chrono::seconds{30};
  /// False: changes that arrive while the hook is running are coalesced into one run for the latest
  /// change. True: the hook runs for each change in order, with up to `changes_max` queued.
  bool queues_changes = false;

  static constexpr std::size_t changes_max = 64;
};

/// Starts the process that runs the hook, and returns the socket for notify_change(). Once all
/// copies of the socket are closed, the process kills any running hook and exits.
///
/// Call this before starting any thread, and before Containment::choose() for the goose's command,
/// so that the Containment ignores this process. Otherwise a hook that survives SIGKILL would delay
/// releasing the lease.
[[nodiscard]] std::expected<Descriptor, std::string> start_change_hook(const ChangeHook& hook);

/// Requests a run of the hook with these "NAME=value" entries in its environment. Never blocks.
/// False: the process from start_change_hook() has exited.
[[nodiscard]] bool notify_change(int channel, const std::vector<std::string>& environment);

/// Waits up to `timeout` for a hook with `queues_changes` to process all queued changes, then kills
/// it.
void finish_changes(int channel, Duration timeout);

}  // namespace duckduckgoose::os
