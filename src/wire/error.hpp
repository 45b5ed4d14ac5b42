#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <utility>

/// This folder turns values into the bytes that nodes exchange and the words that people read, and
/// back.
namespace duckduckgoose::wire {

/// Why bytes or words from outside were refused: one sentence that names the field, its value and
/// the broken rule.
struct WireError {
  std::string reason{};
  bool operator==(const WireError&) const = default;
};

/// The result of a function that refuses its input for this reason.
[[nodiscard]] inline std::unexpected<WireError> invalid(std::string reason) {
  return std::unexpected(WireError{std::move(reason)});
}

/// A refused value as an error shows it: in double quotes, cut short, without control characters.
[[nodiscard]] std::string quoted(std::string_view value);

}  // namespace duckduckgoose::wire
