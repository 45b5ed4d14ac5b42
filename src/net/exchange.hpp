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
  std::string_view address{};  ///< host:port
  std::string_view method = "GET";
  std::string_view target = "/";
  std::string_view body{};  ///< JSON: a merge patch (RFC 7396) in a PATCH. Every POST has one.
  const trust::Credentials* credentials = nullptr;  ///< None: without TLS.
  /// Proves who asks, to a server that is no node (RFC 6750). Empty: there is none.
  std::string_view token{};
  /// For the connection alone. With less than the limit of the exchange, a machine that does not
  /// answer is `no_answer`, and only a process that does not answer is `timeout`. None: that limit.
  std::optional<Duration> connect_limit{};
  /// Gets each part of the body of a 200 as soon as it is there. The ClientResponse does not have
  /// the body then, and the limit of the exchange begins anew with each part.
  std::function<void(std::string_view part)> on_part{};
};

/// Its answer.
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
