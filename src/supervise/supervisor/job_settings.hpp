#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/types.hpp"
#include "os/job.hpp"
#include "raft/lease.hpp"
#include "raft/text.hpp"
#include "supervise/keeper_core/keeper_core.hpp"

namespace duckduckgoose::supervise {

/// The action after the command has ended by itself: --on-exit.
enum class OnExit : std::uint8_t { restart, handover, stop };

/// The programs that run while this machine has the lease, and their times (docs/services.md).
struct JobSettings {
  os::Job programs;
  OnExit on_exit = OnExit::restart;
  bool once = false;  ///< The process ends with the command, and with its exit code.
  /// The time from SIGTERM to SIGKILL when the lease is not renewed. None: see grace_for().
  std::optional<Duration> grace{};
  /// The time from SIGTERM to SIGKILL at a planned move, and the time limit of the on-duck hook.
  Duration stop_timeout = std::chrono::seconds{8};
  /// How long health checks may fail after the first start: see RestartPolicy.
  Duration start_timeout = std::chrono::seconds{10};
  Duration health_timeout = std::chrono::seconds{2};  ///< A check that takes longer is killed.
  /// The time between the starts of two checks. A check that takes longer delays the next one.
  Duration health_interval = std::chrono::seconds{2};
  static constexpr int health_retries_default = 3;
  /// The number of consecutive failed health checks after which another machine should try.
  int health_retries = health_retries_default;
  /// The time for which the next machine waits after the end of a lease whose holder has not
  /// confirmed its stop (docs/protocol.md, rule N10). The programs have so much longer to end.
  Duration takeover_delay{0};
  /// The risks in these settings, each as a sentence that says what to change. They are logged at
  /// the start, and are notes of `status --all`.
  std::vector<std::string> warnings{};
  /// The unit of systemd that the command starts and follows: "nginx.service". Empty: none.
  std::string unit{};

  [[nodiscard]] bool has_command() const { return !programs.command.empty(); }
  [[nodiscard]] bool has_last_hook() const { return !programs.on_duck.empty(); }
  /// The time from SIGTERM to SIGKILL: `grace` or its default, cut so that it fits into a lease
  /// with this promise (the failover time).
  [[nodiscard]] Duration grace_for(Duration promise) const {
    return std::min(grace.value_or(keeper::grace_default(promise)), keeper::grace_max(promise));
  }
  /// How long the programs can outlive the lease: the takeover delay, less the margin for clock
  /// drift.
  [[nodiscard]] Duration safe_takeover_delay() const {
    return std::max(Duration{0}, minus_clock_drift(takeover_delay));
  }
  /// The part of safe_takeover_delay() that is left for the on-duck hook.
  [[nodiscard]] Duration hook_reserve() const {
    return has_last_hook() ? std::min({takeover_delay / 4, stop_timeout, safe_takeover_delay()})
                           : Duration{0};
  }
  /// The limit of a planned stop (keeper::EndWork). The keeper kills the command hook_reserve()
  /// before it. So the command has `stop_timeout`, and no less time than when it is cut off.
  [[nodiscard]] Duration stop_time(Duration promise) const {
    if (takeover_delay == Duration{0}) return stop_timeout;
    return std::max(stop_timeout + hook_reserve(), grace_for(promise) + safe_takeover_delay());
  }
  /// The addresses of --vip: "10.0.0.5 and 10.0.0.6".
  [[nodiscard]] std::string addresses_text() const {
    std::vector<std::string> all(programs.addresses.size());
    std::ranges::transform(programs.addresses, all.begin(), &os::VirtualAddress::text);
    return joined(all);
  }
};

}  // namespace duckduckgoose::supervise
