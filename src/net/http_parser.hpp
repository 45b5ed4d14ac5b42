#pragma once

#include <cstddef>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "net/http.hpp"

/// Private to src/net: HTTP/1.1 parsers. For any input, a parser produces a message, asks for more
/// bytes, or returns an error.
namespace duckduckgoose::net {

/// The parts of a request's header that this program reads.
struct RequestHead {
  Method method = Method::get;
  bool is_http_1_1 = true;
  bool keep_alive = true;
  bool wants_upgrade = false;           ///< The request has "Connection: upgrade".
  bool wants_websocket = false;         ///< The request has "Upgrade: websocket".
  bool expect_continue = false;         ///< The request has "Expect: 100-continue".
  bool accepts_openmetrics = false;     ///< The Accept header has "application/openmetrics-text".
  bool accepts_html = false;            ///< The Accept header has "text/html".
  std::string target{};                 ///< The raw target: "/status?hold=400".
  std::optional<std::string> host{};    ///< The Host header. Only HTTP/1.0 can omit it.
  std::optional<std::string> origin{};  ///< The Origin header (RFC 6454).
  std::optional<std::string> sec_fetch_site{};  ///< The Sec-Fetch-Site header (W3C Fetch Metadata).
  std::optional<std::string> content_type{};
  std::optional<std::string> websocket_key{};
  std::optional<std::string> websocket_version{};
};

/// Why a request is invalid. The session sends this response and then closes the connection.
struct Rejection {
  unsigned status = 400;
  std::string_view type;  ///< The `type` of the problem JSON. It must be a literal.
  std::string_view title;
  std::string detail;
};

/// The size limits for a request.
struct RequestLimits {
  std::size_t header_bytes_max;
  std::size_t target_bytes_max;
  std::size_t body_bytes_max;
};

/// Parses successive requests from a byte stream.
class RequestParser {
 public:
  explicit RequestParser(const RequestLimits& bounds);
  ~RequestParser();

  /// Parses from the start of `bytes`, and returns the number of bytes consumed. A header is
  /// consumed only once it is complete, so the caller must pass any unconsumed bytes again along
  /// with the new ones. Must not be called once done() is true.
  [[nodiscard]] std::expected<std::size_t, Rejection> feed(std::string_view bytes);

  [[nodiscard]] bool header_done() const;
  [[nodiscard]] bool done() const;

  [[nodiscard]] RequestHead& head();
  [[nodiscard]] std::string& body();

  /// Prepares for the next request.
  void reset();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

/// Parses one response from a byte stream.
class ResponseParser {
 public:
  explicit ResponseParser(std::size_t body_bytes_max);
  ~ResponseParser();

  /// Consumes bytes like RequestParser::feed(). On failure, returns a one-sentence message.
  [[nodiscard]] std::expected<std::size_t, std::string> feed(std::string_view bytes);
  /// Tells the parser that the server has closed the connection. The result is an error if the
  /// response is incomplete.
  [[nodiscard]] std::expected<void, std::string> feed_eof();

  [[nodiscard]] bool done() const;
  [[nodiscard]] unsigned status() const;
  /// True if the server keeps the connection alive. Meaningful only once done() is true.
  [[nodiscard]] bool keep_alive() const;
  [[nodiscard]] std::string& body();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace duckduckgoose::net
