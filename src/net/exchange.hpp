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
  std::string_view body{};                             ///< The body. Every POST has one.
  std::string_view content_type = "application/json";  ///< The media type of `body`.
  /// The credentials for TLS. Null: the request uses no TLS.
  const trust::Credentials* credentials = nullptr;
  /// The bearer token for a server that is no node (RFC 6750). Empty: there is none.
  std::string_view token{};
  /// The timeout for connecting. None: only the `limit` of the request applies. A timeout shorter
  /// than `limit` tells two failures apart: a silent machine gives the DialError `no_answer`, and a
  /// process that accepts the connection and stays silent gives `timeout`.
  std::optional<Duration> connect_limit{};
  /// An optional callback for streaming. It gets each part of the body of a 200 response as the
  /// part arrives. If the callback is set, ClientResponse::body stays empty for such a response,
  /// and each part restarts the timeout of the request.
  std::function<void(std::string_view part)> on_part{};
  /// True: the next request of the same HttpClient uses this connection again, if the server
  /// agrees.
  bool keeps_connection = false;
};

/// The answer to a ClientRequest.
struct ClientResponse {
  unsigned status = 0;
  std::string body{};
  std::string
      own_address{};  ///< The numeric address from which this machine has reached the server.
};

/// Sends HTTP requests to one server on a loop, one at a time. `localhost` means ::1 and 127.0.0.1.
/// An answer of more than wire::answer_bytes_max is an error.
class HttpClient {
 public:
  using Result = std::expected<ClientResponse, DialError>;
  using OnResult = std::function<void(Result)>;

  explicit HttpClient(Loop& loop) : loop_{loop} {}
  ~HttpClient();  ///< Cancels the request that is under way. Its callback is not called.
  HttpClient(const HttpClient&) = delete;
  HttpClient& operator=(const HttpClient&) = delete;

  /// Sends a request, and cancels one that is still under way. `limit` is the timeout. `on_result`
  /// is called once, from the loop. A request that fails closes its connection, so a late answer is
  /// never taken for the answer to the next request.
  void send(const ClientRequest& call, Duration limit, OnResult on_result);

  /// Closes the kept connection, so that the next request opens a new one. Cancels a request that
  /// is in flight, without calling its callback.
  void disconnect();

 private:
  class Exchange;
  Loop& loop_;
  std::shared_ptr<Exchange> last_;  ///< The present or last request, which has the connection.
};

/// Sends one request as HttpClient does, over a new connection, and blocks until it has ended.
[[nodiscard]] HttpClient::Result exchange(const ClientRequest& call, Duration limit);

}  // namespace duckduckgoose::net
