#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/ensure.hpp"
#include "wire/history.hpp"

/// Any input must either parse as a history that survives a round trip, or fail with a reason.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace duckduckgoose;
  const std::string_view text{reinterpret_cast<const char*>(data), size};
  if (const auto request = wire::parse_missed_turns_request(text))
    ensure(wire::parse_missed_turns_request(wire::to_json(*request)).has_value());
  const auto history = wire::parse_history(text);
  if (history) {
    const auto again = wire::parse_history(wire::to_json(*history));
    ensure(again && *again == *history);
  } else {
    ensure(!history.error().reason.empty());
  }
  return 0;
}
