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

/// HTTP/1.1 requests and answers, without sockets.
namespace duckduckgoose::net {

/// The HTTP methods that this program distinguishes.
enum class Method : std::uint8_t { get, head, options, post, delete_, other };

/// The target of a request up to '?': "/status".
[[nodiscard]] inline std::string_view path_of(std::string_view target) {
  return target.substr(0, target.find('?'));
}

/// Returns the value of the query parameter `key`. In "/status?confirm=quorum&x", `confirm` has the
/// value "quorum", and `x` has an empty value. None: the query has no such parameter.
[[nodiscard]] std::optional<std::string_view> value_of(std::string_view target,
                                                       std::string_view key);

/// Decodes percent-encoding: "n1%3A4001" becomes "n1:4001" (RFC 3986, section 2.1).
[[nodiscard]] std::string decoded(std::string_view encoded);

/// An HTTP request that is within the ServerLimits, and has passed the checks of browser_rules.hpp.
struct Request {
  Method method = Method::get;
  std::string target;  ///< The target as it was sent: "/status?confirm=quorum". It begins with '/'.
  std::string body;    ///< The body, of at most ServerLimits::body_bytes_max bytes.
  std::string remote;  ///< Numeric address and port of the caller.
  bool from_loopback = false;      ///< The caller has a loopback address.
  trust::Caller caller{};          ///< The identity that the caller's certificate proves.
  bool takes_openmetrics = false;  ///< The caller accepts metrics in the OpenMetrics format.
  bool takes_html = false;         ///< The caller is a browser that wants a page.

  [[nodiscard]] std::string_view path() const { return path_of(target); }
};

/// One answer. The session adds Content-Length, Connection and Cache-Control: no-store, and leaves
/// out the body if the request was a HEAD.
struct Response {
  unsigned status = 200;
  std::string body{};
  /// The media type of the body. It must be a literal, because it has to outlive the answer.
  std::string_view content_type = "application/json";
  /// More headers, such as Allow, Retry-After or Location.
  std::vector<std::pair<std::string, std::string>> headers{};

  /// The time at which the body stops being true. For example, `mode:"goose"` is true only until
  /// the lease ends. The session checks the clock just before it writes, and calls `refresh` for a
  /// new response if this time has passed. None: the body does not expire.
  std::optional<Instant> valid_until{};
  /// A callback that makes a new response when `valid_until` has passed. The session calls it on
  /// the loop, at most a few times. If the callback is empty, the session sends 503 instead.
  std::function<Response()> refresh{};
  /// True for a streamed response, in which more data follows `body`: see Responder::begin().
  bool goes_on = false;
};

/// Makes an error response in the format of RFC 9457: {"type","title","status","detail"}.
[[nodiscard]] Response problem_answer(unsigned status, std::string_view type,
                                      std::string_view title, std::string_view detail);

class Feed;

/// The handle through which a handler answers one request. The handler may answer at once or later,
/// but only once, and only on the loop's thread. If the Responder is destroyed without an answer,
/// the client gets 503. An answer is dropped if the connection has ended or the request has timed
/// out.
class Responder {
 public:
  class Sink;  ///< The session that gets the answer: see net/sink.hpp.
  Responder(std::shared_ptr<Sink> sink, std::uint64_t request) noexcept
      : sink_{std::move(sink)}, request_{request} {}
  Responder(Responder&& other) noexcept = default;
  Responder& operator=(Responder&&) = delete;
  ~Responder();

  /// Sets the path under which Server::answers() counts the answer. `path` must be a literal.
  void count_as(std::string_view path);

  /// Sends the answer. A second call has no effect.
  void answer(Response answer);

  /// Begins a streamed response, which lasts until the server or the client ends it. The returned
  /// Feed sends the rest of the body.
  [[nodiscard]] Feed begin(Response answer);

 private:
  std::shared_ptr<Sink> sink_;
  std::uint64_t request_;
};

/// Sends the rest of a streamed answer, such as server-sent events. Use it only on the loop.
class Feed {
 public:
  explicit Feed(std::shared_ptr<Responder::Sink> sink) noexcept : sink_{std::move(sink)} {}
  Feed(Feed&&) noexcept = default;
  Feed& operator=(Feed&&) = delete;
  ~Feed();  ///< Ends the answer.

  enum class Sent : std::uint8_t {
    yes,
    not_now,  ///< Earlier text still waits in the socket. Nothing was sent.
    never,    ///< The connection has ended.
  };
  /// Sends `text` to the client. With an empty `text`, the call only reports whether sending is
  /// possible.
  Sent send(std::string_view text);

 private:
  std::shared_ptr<Responder::Sink> sink_;
};

using Handler = std::function<void(Request, Responder)>;

}  // namespace duckduckgoose::net
