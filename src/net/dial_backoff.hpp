#pragma once

#include <chrono>
#include <cstdint>

#include <algorithm>
#include "base/prng.hpp"
#include "base/types.hpp"

namespace duckduckgoose::net {

/// Exponential backoff for redialling a peer: it starts at 50 ms and doubles up to 2 s. Jitter
/// shortens each delay by up to half, so that nodes do not all dial at the same moment. The jitter
/// is seeded, which keeps the class deterministic.
class DialBackoff {
 public:
  static constexpr Duration backoff_min = std::chrono::milliseconds{50};
  static constexpr Duration backoff_max = std::chrono::seconds{2};

  explicit DialBackoff(std::uint64_t seed) noexcept : prng_{seed} {}

  /// Returns the next backoff. Call it once for each failure.
  [[nodiscard]] Duration next() {
    const Duration longest = backoff_;
    backoff_ = std::min(2 * backoff_, backoff_max);
    return longest - prng_.up_to(longest / 2);
  }

  /// Resets the backoff once the peer has responded. The next delay is at most `first`.
  void reset(Duration first = backoff_min) noexcept { backoff_ = first; }

 private:
  Duration backoff_ = backoff_min;
  Prng prng_;
};

}  // namespace duckduckgoose::net
