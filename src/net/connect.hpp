#pragma once

#include <deque>
#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "net/dialer.hpp"
#include "net/resolver.hpp"
#include "net/stream.hpp"

/// Private to src/net: TCP connections to host:port.
namespace duckduckgoose::net {

/// An established connection with TCP_NODELAY set. It uses TLS if credentials were given.
struct TcpConnection {
  Stream stream;
  std::string remote;  ///< The peer's IP address and port.
};

/// One attempt to open a TCP connection. The destructor cancels the attempt, and `done` is not
/// called after that.
class ConnectAttempt {
 public:
  using OnDone = std::function<void(std::expected<TcpConnection, DialError>)>;

  /// Tries the host's addresses in turn, and uses the first that connects. Calls `done` once, from
  /// the loop.
  ConnectAttempt(Loop& loop, std::string_view address, DialOptions options, OnDone done);
  ~ConnectAttempt();
  ConnectAttempt(const ConnectAttempt&) = delete;
  ConnectAttempt& operator=(const ConnectAttempt&) = delete;

  /// How long the TCP handshake took. 0: it has not completed.
  [[nodiscard]] Duration tcp_time() const;

  struct State;

 private:
  std::shared_ptr<State> state_;
};

}  // namespace duckduckgoose::net
