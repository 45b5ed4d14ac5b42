#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/types.hpp"
#include "trust/tls.hpp"

/// HTTP/1.1 requests and responses, independent of sockets.
namespace duckduckgoose::net {

/// The HTTP methods that this program distinguishes.
enum class Method : std::uint8_t { get, head, options, post, delete_, other };

/// The request target without its query: "/status".
[[nodiscard]] inline std::string_view path_of(std::string_view target) {
  return target.substr(0, target.find('?'));
}

/// Returns the value of the query parameter `key`. In "/status?confirm=quorum&x", `confirm` has the
/// value "quorum", and `x` has an empty value. None: the query has no such parameter.
[[nodiscard]] std::optional<std::string_view> query_value(std::string_view target,
                                                          std::string_view key);

/// Decodes percent-encoding: "n1%3A4001" becomes "n1:4001" (RFC 3986, section 2.1).
[[nodiscard]] std::string percent_decode(std::string_view encoded);

/// An HTTP request that is within the ServerLimits, and has passed the checks of browser_rules.hpp.
struct Request {
  Method method = Method::get;
  std::string target;          ///< The raw target, starting with '/': "/status?confirm=quorum".
  std::string body;            ///< At most ServerLimits::body_bytes_max bytes.
  std::string remote;          ///< The caller's IP address and port.
  bool from_loopback = false;  ///< The caller has a loopback address.
  bool on_loopback = false;    ///< The caller has connected to a loopback address.
  trust::Caller caller{};      ///< The identity that the caller's certificate proves.
  bool accepts_openmetrics = false;  ///< The caller accepts metrics in the OpenMetrics format.
  bool accepts_html = false;         ///< The caller is a browser that wants a page.

  [[nodiscard]] std::string_view path() const { return path_of(target); }
};

/// An HTTP response. The session adds Content-Length, Connection and Cache-Control: no-store, and
/// omits the body for a HEAD request.
struct Response {
  unsigned status = 200;
  std::string body{};
  /// The body's media type. It must be a literal, because it has to outlive the response.
  std::string_view content_type = "application/json";
  /// Additional headers, such as Allow, Retry-After or Location.
  std::vector<std::pair<std::string, std::string>> headers{};

  /// When the body becomes stale. For example, `mode:"goose"` is true only until the lease expires.
  /// The session checks the clock just before writing, and calls `refresh` if this time has passed.
  /// None: the body does not expire.
  std::optional<Instant> valid_until{};
  /// Builds a fresh response once `valid_until` has passed. The session calls it on the loop, at
  /// most a few times. If this function is empty, the session sends 503 instead.
  std::function<Response()> refresh{};
  /// True for a streamed response, in which more data follows `body`: see Responder::begin().
  bool is_streamed = false;
};

/// Builds an RFC 9457 error response: {"type","title","status","detail"}.
[[nodiscard]] Response problem_response(unsigned status, std::string_view type,
                                        std::string_view title, std::string_view detail);

class ResponseStream;

/// Lets a handler respond to one request, immediately or later, but only once and only on the
/// loop's thread. If the Responder is destroyed without a response, the client gets 503. A response
/// is dropped if the connection has closed or the request has timed out.
class Responder {
 public:
  class Sink;  ///< The session that receives the response: see net/sink.hpp.
  Responder(std::shared_ptr<Sink> sink, std::uint64_t request) noexcept
      : sink_{std::move(sink)}, request_{request} {}
  Responder(Responder&& other) noexcept = default;
  Responder& operator=(Responder&&) = delete;
  ~Responder();

  /// Sets the path under which Server::response_counts() counts the response. `path` must be a
  /// literal.
  void count_as(std::string_view path);

  /// Sends the response. A second call has no effect.
  void answer(Response answer);

  /// Starts a streamed response, which lasts until either side closes it. The result sends
  /// the rest of the body.
  [[nodiscard]] ResponseStream begin_stream(Response answer);

 private:
  std::shared_ptr<Sink> sink_;
  std::uint64_t request_;
};

/// Sends the rest of a streamed response, such as server-sent events. Use it only on the loop.
class ResponseStream {
 public:
  explicit ResponseStream(std::shared_ptr<Responder::Sink> sink) noexcept
      : sink_{std::move(sink)} {}
  ResponseStream(ResponseStream&&) noexcept = default;
  ResponseStream& operator=(ResponseStream&&) = delete;
  ~ResponseStream();  ///< Ends the response.

  enum class SendResult : std::uint8_t {
    sent,
    would_block,  ///< An earlier write is still pending, so nothing was sent.
    closed,       ///< The connection has closed.
  };
  /// Sends `text` to the client. With an empty `text`, the call only reports whether sending is
  /// possible.
  SendResult send(std::string_view text);

 private:
  std::shared_ptr<Responder::Sink> sink_;
};

using Handler = std::function<void(Request, Responder)>;

}  // namespace duckduckgoose::net
