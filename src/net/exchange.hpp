#pragma once

#include <expected>
#include <functional>
#include <memory>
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
  std::string_view body{};                             ///< Every POST has a body.
  std::string_view content_type = "application/json";  ///< The media type of `body`.
  /// The TLS credentials. Null: connect without TLS.
  const trust::Credentials* credentials = nullptr;
  /// The bearer token (RFC 6750) for a server that is not a node. Empty: no token is sent.
  std::string_view token{};
  /// The timeout for connecting. None: only the request's `limit` applies. A timeout shorter than
  /// `limit` distinguishes an unreachable machine (`connect_timeout`) from a process that accepts
  /// the connection but does not respond (`timeout`).
  std::optional<Duration> connect_timeout{};
  /// An optional callback that streams the body of a 200 response as it arrives. If it is set,
  /// ClientResponse::body stays empty for such a response, and each part resets the timeout.
  std::function<void(std::string_view part)> on_part{};
  /// Keeps the connection alive for this HttpClient's next request, if the server allows it.
  bool keep_alive = false;
};

/// The response to a ClientRequest.
struct ClientResponse {
  unsigned status = 0;
  std::string body{};
  std::string local_address{};  ///< The local IP address of the connection to the server.
};

/// Sends HTTP requests to one server, one at a time, using the event loop. `localhost` means ::1
/// and 127.0.0.1. A response larger than wire::response_bytes_max is an error.
class HttpClient {
 public:
  using Result = std::expected<ClientResponse, DialError>;
  using OnResult = std::function<void(Result)>;

  explicit HttpClient(Loop& loop) : loop_{loop} {}
  ~HttpClient();  ///< Cancels any request in flight without calling its callback.
  HttpClient(const HttpClient&) = delete;
  HttpClient& operator=(const HttpClient&) = delete;

  /// Sends a request with the timeout `limit`, cancelling any request in flight. `on_result` is
  /// called once, from the loop. A failed request closes its connection, so a late response is
  /// never mistaken for the response to the next request.
  void send(const ClientRequest& call, Duration limit, OnResult on_result);

  /// Closes the keep-alive connection, so that the next request opens a new one. Cancels any
  /// request in flight without calling its callback.
  void disconnect();

 private:
  class Exchange;
  Loop& loop_;
  std::shared_ptr<Exchange> last_;  ///< The latest request, which owns the connection.
};

/// Sends one request over a new connection, like HttpClient, and blocks until it completes.
[[nodiscard]] HttpClient::Result exchange(const ClientRequest& call, Duration limit);

}  // namespace duckduckgoose::net
