#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "base/types.hpp"

namespace duckduckgoose::os {

/// Shared memory through which a node and its keeper show each other that they are alive. Each
/// process writes its own fields, and reads the other's fields whenever it is awake anyway.
/// Messages are not used for this, because each message would wake the receiver.
struct Liveness {
  /// An Instant, in microseconds, that two processes can share.
  using Time = std::atomic<Duration::rep>;

  Time goose{};  ///< The time of the node's last sign of life as the goose. 0: the node is a duck.
  /// The end of the goose's lease. The node writes `lease_end` before it writes `goose`, so the
  /// keeper never pairs a new sign of life with an older lease.
  Time lease_end{};
  /// The keeper raises this counter to show that it lives.
  std::atomic<std::uint64_t> keeper_passes{};

  static void set(Time& time, Instant to) { time = to.time_since_epoch().count(); }
  [[nodiscard]] static Instant get(const Time& time) { return Instant{Duration{time}}; }
};

using SharedLiveness = std::shared_ptr<Liveness>;

}  // namespace duckduckgoose::os
