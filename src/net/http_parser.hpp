#pragma once

#include <cstddef>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "net/http.hpp"

/// Private to src/net: parses HTTP/1.1 messages. For any input, a parser gives a message, asks for
/// more bytes, or gives an error.
namespace duckduckgoose::net {

/// The parts of a request's header that this program reads.
struct RequestHead {
  Method method = Method::get;
  bool http_1_1 = true;
  bool keep_alive = true;
  bool upgrade = false;                 ///< The request has "Connection: upgrade".
  bool to_websocket = false;            ///< The request has "Upgrade: websocket".
  bool expect_continue = false;         ///< The request has "Expect: 100-continue".
  bool takes_openmetrics = false;       ///< The Accept header has "application/openmetrics-text".
  bool takes_html = false;              ///< The Accept header has "text/html".
  std::string target{};                 ///< The target as it was sent: "/status?hold=400".
  std::optional<std::string> host{};    ///< The Host header. Only HTTP/1.0 may leave it out.
  std::optional<std::string> origin{};  ///< The Origin header (RFC 6454).
  std::optional<std::string> sec_fetch_site{};  ///< The Sec-Fetch-Site header (W3C Fetch Metadata).
  std::optional<std::string> content_type{};
  std::optional<std::string> websocket_key{};
  std::optional<std::string> websocket_version{};
};

/// Why the received bytes are no valid request. The session sends this answer and then closes the
/// connection.
struct Rejection {
  unsigned status = 400;
  std::string_view type;  ///< The `type` of the problem JSON. It must be a literal.
  std::string_view title;
  std::string detail;
};

/// The limits of one request.
struct RequestBounds {
  std::size_t header_bytes_max;
  std::size_t target_bytes_max;
  std::size_t body_bytes_max;
};

/// Reads requests from a stream of bytes, one after the other.
class RequestParser {
 public:
  explicit RequestParser(const RequestBounds& bounds);
  ~RequestParser();

  /// Parses bytes from the front of `bytes`, and returns how many it has consumed. The parser
  /// consumes a header only when it is complete. So the caller must pass the unconsumed bytes
  /// again, together with the next bytes. Do not call this when done() is true.
  [[nodiscard]] std::expected<std::size_t, Rejection> put(std::string_view bytes);

  [[nodiscard]] bool header_done() const;
  [[nodiscard]] bool done() const;

  [[nodiscard]] RequestHead& head();
  [[nodiscard]] std::string& body();

  /// Gets ready for the next request.
  void reset();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

/// Reads one response from a stream of bytes.
class ResponseParser {
 public:
  explicit ResponseParser(std::size_t body_bytes_max);
  ~ResponseParser();

  /// Takes bytes like RequestParser::put(). The error is one sentence.
  [[nodiscard]] std::expected<std::size_t, std::string> put(std::string_view bytes);
  /// Tells the parser that the server has closed the connection. The result is an error if the
  /// response is incomplete.
  [[nodiscard]] std::expected<void, std::string> put_end();

  [[nodiscard]] bool done() const;
  [[nodiscard]] unsigned status() const;
  /// True if the server takes another request on this connection. Meaningful only when done().
  [[nodiscard]] bool keeps_connection() const;
  [[nodiscard]] std::string& body();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace duckduckgoose::net
