#pragma once

#include <chrono>
#include <cstdint>

#include "base/types.hpp"

/// A kill notice is a SIGTERM whose sigqueue(3) value says when SIGKILL will follow. That value has
/// 32 bits, so it holds the lowest bits of the time in milliseconds.
namespace duckduckgoose::os {

[[nodiscard]] constexpr int kill_notice_value(Instant kill_at) {
  return static_cast<int>(kill_at.time_since_epoch() / std::chrono::milliseconds{1});
}

/// Negative if the notice has been received too late.
[[nodiscard]] constexpr Duration time_until_kill(int value, Instant now) {
  const auto bits = [](int it) { return static_cast<std::uint32_t>(it); };
  return std::chrono::milliseconds{static_cast<int>(bits(value) - bits(kill_notice_value(now)))};
}

}  // namespace duckduckgoose::os
