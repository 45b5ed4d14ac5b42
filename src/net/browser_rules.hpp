#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "net/http_parser.hpp"

namespace duckduckgoose::net {

/// Whether a request is allowed, or the status that refuses it, because a page may have tricked a
/// browser into sending it.
enum class BrowserVerdict : std::uint8_t {
  allowed,
  host_unknown,    ///< 421: a foreign name that leads to this node (DNS rebinding).
  origin_at_peer,  ///< 403: a browser wants to be a peer.
  foreign_origin,  ///< 403: the page of another site asks for a change.
  cross_site,      ///< 403: Sec-Fetch-Site says that the page of another site asks for a change.
  not_json,        ///< 415: the body is not JSON, so a form of another site could have sent it.
};

/// Judges a request. A page of another site may read, and may change nothing. If the name of that
/// site was rebound to this node, the page may not even read on loopback. `on_loopback`: the
/// connection came to a loopback address. `allowed_hosts`: more host names of this node, without
/// port, in any case.
[[nodiscard]] BrowserVerdict judge(const RequestHead& head, bool on_loopback,
                                   const std::vector<std::string>& allowed_hosts);

}  // namespace duckduckgoose::net
