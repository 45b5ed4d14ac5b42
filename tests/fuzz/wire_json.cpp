#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/ensure.hpp"
#include "wire/request.hpp"
#include "wire/status.hpp"

namespace {

/// Any input must either parse as a value that survives a round trip, or fail with a reason.
void check(auto parse, std::string_view text) {
  const auto value = parse(text);
  if (value) {
    const auto again = parse(to_json(*value));
    duckduckgoose::ensure(again && *again == *value);
  } else {
    duckduckgoose::ensure(!value.error().reason.empty());
  }
}

}  // namespace

/// Fuzzes the parsers for the bodies of HTTP requests and responses.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace duckduckgoose;
  const std::string_view text{reinterpret_cast<const char*>(data), size};
  check(wire::parse_request<wire::InviteRequest>, text);
  check(wire::parse_request<wire::HandoverRequest>, text);
  check(wire::parse_request<wire::HoldRequest>, text);
  check(wire::parse_request<wire::DeathRequest>, text);
  check(wire::parse_members, text);
  check(wire::parse_change_response, text);
  check(wire::parse_problem, text);
  return 0;
}
