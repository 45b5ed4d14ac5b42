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
    /// Called once, as the last callback, when the connection ends. It ends if the other side
    /// closes it or stops reading, or if a line is too long.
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

  /// Sends one line. `line` must end with a newline, and have at most `line_bytes_max` bytes before
  /// the newline. False: the connection has ended, and the loop calls on_end later. A full socket
  /// buffer also ends the connection, because it means that the other side does not read.
  bool send(std::string_view line);

  /// Returns the user id of the process at the other end, as the kernel has recorded it at
  /// connect(2) or listen(2). None: the user is not mapped into the user namespace of this process.
  /// Two results of none may therefore stand for different users.
  [[nodiscard]] std::optional<std::uint32_t> user() const;
  /// Returns the PID of the client, for a connection that a LocalServer has accepted. 0: the client
  /// has no PID in this PID namespace.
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
  /// The callback for each new connection. It is called once with null if the socket file has gone
  /// from its path, so that no client can find this server. In that call the callback may destroy
  /// the server.
  using OnLine = std::function<void(std::unique_ptr<LocalConnection> line)>;
  /// How often a server checks that its socket is still at its path.
  static constexpr Duration poll_interval = std::chrono::seconds{2};

  /// Listens at `path`, and creates the socket's parent folder if it is missing. A stale socket
  /// file, at which no process listens, is replaced. All users of the machine can connect, so the
  /// caller must check LocalConnection::user(). The error is a sentence.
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

/// Returns the user id of the owner of a file or folder. None: the file does not exist, or its
/// owner is not mapped into the user namespace of this process.
[[nodiscard]] std::optional<std::uint32_t> owner_of(const std::string& path);

/// The paths at which the node with this port may listen for the runners of its machine. The node
/// takes the first one that it can make, and a runner tries all in this order:
///
///     /run/duckduckgoose/PORT.sock
///     $XDG_RUNTIME_DIR/duckduckgoose/PORT.sock
///     DATA/runners.sock
///
/// Paths that are too long for a socket are left out. `data` is the data directory of the node, or
/// empty if the caller does not know that directory.
[[nodiscard]] std::vector<std::string> local_paths(std::uint16_t port, const std::string& data);

}  // namespace duckduckgoose::net
