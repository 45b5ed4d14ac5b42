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
  bool or_plain = false;  ///< If TLS is refused, tries again without it. For tests only.
  Duration lookup_time = std::chrono::seconds{2};  ///< The timeout for resolving a host name.
  /// The timeout for connecting, for all addresses together.
  Duration connect_time = std::chrono::seconds{3};
  /// The time after which another attempt begins, while earlier ones still wait. The kernel repeats
  /// a lost packet only after a second, and then after longer and longer waits. 0: each address is
  /// tried once.
  Duration repeat_after{0};
  LinkLimits link;
};

/// Why there is no link, or no answer to exchange().
struct DialError {
  enum class Kind : std::uint8_t {
    bad_address,      ///< The address is not host:port.
    not_resolved,     ///< The host name does not exist.
    name_unanswered,  ///< No name server answered in time.
    refused,          ///< The machine answers, but no process listens on that port.
    unreachable,      ///< No route leads to the host.
    no_answer,        ///< No answer came in time.
    not_a_peer,       ///< Another program listens there, or it refused TLS or the upgrade.
    // Only of exchange():
    timeout,  ///< The process took the connection, and gave no complete answer in time.
    cut_off,  ///< The connection ended in the middle: the process may have died.
  };
  Kind kind = Kind::no_answer;
  std::string address{};  ///< The address that was dialled. Empty if it is not host:port.
  std::string clause{};   ///< The words that follow the address: "refused the connection".
  /// TLS has failed because the two machines have different secrets. `kind` is not_a_peer then.
  bool has_other_secret = false;

  [[nodiscard]] std::string text() const {
    return address.empty() ? clause : address + " " + clause;
  }
};

/// One attempt to reach a peer. Destroying it gives up, and `done` is never called.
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
