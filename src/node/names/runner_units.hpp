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

/// Finds the services that should have a runner at this node, and have none. For that it polls the
/// wire::UnitRecord of each unit duckduckgoose@NAME on this machine.
class RunnerUnits {
 public:
  /// The callbacks of the owner.
  struct Listener {
    /// Returns true if a runner of this service is connected to the node. Its record is not read.
    std::function<bool(const std::string& name)> is_attached;
    std::function<void()> on_change;  ///< The result of missing() has changed.
  };
  RunnerUnits(const Context& context, Listener listener);
  RunnerUnits(const RunnerUnits&) = delete;
  RunnerUnits& operator=(const RunnerUnits&) = delete;

  /// A service whose runner is not there.
  struct Missing {
    names::ServiceState state{};      ///< `failed`, `stopped`, or `aside` for a new runner.
    std::string why{};                ///< The reason, as a clause.
    Instant since{};                  ///< When this node first saw the service in this state.
    std::optional<Duration> delay{};  ///< The takeover delay in the service file, if it tells.
    bool stop_failed = false;         ///< The last stop of the service has failed.
    bool operator==(const Missing&) const = default;
  };
  /// The services without a runner at the last poll, by their names.
  [[nodiscard]] const std::map<std::string, Missing>& missing() const { return missing_; }
  /// The services whose runners ran with another node, or with a store, at the last poll.
  [[nodiscard]] const std::vector<std::string>& foreign() const { return foreign_; }
  /// A warning if the unit of this service's runner is running, but not enabled. Otherwise empty.
  [[nodiscard]] std::string note_on(const std::string& name) const;
  /// Polls now, unless the last poll was less than `interval_min` ago.
  void refresh();
  /// To be called when a runner has gone, because its unit is about to note how.
  void poll_soon();

  /// The time between two polls while a runner is missing, and while none is.
  static constexpr Duration interval = std::chrono::seconds{1};
  static constexpr Duration idle_interval = std::chrono::seconds{5};
  static constexpr Duration interval_min = std::chrono::milliseconds{20};
  /// A runner that has started and has not reached this node for so long counts as failed.
  static constexpr Duration attach_time = std::chrono::seconds{3};

 private:
  void poll();

  const Context& context_;
  Listener listener_;
  std::map<std::string, Missing> missing_;
  std::vector<std::string> foreign_;
  /// Since when each runner that has started was not connected to this node.
  std::map<std::string, Instant> detached_since_;
  Instant polled_at_;
  net::Timer timer_;  ///< Calls poll().
};

}  // namespace duckduckgoose::node
