#include "wire/runner_protocol.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/ensure.hpp"

namespace duckduckgoose::wire {
namespace {

/// Any input must either decode as a message that survives a round trip, or fail with a reason.
template <class Decode>
void check(std::string_view text, Decode decode) {
  const auto line = decode(text);
  if (!line) return ensure(!line.error().reason.empty());
  std::visit(
      [&](const auto& it) {
        if constexpr (requires { encode_line(it); }) {
          const auto again = decode(encode_line(it));
          ensure(again && *again == *line);
        }
      },
      *line);
}

}  // namespace
}  // namespace duckduckgoose::wire

/// Fuzzes the decoders for both directions of the socket between a runner and its node.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace duckduckgoose;
  const std::string_view text{reinterpret_cast<const char*>(data), size};
  wire::check(text, wire::decode_runner_message);
  wire::check(text, wire::decode_node_message);
  return 0;
}
