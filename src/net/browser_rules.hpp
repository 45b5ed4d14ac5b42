#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "net/http_parser.hpp"

namespace duckduckgoose::net {

/// The result of the checks against requests that a malicious page makes a browser send. Each value
/// but `allowed` is a reason to refuse the request, with the HTTP status given below.
enum class BrowserVerdict : std::uint8_t {
  allowed,
  host_unknown,  ///< 421: the Host header has a name that this node does not know (DNS rebinding).
  /// 403: a request to /peer has an Origin header, so it comes from a browser and not from a node.
  origin_at_peer,
  foreign_origin,  ///< 403: the Origin header says that the page of another site asks for a change.
  cross_site,      ///< 403: Sec-Fetch-Site says that the page of another site asks for a change.
  not_json,        ///< 415: the body is not JSON, so a form of another site could have sent it.
};

/// Checks a request against cross-site attacks. A page of another site may read, but may change
/// nothing. If that site's name resolves to this node (DNS rebinding), the page may not even read
/// over loopback. `on_loopback` is true if the client has connected to a loopback address.
/// `allowed_hosts` are more host names of this node, without port. They are not case-sensitive.
[[nodiscard]] BrowserVerdict judge(const RequestHead& head, bool on_loopback,
                                   const std::vector<std::string>& allowed_hosts);

}  // namespace duckduckgoose::net
