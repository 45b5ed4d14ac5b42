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

/// The value of `key` in the query: "quorum" for `confirm` in "/status?confirm=quorum&x". Empty for
/// `x`, which has no value.
[[nodiscard]] std::optional<std::string_view> value_of(std::string_view target,
                                                       std::string_view key);

/// The text for which `encoded` stands: "n1:4001" for "n1%3A4001" (RFC 3986, section 2.1).
[[nodiscard]] std::string decoded(std::string_view encoded);

/// A request that keeps all limits and browser rules.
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

  /// The body is true only until this time: `mode:"goose"` until the end of the lease. The session
  /// looks at the clock just before it writes. If the time is over, it calls `refresh` for another
  /// answer.
  std::optional<Instant> valid_until{};
  /// Makes a new answer when `valid_until` has passed. It is called on the loop, at most a few
  /// times. If it is empty, the session sends 503 instead.
  std::function<Response()> refresh{};
  /// More follows after the body: see Responder::begin().
  bool goes_on = false;
};

/// An error as RFC 9457 has it: {"type","title","status","detail"}.
[[nodiscard]] Response problem_answer(unsigned status, std::string_view type,
                                      std::string_view title, std::string_view detail);

class Feed;

/// Answers one request, once, now or later, on the loop. If it is destroyed unused, the answer is
/// 503. An answer that comes after the end of the connection or of its time limit is dropped.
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

  /// Begins an answer that goes on until one side ends it.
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
  /// Sends `text`. An empty text only asks for the state.
  Sent send(std::string_view text);

 private:
  std::shared_ptr<Responder::Sink> sink_;
};

using Handler = std::function<void(Request, Responder)>;

}  // namespace duckduckgoose::net
