#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/types.hpp"
#include "os/job.hpp"

namespace duckduckgoose::supervise {

/// What the node does when the goose's command ends by itself.
enum class OnExit : std::uint8_t { restart, handover, stop };

/// The programs that the keeper runs while the node is the goose (docs/services.md).
struct JobSettings {
  os::Job job;
  OnExit on_exit = OnExit::restart;
  bool once = false;                ///< The node ends with the command, and with its exit code.
  std::optional<Duration> grace{};  ///< From SIGTERM to SIGKILL; none: a quarter of the promise.
  Duration stop_timeout = std::chrono::seconds{8};  ///< Like `grace` while the lease is renewed.
  /// How long health checks may fail after the first start: see RestartPolicy.
  Duration start_timeout = std::chrono::seconds{10};
  Duration health_timeout = std::chrono::seconds{2};  ///< A check that takes longer is killed.
  /// The risks in these settings, each as a sentence that says what to change. They are logged at
  /// the start, and are notes of `status --all`.
  std::vector<std::string> warnings{};

  [[nodiscard]] bool has_command() const { return !job.command.empty(); }
};

}  // namespace duckduckgoose::supervise
