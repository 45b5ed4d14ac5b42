#pragma once

#include <chrono>
#include <cstdint>

#include <algorithm>
#include "base/prng.hpp"
#include "base/types.hpp"

namespace duckduckgoose::net {

/// The exponential backoff before a peer is dialled again: 50 ms, then twice as long each time, up
/// to 2 s. Jitter takes off up to half of each wait, so that many nodes do not dial at the same
/// moment. The class is deterministic: its random numbers come from a seed.
class DialBackoff {
 public:
  static constexpr Duration wait_min = std::chrono::milliseconds{50};
  static constexpr Duration wait_max = std::chrono::seconds{2};

  explicit DialBackoff(std::uint64_t seed) noexcept : prng_{seed} {}

  /// Returns the next backoff. Call it once for each failure.
  [[nodiscard]] Duration next() {
    const Duration longest = wait_;
    wait_ = std::min(2 * wait_, wait_max);
    return longest - prng_.up_to(longest / 2);
  }

  /// Resets the backoff after the peer has answered. The next backoff is at most `first`.
  void reset(Duration first = wait_min) noexcept { wait_ = first; }

 private:
  Duration wait_ = wait_min;
  Prng prng_;
};

}  // namespace duckduckgoose::net
