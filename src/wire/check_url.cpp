#include "wire/check_url.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

namespace duckduckgoose::wire {
namespace {

constexpr std::string_view probe_status_key = "http_status=";

/// The zone of an IPv6 address follows "%25" in a URL (RFC 6874), but people also paste it with a
/// plain "%" (RFC 9844). The zone is meaningless to the server, so it must be left out of the
/// request.
void separate_zone(CheckUrl& url) {
  std::string& host = url.address.host;
  const std::size_t mark = host.find('%');
  if (mark == std::string::npos) return;
  url.authority.erase(url.authority.find('%'), host.size() - mark);
  if (host.size() > mark + 3 && host.compare(mark, 3, "%25") == 0) host.erase(mark + 1, 2);
}

/// SNI allows neither an IP address nor a trailing dot (RFC 6066, section 3). No top-level domain
/// is numeric, so "127.1" is an address too.
std::string server_name_of(std::string_view host) {
  host = host.substr(0, host.find_last_not_of('.') + 1);  // npos + 1 is 0
  const std::string_view last_label = host.substr(host.rfind('.') + 1);
  const bool is_numeric = last_label.find_first_not_of("0123456789") == std::string_view::npos;
  return is_numeric || host.contains(':') ? std::string{} : std::string{host};
}

}  // namespace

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
  separate_zone(url);
  url.server_name = server_name_of(url.address.host);
  return url;
}

int exit_code_for_status(unsigned status) {
  return status >= 200 && status < 400 ? 0 : std::to_underlying(ProbeFailure::bad_status);
}

std::string probe_status_line(unsigned status) {
  return std::string{probe_status_key} + std::to_string(status);
}

std::optional<unsigned> find_probe_status(std::string_view output) {
  const std::size_t at = output.find(probe_status_key);
  if (at == std::string_view::npos) return std::nullopt;
  output.remove_prefix(at + probe_status_key.size());
  unsigned status = 0;
  const auto read = std::from_chars(output.data(), output.data() + output.size(), status);
  return read.ec == std::errc{} ? std::optional{status} : std::nullopt;
}

}  // namespace duckduckgoose::wire
