#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/context/context.hpp"
#include "wire/runner_status.hpp"

namespace duckduckgoose::node {

/// Finds the services that should have a runner on this node but do not, by polling the
/// wire::UnitRecord of each local duckduckgoose@NAME unit.
class RunnerUnits {
 public:
  struct Listener {
    /// True if the service's runner is connected to the node, in which case its record is not read.
    std::function<bool(const std::string& name)> is_attached;
    std::function<void()> on_change;  ///< The result of missing() has changed.
  };
  RunnerUnits(const Context& context, Listener listener);
  RunnerUnits(const RunnerUnits&) = delete;
  RunnerUnits& operator=(const RunnerUnits&) = delete;

  struct MissingRunner {
    names::ServiceState state{};      ///< `failed`, `stopped`, or `aside` for a new runner.
    std::string why{};                ///< The reason, as a clause.
    Instant since{};                  ///< When this node first saw the service in this state.
    std::optional<Duration> delay{};  ///< The takeover delay from the service file, if known.
    bool stop_failed = false;         ///< The service's last stop failed.
    bool operator==(const MissingRunner&) const = default;
  };
  /// The services that had no runner at the last poll, by name.
  [[nodiscard]] const std::map<std::string, MissingRunner>& missing() const { return missing_; }
  /// The services whose runners were using another node or an external store at the last poll.
  [[nodiscard]] const std::vector<std::string>& foreign() const { return foreign_; }
  /// A warning if the runner's unit is running but not enabled. Otherwise empty.
  [[nodiscard]] std::string warning_for(const std::string& name) const;
  /// A warning if neither its own unit nor a runner starts the packaged node at boot. Otherwise
  /// empty.
  [[nodiscard]] std::string warning_for_node() const;
  /// Polls now, unless the last poll was less than `interval_min` ago.
  void refresh();
  /// Call this when a runner disconnects, because its unit is about to record how it exited.
  void poll_soon();

  /// The polling intervals with and without a missing runner.
  static constexpr Duration interval = std::chrono::seconds{1};
  static constexpr Duration idle_interval = std::chrono::seconds{5};
  static constexpr Duration interval_min = std::chrono::milliseconds{20};
  /// A runner that has not connected this long after starting is considered failed.
  static constexpr Duration attach_timeout = std::chrono::seconds{3};

 private:
  void poll();

  const Context& context_;
  Listener listener_;
  std::map<std::string, MissingRunner> missing_;
  std::vector<std::string> foreign_;
  /// When each started runner was first seen to be disconnected from this node.
  std::map<std::string, Instant> detached_since_;
  Instant polled_at_;
  net::Timer timer_;  ///< Calls poll().
};

}  // namespace duckduckgoose::node
