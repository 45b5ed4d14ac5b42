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

/// A connection, with TCP_NODELAY set, inside TLS if there were credentials.
struct Connected {
  Stream stream;
  std::string remote;  ///< The numeric address and port of the other side.
};

/// One attempt to open a TCP connection. The destructor cancels the attempt, and `done` is not
/// called after that.
class Connect {
 public:
  using OnDone = std::function<void(std::expected<Connected, DialError>)>;

  /// Tries the addresses of the host in turn, and takes the first one that answers. Calls `done`
  /// once, from the loop.
  Connect(Loop& loop, std::string_view address, DialOptions options, OnDone done);
  ~Connect();
  Connect(const Connect&) = delete;
  Connect& operator=(const Connect&) = delete;

  struct State;

 private:
  std::shared_ptr<State> state_;
};

}  // namespace duckduckgoose::net
