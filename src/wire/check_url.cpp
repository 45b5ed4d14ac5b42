#include "wire/check_url.hpp"

#include <algorithm>
#include <utility>

namespace duckduckgoose::wire {

std::expected<CheckUrl, WireError> parse_check_url(std::string_view text) {
  using enum CheckUrl::Scheme;
  const auto bad_url = [](const std::string& why) { return invalid("invalid URL: " + why); };
  const std::string_view scheme = text.substr(0, text.find("://"));
  if (scheme == text || (scheme != "http" && scheme != "https" && scheme != "tcp")) {
    return bad_url("expected http://, https:// or tcp://");
  }
  if (!std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; })) {
    return bad_url("expected a single URL, with spaces and non-ASCII characters percent-encoded");
  }
  CheckUrl url{.scheme = scheme == "tcp" ? tcp : scheme == "https" ? https : http};
  text.remove_prefix(scheme.size() + 3);
  text = text.substr(0, text.find('#'));
  url.authority = text.substr(0, text.find_first_of("/?"));
  url.target = text.substr(url.authority.size());
  if (!url.target.starts_with('/')) url.target.insert(0, "/");
  if (url.authority.contains('@')) {
    return bad_url(
        "credentials in the URL are not supported; to authenticate, use a command such as curl "
        "instead of a URL");
  }
  const bool has_port = url.authority.contains(':') && !url.authority.ends_with(']');
  if (url.scheme == tcp && (!has_port || url.target != "/")) {
    return bad_url("expected tcp://HOST:PORT, such as tcp://localhost:5432");
  }
  auto address = parse_address(url.authority + (has_port              ? ""
                                                : url.scheme == https ? ":443"
                                                                      : ":80"));
  if (!address) {
    return bad_url(
        "expected a host and a port from 1 to 65535, such as localhost:8080 or [::1]:8080");
  }
  url.address = *std::move(address);
  return url;
}

}  // namespace duckduckgoose::wire
