#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <utility>

/// This directory converts values to and from wire formats and human-readable text.
namespace duckduckgoose::wire {

/// Why external input was rejected: one sentence that names the field, its value and the rule that
/// it violates.
struct WireError {
  std::string reason{};
  bool operator==(const WireError&) const = default;
};

/// The error result for rejecting input with this reason.
[[nodiscard]] inline std::unexpected<WireError> invalid(std::string reason) {
  return std::unexpected(WireError{std::move(reason)});
}

/// Formats a rejected value for an error message: quoted, truncated, without control characters.
/// A URL that has a user or parameters might contain a password, so only its scheme is shown.
[[nodiscard]] std::string quoted(std::string_view value);

}  // namespace duckduckgoose::wire
