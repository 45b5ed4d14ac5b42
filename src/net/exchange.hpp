#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/types.hpp"
#include "net/dialer.hpp"
#include "trust/tls.hpp"

namespace duckduckgoose::net {

/// One HTTP request.
struct ClientRequest {
  std::string_view address{};  ///< The server, as host:port.
  std::string_view method = "GET";
  std::string_view target = "/";
  /// The JSON body: a merge patch (RFC 7396) in a PATCH. Every POST has a body.
  std::string_view body{};
  /// The credentials for TLS. Null: the request uses no TLS.
  const trust::Credentials* credentials = nullptr;
  /// The bearer token for a server that is no node (RFC 6750). Empty: there is none.
  std::string_view token{};
  /// The timeout for connecting. None: only the `limit` of exchange() applies. A timeout shorter
  /// than `limit` tells two failures apart: a silent machine gives the DialError `no_answer`, and a
  /// process that accepts the connection and stays silent gives `timeout`.
  std::optional<Duration> connect_limit{};
  /// An optional callback for streaming. It gets each part of the body of a 200 response as the
  /// part arrives. If the callback is set, ClientResponse::body stays empty for such a response,
  /// and each part restarts the timeout of exchange().
  std::function<void(std::string_view part)> on_part{};
};

/// The answer to a ClientRequest.
struct ClientResponse {
  unsigned status = 0;
  std::string body;
};

/// Sends one HTTP request over a new connection and blocks until the whole answer is there, for
/// `limit` at most. `localhost` means ::1 and 127.0.0.1. An answer of more than
/// wire::answer_bytes_max is an error.
[[nodiscard]] std::expected<ClientResponse, DialError> exchange(const ClientRequest& call,
                                                                Duration limit);

}  // namespace duckduckgoose::net
