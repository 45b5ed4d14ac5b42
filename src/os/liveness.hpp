#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "base/types.hpp"

namespace duckduckgoose::os {

/// Memory that a node and its keeper share. Each of them writes here that it lives, and looks at
/// the word of the other, in turns in which it is awake anyway. A message would wake a process each
/// time.
struct Liveness {
  using Time = std::atomic<Duration::rep>;  ///< An Instant.

  Time goose{};      ///< When the goose has said so last. 0: the node is a duck.
  Time lease_end{};  ///< As in the Beat that the goose would send. Written before `goose`.
  std::atomic<std::uint64_t> keeper_passes{};

  static void set(Time& time, Instant to) { time = to.time_since_epoch().count(); }
  [[nodiscard]] static Instant get(const Time& time) { return Instant{Duration{time}}; }
};

using SharedLiveness = std::shared_ptr<Liveness>;

}  // namespace duckduckgoose::os
