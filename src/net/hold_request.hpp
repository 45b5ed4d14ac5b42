#pragma once

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>

#include "base/types.hpp"
#include "net/http.hpp"
#include "net/loop.hpp"

/// What a node and a runner have in common when a client asks for a hold: a period in which there
/// can be no other goose (docs/api.md).
namespace duckduckgoose::net {

/// Parses the query parameter `key` of a request for a hold, in milliseconds. None: it is absent,
/// or the method is HEAD or OPTIONS. Those methods must have no side effects, and are allowed
/// without the secret. The error is a sentence for the client.
[[nodiscard]] inline std::expected<std::optional<std::uint64_t>, std::string> hold_in(
    const Request& request, std::string_view key = "hold") {
  const auto hold = query_value(request.target, key);
  if (!hold || request.method != Method::get) return std::nullopt;
  std::uint64_t wanted_ms = 0;
  const auto [end, error] = std::from_chars(hold->begin(), hold->end(), wanted_ms);
  if (error == std::errc{} && end == hold->end()) return wanted_ms;
  return std::unexpected{"Invalid " + std::string{key} + " \"" + std::string{*hold} +
                         "\": expected a whole number of milliseconds."};
}

/// Calls `hold`, which returns the end of the hold that it has granted, if any. Returns how many
/// milliseconds the client can rely on it. The client measures that time on its own clock, starting
/// before it sent the request. The client's clock might run slower than this machine's, so the
/// reported time is shorter than the actual hold (docs/internals/safety.md).
[[nodiscard]] inline std::uint64_t grant_hold(
    std::uint64_t wanted_ms, const std::function<std::optional<Instant>(Duration)>& hold) {
  using namespace std::chrono_literals;
  const Duration wanted = 1ms * std::min<std::uint64_t>(wanted_ms, promise_max / 1ms);
  if (wanted == Duration{0}) return 0;
  const Instant asked = Loop::now();
  const Duration given = hold(wanted * 101 / 99 + 1ms).value_or(asked) - asked;
  return static_cast<std::uint64_t>(std::clamp(given * 99 / 101, Duration{0}, wanted) / 1ms);
}

}  // namespace duckduckgoose::net
