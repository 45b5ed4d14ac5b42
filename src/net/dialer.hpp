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

/// How to reach a peer, how long one attempt may take, and the limits of the new link.
struct DialOptions {
  /// The credentials for TLS. None: the dial uses no TLS.
  std::optional<trust::Credentials> credentials{};
  /// If true, the dial is retried without TLS when the peer refuses TLS. Only tests set this.
  bool or_plain = false;
  Duration lookup_time = std::chrono::seconds{2};  ///< The timeout for resolving a host name.
  /// The timeout for connecting, for all addresses together.
  Duration connect_time = std::chrono::seconds{3};
  /// The interval at which another connection attempt starts while earlier attempts are still
  /// pending. This is faster than TCP, which repeats a lost SYN only after a second, and then with
  /// a growing backoff. 0: each address is tried once.
  Duration repeat_after{0};
  LinkLimits link;
};

/// Why a Dial has given no link, or why exchange() has got no response.
struct DialError {
  enum class Kind : std::uint8_t {
    bad_address,      ///< The address is not host:port.
    not_resolved,     ///< The host name does not exist.
    name_unanswered,  ///< No name server answered in time.
    refused,          ///< The machine answers, but no process listens on that port.
    unreachable,      ///< No route leads to the host.
    no_answer,        ///< The attempt to connect has timed out.
    /// The program at that port is no node, or has refused TLS or the WebSocket upgrade.
    not_a_peer,
    // Only of exchange():
    timeout,  ///< The process took the connection, and gave no complete answer in time.
    cut_off,  ///< The connection ended in the middle: the process may have died.
  };
  Kind kind = Kind::no_answer;
  std::string address{};  ///< The address that was dialled. Empty if it is not host:port.
  /// The error message without the address at its start: "refused the connection".
  std::string clause{};
  /// TLS has failed because the two machines have different secrets. `kind` is not_a_peer then.
  bool has_other_secret = false;

  [[nodiscard]] std::string text() const {
    return address.empty() ? clause : address + " " + clause;
  }
};

/// One attempt to open a link to a peer. The destructor cancels the attempt, and `done` is not
/// called after that.
class Dial {
 public:
  struct Impl;
  using OnDone = std::function<void(std::expected<Link, DialError>)>;

  /// Dials "host:port" and upgrades the connection at /peer. `localhost` means ::1 and 127.0.0.1;
  /// the first one that answers is taken. Calls `done` once, from the loop, and never from inside
  /// this call. A name server that does not answer delays neither other dials nor the end of the
  /// process.
  Dial(Loop& loop, std::string_view address, DialOptions options, OnDone done);
  Dial() noexcept;
  Dial(Dial&&) noexcept;
  Dial& operator=(Dial&&) noexcept;
  ~Dial();

 private:
  std::shared_ptr<Impl> impl_;
};

}  // namespace duckduckgoose::net
