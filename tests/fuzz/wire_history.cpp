#include <cstddef>
#include <cstdint>

#include "base/ensure.hpp"
#include "wire/history.hpp"

/// Any input must either parse as a history that survives a round trip, or fail with a reason.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace duckduckgoose;
  const auto history = wire::parse_history({reinterpret_cast<const char*>(data), size});
  if (history) {
    const auto again = wire::parse_history(wire::to_json(*history));
    ensure(again && *again == *history);
  } else {
    ensure(!history.error().reason.empty());
  }
  return 0;
}
