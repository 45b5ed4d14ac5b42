#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "base/types.hpp"

namespace duckduckgoose::os {

/// Shared memory in which a node and its keeper show each other that they are alive. Each writes
/// its own fields and reads the other's whenever it happens to be awake. Sending messages instead
/// would wake the receiver each time.
struct Liveness {
  /// An Instant, in microseconds, that two processes can share.
  using AtomicInstant = std::atomic<Duration::rep>;

  /// The time of the node's last sign of life as the goose. 0: the node is a duck.
  AtomicInstant goose_alive_at{};
  /// When the goose's lease expires. The node writes this before `goose_alive_at`, so the keeper
  /// never pairs a new sign of life with an older lease.
  AtomicInstant lease_end{};
  AtomicInstant delay_end{};  ///< See keeper::Beat::delay_end. It is safe with any `lease_end`.
  /// The keeper increments this to show that it is alive.
  std::atomic<std::uint64_t> keeper_ticks{};

  static void set(AtomicInstant& time, Instant to) { time = to.time_since_epoch().count(); }
  [[nodiscard]] static Instant get(const AtomicInstant& time) { return Instant{Duration{time}}; }
};

using SharedLiveness = std::shared_ptr<Liveness>;

}  // namespace duckduckgoose::os
