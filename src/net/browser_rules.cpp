#include "net/browser_rules.hpp"

#include <algorithm>

#include "net/address.hpp"
#include "wire/input.hpp"

namespace duckduckgoose::net {
namespace {

/// Extracts the host from "localhost:4001" or "[::1]:4001". The port is optional (RFC 9110 7.2).
std::string_view host_of(std::string_view authority) {
  if (authority.starts_with('[')) {
    const auto bracket = authority.find(']');
    return bracket == std::string_view::npos ? authority : authority.substr(1, bracket - 1);
  }
  return authority.substr(0, authority.find(':'));
}

/// An IP address in the Host header is safe, because a page cannot rebind it to this node. The
/// exceptions are 0.0.0.0 and ::ffff:127.0.0.1: any page can reach this node through them, and
/// browsers do not mark such requests as cross-site.
bool is_address(std::string_view host) {
  return is_ip_literal(host) && !is_wildcard(host) && !host.starts_with("::ffff:");
}

bool is_ours(std::string_view host, const std::vector<std::string>& allowed_hosts) {
  return wire::iequals(host, "localhost") || is_address(host) ||
         std::ranges::any_of(allowed_hosts, [host](const std::string& allowed) {
           return wire::iequals(host, allowed);
         });
}

/// True for a request with side effects. That includes some GETs, which any page can send:
/// /joincluster changes the cluster, `hold` delays a handover by the goose, and `confirm` costs a
/// round of messages to all voters.
bool acts(const RequestHead& head) {
  const bool reads =
      head.method == Method::get || head.method == Method::head || head.method == Method::options;
  return !reads || head.target.starts_with("/joincluster/") || query_value(head.target, "hold") ||
         query_value(head.target, "confirm");
}

/// Browsers send Origin with every method except GET and HEAD (Fetch standard, "append a request
/// `Origin` header"), so a POST without that header cannot come from a web page.
bool may_be_of_a_page(const RequestHead& head) {
  return head.origin || head.method == Method::get || head.method == Method::head;
}

/// True if the origin differs from the host and port of the request. The origin "null" is foreign,
/// and so is the same host with a different port.
bool is_foreign(std::string_view origin, std::optional<std::string_view> host) {
  const auto scheme_end = origin.find("://");
  if (scheme_end == std::string_view::npos || !host) return true;
  return !wire::iequals(origin.substr(scheme_end + 3), *host);
}

bool is_json(std::optional<std::string_view> content_type) {
  if (!content_type) return false;
  std::string_view type = content_type->substr(0, content_type->find(';'));
  while (type.ends_with(' ') || type.ends_with('\t')) type.remove_suffix(1);
  return wire::iequals(type, "application/json");
}

}  // namespace

BrowserVerdict check_cross_site(const RequestHead& head, bool on_loopback,
                                const std::vector<std::string>& allowed_hosts) {
  // DNS rebinding: evil.example points its own name at this node. Its page and the node then share
  // an origin, but the Host header still says evil.example. On addresses other than loopback, only
  // requests with side effects are checked, because remote clients might use names that this node
  // does not know.
  const bool must_be_ours = on_loopback || (acts(head) && may_be_of_a_page(head));
  if (must_be_ours && head.host && !is_ours(host_of(*head.host), allowed_hosts)) {
    return BrowserVerdict::host_unknown;
  }
  if (path_of(head.target) == "/peer" && head.origin) return BrowserVerdict::peer_has_origin;
  if (acts(head)) {
    if (head.origin && is_foreign(*head.origin, head.host)) return BrowserVerdict::foreign_origin;
    // "none" means that the user initiated the request, from the address bar or a bookmark.
    if (head.sec_fetch_site && *head.sec_fetch_site != "same-origin" &&
        *head.sec_fetch_site != "none") {
      return BrowserVerdict::cross_site;
    }
  }
  if (head.method == Method::post && !is_json(head.content_type)) return BrowserVerdict::not_json;
  return BrowserVerdict::allowed;
}

}  // namespace duckduckgoose::net
