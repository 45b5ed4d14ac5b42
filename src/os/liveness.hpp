#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "base/types.hpp"

namespace duckduckgoose::os {

/// Memory that a node and its keeper share. Each of them writes here that it lives, and reads what
/// the other has written, whenever it is awake anyway. A message would wake the other process each
/// time.
struct Liveness {
  /// An Instant, in microseconds, that two processes can share.
  using Time = std::atomic<Duration::rep>;

  Time goose{};  ///< When the node last showed, as the goose, that it lives. 0: the node is a duck.
  /// The end of the goose's lease, as a Beat would tell it to the keeper. The node writes it before
  /// `goose`.
  Time lease_end{};
  /// The keeper raises this counter to show that it lives.
  std::atomic<std::uint64_t> keeper_passes{};

  static void set(Time& time, Instant to) { time = to.time_since_epoch().count(); }
  [[nodiscard]] static Instant get(const Time& time) { return Instant{Duration{time}}; }
};

using SharedLiveness = std::shared_ptr<Liveness>;

}  // namespace duckduckgoose::os
