#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "net/link.hpp"
#include "net/loop.hpp"
#include "trust/tls.hpp"

namespace duckduckgoose::net {

/// The credentials and timeouts for dialling a peer, and the limits of the new link.
struct DialOptions {
  /// The TLS credentials. None: connect without TLS.
  std::optional<trust::Credentials> credentials{};
  /// If true, the dial is retried without TLS when the peer refuses TLS. Set by --insecure.
  bool allow_plaintext = false;
  Duration lookup_timeout = std::chrono::seconds{2};  ///< The timeout for resolving a host name.
  /// The total timeout for connecting, across all addresses.
  Duration connect_timeout = std::chrono::seconds{3};
  /// How often to start another connection attempt while earlier ones are still pending. This is
  /// faster than TCP, which waits a second to retransmit a lost SYN and then backs off. 0: each
  /// address is tried once.
  Duration retry_interval{0};
  LinkLimits link;
};

/// Why a DialAttempt or an exchange() failed.
struct DialError {
  enum class Kind : std::uint8_t {
    bad_address,       ///< The address is not host:port.
    not_resolved,      ///< The host name does not exist.
    lookup_timed_out,  ///< No name server responded in time.
    refused,           ///< The machine is up, but nothing is listening on that port.
    unreachable,       ///< There is no route to the host.
    connect_timeout,   ///< The connection attempt timed out.
    /// The server is not a node, or it rejected TLS or the WebSocket upgrade.
    not_a_peer,
    // Only from exchange():
    timeout,  ///< The server accepted the connection but sent no complete response in time.
    cut_off,  ///< The connection closed prematurely; the server might have died.
  };
  Kind kind = Kind::connect_timeout;
  std::string address{};  ///< The address that was dialled. Empty if it is not host:port.
  /// The error message without the leading address: "refused the connection".
  std::string reason{};
  /// TLS failed because the two machines have different secrets. Implies `not_a_peer`.
  bool has_other_secret = false;
  /// Only from exchange(): how long the TCP handshake took, which depends on the network but not on
  /// the server's process. 0: there was none.
  Duration tcp_time{0};

  [[nodiscard]] std::string text() const {
    return address.empty() ? reason : address + " " + reason;
  }
};

/// One attempt to open a link to a peer. The destructor cancels the attempt, and `done` is not
/// called after that.
class DialAttempt {
 public:
  struct Impl;
  using OnDone = std::function<void(std::expected<Link, DialError>)>;

  /// Dials "host:port" and upgrades the connection at /peer. For `localhost`, uses whichever of ::1
  /// and 127.0.0.1 connects first. Calls `done` once, from the loop, and never from inside this
  /// call. An unresponsive name server delays neither other dials nor process exit.
  DialAttempt(Loop& loop, std::string_view address, DialOptions options, OnDone done);
  DialAttempt() noexcept;
  DialAttempt(DialAttempt&&) noexcept;
  DialAttempt& operator=(DialAttempt&&) noexcept;
  ~DialAttempt();

 private:
  std::shared_ptr<Impl> impl_;
};

}  // namespace duckduckgoose::net
