#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "net/loop.hpp"

namespace duckduckgoose::net {

/// One connection over a local socket (AF_UNIX, SOCK_STREAM), for lines of text. Nothing blocks.
class LocalConnection {
 public:
  /// The callbacks of a connection. Both may destroy the LocalConnection, and neither is called
  /// after that.
  struct Listener {
    /// Gets each line, without its line end. The view is valid during the call only.
    std::function<void(std::string_view line)> on_line;
    /// Called once, last: the other side has closed or does not read, or a line is too long.
    std::function<void()> on_end;
  };

  /// Connects to the process that listens at `path`. None: nobody listens there, or its queue is
  /// full. No callback comes from inside this call.
  [[nodiscard]] static std::unique_ptr<LocalConnection> connect(Loop& loop, const std::string& path,
                                                                Listener listener);
  ~LocalConnection();
  LocalConnection(const LocalConnection&) = delete;
  LocalConnection& operator=(const LocalConnection&) = delete;

  /// Begins to read from a connection that a LocalServer has accepted. connect() does this itself.
  void listen(Listener listener);

  /// Sends a text that ends with a line end, at most `line_bytes_max` bytes before that. False: the
  /// connection has ended, and on_end comes from the loop. The connection also ends if the kernel
  /// has no room for the text, because the other side does not read.
  bool send(std::string_view line);

  /// The user of the process at the other end, as the kernel says: the one that has connected, or
  /// has begun to listen. None: the user has no id in the user namespace of this process, so two
  /// such users may not be the same.
  [[nodiscard]] std::optional<std::uint32_t> user() const;
  /// The process that has connected to a LocalServer. 0: it has no id in this PID namespace.
  [[nodiscard]] pid_t process() const { return process_; }

  static constexpr std::size_t line_bytes_max = 4096;

  struct Impl;
  explicit LocalConnection(std::shared_ptr<Impl> impl);
  LocalConnection(std::shared_ptr<Impl> impl, pid_t process) : LocalConnection{std::move(impl)} {
    process_ = process;
  }

 private:
  std::shared_ptr<Impl> impl_;
  pid_t process_ = 0;
};

/// Listens on a local socket at a path, and removes the socket when it is destroyed.
class LocalServer {
 public:
  /// Gets each new connection. A null connection says that the socket is not at its path any more,
  /// so nobody finds this server. That is reported once, and the callback may destroy the server
  /// then.
  using OnLine = std::function<void(std::unique_ptr<LocalConnection> line)>;
  /// How often a server checks that its socket is still at its path.
  static constexpr Duration poll_interval = std::chrono::seconds{2};

  /// Makes the last folder of `path` if it is absent. Takes over a socket at which nobody listens
  /// any more. All users of the machine may connect, so ask LocalConnection::user(). The error is a
  /// sentence.
  [[nodiscard]] static std::expected<std::unique_ptr<LocalServer>, std::string> listen(
      Loop& loop, const std::string& path, OnLine on_line);
  ~LocalServer();
  LocalServer(const LocalServer&) = delete;
  LocalServer& operator=(const LocalServer&) = delete;

  struct Impl;
  explicit LocalServer(std::shared_ptr<Impl> impl);

 private:
  std::shared_ptr<Impl> impl_;
};

/// The user to whom a file or a folder belongs. None: there is no such file, or its owner has no id
/// here, as in LocalConnection::user().
[[nodiscard]] std::optional<std::uint32_t> owner_of(const std::string& path);

/// The paths at which the node with this port may listen for the runners of its machine. The node
/// takes the first one that it can make, and a runner tries all in this order:
///
///     /run/duckduckgoose/PORT.sock
///     $XDG_RUNTIME_DIR/duckduckgoose/PORT.sock
///     DATA/runners.sock
///
/// Paths that are too long for a socket are left out. `data`: the data directory of the node.
/// Empty: the caller does not know it.
[[nodiscard]] std::vector<std::string> local_paths(std::uint16_t port, const std::string& data);

}  // namespace duckduckgoose::net
