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

/// A non-blocking, line-based connection over a Unix socket (AF_UNIX, SOCK_STREAM).
class LocalConnection {
 public:
  /// Either callback can destroy the LocalConnection, and neither is called after that.
  struct Listener {
    /// Called with each line, without its newline. The view is valid only during the call.
    std::function<void(std::string_view line)> on_line;
    /// Called once, as the last callback, when the peer closes the connection, stops reading, or
    /// sends a line that is too long.
    std::function<void()> on_end;
  };

  /// Connects to the socket at `path`. Null: nothing is listening, or the backlog is full. No
  /// callback runs from inside this call.
  [[nodiscard]] static std::unique_ptr<LocalConnection> connect(Loop& loop, const std::string& path,
                                                                Listener listener);
  ~LocalConnection();
  LocalConnection(const LocalConnection&) = delete;
  LocalConnection& operator=(const LocalConnection&) = delete;

  /// Starts reading from a connection that a LocalServer has accepted. connect() does this itself.
  void listen(Listener listener);

  /// Sends one line of at most `line_bytes_max` bytes plus the required newline. False: the
  /// connection has closed, and the loop calls on_end later, after on_line for any lines that are
  /// still unread. A full socket buffer also closes the connection, because it means that the peer
  /// is not reading.
  bool send(std::string_view line);

  /// The peer's uid, as recorded by the kernel at connect(2) or listen(2). None: the user is not
  /// mapped into this process's user namespace, so two peers without a uid are not necessarily the
  /// same user.
  [[nodiscard]] std::optional<std::uint32_t> peer_uid() const;
  /// True if `group` was the peer's primary group or one of its supplementary groups when it
  /// connected. Never true for the ID that represents all groups outside this user namespace.
  [[nodiscard]] bool peer_has_group(std::uint32_t group) const;
  /// Returns the PID of the client, for a connection that a LocalServer has accepted. 0: the client
  /// has no PID in this PID namespace.
  [[nodiscard]] pid_t peer_pid() const { return peer_pid_; }

  static constexpr std::size_t line_bytes_max = 4096;

  struct Impl;
  explicit LocalConnection(std::shared_ptr<Impl> impl);
  LocalConnection(std::shared_ptr<Impl> impl, pid_t process) : LocalConnection{std::move(impl)} {
    peer_pid_ = process;
  }

 private:
  std::shared_ptr<Impl> impl_;
  pid_t peer_pid_ = 0;
};

/// Listens on a Unix socket, and removes the socket file on destruction.
class LocalServer {
 public:
  /// Called with each new connection. If the socket file disappears, leaving the server
  /// unreachable, the callback is called once with null, and is then allowed to destroy the server.
  using OnConnection = std::function<void(std::unique_ptr<LocalConnection> line)>;
  /// How often the server checks that its socket file still exists.
  static constexpr Duration poll_interval = std::chrono::seconds{2};

  /// Listens on `path`, creating the parent directory if necessary and replacing a stale socket
  /// file. Any local user can connect, so the caller must check LocalConnection::peer_uid(). On
  /// failure, returns a one-sentence message.
  [[nodiscard]] static std::expected<std::unique_ptr<LocalServer>, std::string> listen(
      Loop& loop, const std::string& path, OnConnection on_connection);
  ~LocalServer();
  LocalServer(const LocalServer&) = delete;
  LocalServer& operator=(const LocalServer&) = delete;

  struct Impl;
  explicit LocalServer(std::shared_ptr<Impl> impl);

 private:
  std::shared_ptr<Impl> impl_;
};

/// The uid of the owner of a file or directory. None: the file does not exist, or its owner is not
/// mapped into this process's user namespace.
[[nodiscard]] std::optional<std::uint32_t> owner_of(const std::string& path);

/// The paths on which the node with this port can listen for local runners. The node uses the first
/// one that it can create, and a runner tries them all in this order:
///
///     /run/duckduckgoose/PORT.sock
///     $XDG_RUNTIME_DIR/duckduckgoose/PORT.sock
///     DATA/runners.sock
///
/// Paths that are too long for a socket are omitted. `data` is the node's data directory, or empty
/// if it is unknown.
[[nodiscard]] std::vector<std::string> runner_socket_paths(std::uint16_t port,
                                                           const std::string& data);

}  // namespace duckduckgoose::net
