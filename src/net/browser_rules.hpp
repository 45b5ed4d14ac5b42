#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "net/http_parser.hpp"

namespace duckduckgoose::net {

/// The result of checking a request for cross-site attacks. Every value except `allowed` rejects
/// the request with the HTTP status given below.
enum class BrowserVerdict : std::uint8_t {
  allowed,
  host_unknown,  ///< 421: the Host header contains an unknown name (DNS rebinding).
  /// 403: a request to /peer has an Origin header, so it comes from a browser and not from a node.
  peer_has_origin,
  foreign_origin,  ///< 403: Origin shows that another site is requesting a change.
  cross_site,      ///< 403: Sec-Fetch-Site shows that another site is requesting a change.
  not_json,        ///< 415: the body is not JSON, so a cross-site form could have sent it.
};

/// Checks a request for cross-site attacks. Pages from other sites are allowed to read, but not to
/// make changes. If the site's name resolves to this node (DNS rebinding), even reads over loopback
/// are rejected. `on_loopback` is true if the client connected to a loopback address.
/// `allowed_hosts` lists this node's other host names, without ports. Matching is case-insensitive.
[[nodiscard]] BrowserVerdict check_cross_site(const RequestHead& head, bool on_loopback,
                                              const std::vector<std::string>& allowed_hosts);

}  // namespace duckduckgoose::net
