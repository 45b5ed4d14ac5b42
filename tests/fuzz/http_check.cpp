#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/ensure.hpp"
#include "net/probe_response.hpp"
#include "wire/check_url.hpp"

namespace {

using namespace duckduckgoose;

/// Checks that no URL can inject a line into the request, or reveal an IPv6 zone to the server.
void read_as_url(std::string_view text) {
  const auto url = wire::parse_check_url(text);
  if (!url) return ensure(!url.error().reason.empty());
  ensure(wire::parse_address(wire::to_text(url->address)) == url->address);
  ensure(url->target.starts_with('/') && !url->authority.contains('%'));
  ensure(std::ranges::all_of(url->authority + url->target, [](char c) { return c > ' '; }));
  ensure(!url->server_name.ends_with('.') && !url->server_name.contains(':'));
}

std::optional<unsigned> status_in_pieces(std::string_view bytes, std::size_t piece) {
  duckduckgoose::net::ProbeResponse response;
  for (std::size_t at = 0; at < bytes.size(); at += piece) {
    if (!response.feed(bytes.substr(at, piece))) return std::nullopt;
    ensure(response.status().has_value() || !response.is_done());
  }
  return response.status();
}

}  // namespace

/// Parses arbitrary bytes as the URL of a built-in HTTP check, and as the server's response. The
/// result must not depend on how the network fragments the response.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text{reinterpret_cast<const char*>(data), size};
  read_as_url(text);
  ensure(status_in_pieces(text, size % 61 + 1) == status_in_pieces(text, size));
  return 0;
}
