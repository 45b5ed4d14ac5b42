#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "net/http.hpp"
#include "net/link.hpp"
#include "net/loop.hpp"
#include "os/exit_code.hpp"
#include "trust/tls.hpp"
#include "wire/address.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::net {

/// The size limits and timeouts of the HTTP server. The server checks the timeouts periodically, so
/// each timeout may fire up to 25 % late.
struct ServerLimits {
  std::size_t header_bytes_max = 8U * 1024U;              ///< A longer header gets 431.
  std::size_t target_bytes_max = wire::target_bytes_max;  ///< A longer target gets 414.
  std::size_t body_bytes_max = 4U * 1024U;                ///< A longer body gets 413.
  /// The maximum number of HTTP connections. At the limit, a new client makes the server close the
  /// connection that has waited longest for its client. A connection waits for its client while it
  /// expects a request, the rest of a request or a TLS handshake, or while the client does not read
  /// the response. If no connection waits, the new client gets 503.
  std::size_t connections_max = 4096;
  /// The most TLS handshakes that may be under way. If there are more, the server ends the oldest,
  /// because each of them may need 180 kB of memory.
  std::size_t handshakes_max = 512;
  /// The timeout for the TLS handshake, including the time that the handshake waits in the queue of
  /// the FairScheduler.
  Duration handshake_time = std::chrono::seconds{10};
  /// The timeout from the first byte of a request to its last header. Then the client gets 408.
  Duration header_time = std::chrono::seconds{5};
  /// The timeout from the headers to the end of the body. Then the client gets 408.
  Duration body_time = std::chrono::seconds{10};
  /// The timeout for the handler to answer. Then the client gets 503.
  Duration answer_time = std::chrono::seconds{40};
  /// The timeout for the client to read the answer. Then the connection is cut.
  Duration write_time = std::chrono::seconds{10};
  /// The longest wait between two requests, or between two pieces of a streamed answer. Then the
  /// session is closed.
  Duration idle_time = std::chrono::seconds{60};
};

/// How many open files HTTP sessions leave free, for the record, the log and the links to peers.
inline constexpr std::size_t files_reserved = 256;

/// Returns how many file descriptors the HTTP sessions may use: the limit of open files minus
/// `files_reserved`. A node also derives its limit of links to peers from the result.
[[nodiscard]] std::size_t files_for_connections();

/// The number of file descriptors that always stay free, even if links to peers use up
/// `files_reserved`. They are needed because a node has to exit if it cannot open its record.
inline constexpr std::size_t files_spare = 32;

/// Where to listen, and the limits.
struct ServerOptions {
  /// The address or name to listen on. "localhost" means all loopback addresses that this machine
  /// has (::1, 127.0.0.1).
  std::string host = "localhost";
  std::uint16_t port = wire::port_default;  ///< The port for all addresses. 0: any free port.
  ServerLimits limits{};
  LinkLimits link_limits{};
};

/// Why the server cannot listen.
struct ListenError {
  enum class Kind : std::uint8_t { in_use, not_permitted, no_such_address, other };
  Kind kind = Kind::other;
  std::string text;  ///< One sentence that says what failed at which address, why, and what to do.

  /// The exit code of a process that cannot go on without the port. While a machine boots, the
  /// address may still be missing, so all other kinds ask for another try.
  [[nodiscard]] int exit_code() const {
    if (kind == Kind::in_use) return exit_code::in_use;
    return kind == Kind::not_permitted ? exit_code::configuration : exit_code::try_again;
  }
};

/// The one port of a node. It hands HTTP/1.1 requests to a handler, and makes links of WebSockets
/// at /peer. Both may come inside TLS if there are credentials.
///
/// The server itself answers requests that are malformed, too large or too slow, that break a
/// browser rule (browser_rules.hpp), or whose upgrade is wrong. All these answers are problem JSON.
class Server {
 public:
  /// Binds to all addresses of `options.host` and listens. No connection is accepted before
  /// serve(). Call this first at startup, so that a second process with the same port fails before
  /// it changes anything. The call fails if the port is in use on any of the addresses. An address
  /// that this machine does not have is skipped if another address works.
  [[nodiscard]] static std::expected<Server, ListenError> listen(Loop& loop, ServerOptions options);

  Server(Server&&) noexcept;
  Server& operator=(Server&&) noexcept;
  ~Server();  ///< Closes all HTTP sessions at once. Links to peers stay open.

  /// A callback that is asked before a WebSocket upgrade at /peer. It returns a response to refuse
  /// the upgrade, or none to accept it.
  using RefuseLink = std::function<std::optional<Response>(const Request&)>;

  /// Begins to accept. `on_link` gets each new link and has to start() it.
  void serve(Handler handler, std::function<void(Link)> on_link, RefuseLink refuse_link = {});

  /// Sets the TLS credentials for new connections. Open connections keep their old credentials.
  /// None: new connections use no TLS.
  void set_credentials(std::optional<trust::Credentials> credentials);

  /// Sets the host names, without port, under which a browser may reach this node. `localhost` and
  /// IP addresses are always allowed. The list protects against DNS rebinding (browser_rules.hpp).
  void set_hosts(std::vector<std::string> hosts);

  /// Sets the IP addresses whose clients have priority: the addresses of the voters, without port.
  /// Under load, these clients get their TLS handshakes first, and their connections are closed
  /// last.
  void set_first(const std::vector<std::string>& addresses);

  [[nodiscard]] std::uint16_t port() const;
  /// The numeric addresses on which the server listens: "[::1]:4001", "127.0.0.1:4001".
  [[nodiscard]] std::vector<std::string> addresses() const;
  /// The number of open HTTP sessions, without links.
  [[nodiscard]] std::size_t connections() const;

  /// How many answers there were for each path and status. Paths that no handler knows count as
  /// `other_path`, because clients could make up any number of them.
  using Answers = std::map<std::pair<std::string_view, unsigned>, std::uint64_t>;
  static constexpr std::string_view other_path = "other";
  [[nodiscard]] const Answers& answers() const;

  /// Accepts no more clients, ends idle sessions, and lets answers that are under way finish, for
  /// `limit` at most. Then calls `done` once.
  void shutdown(Duration limit, std::function<void()> done);

  struct Impl;

 private:
  explicit Server(std::shared_ptr<Impl> impl) noexcept;
  std::shared_ptr<Impl> impl_;
};

}  // namespace duckduckgoose::net
