#include "runner/active_socket.hpp"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <string_view>

namespace duckduckgoose::runner {

std::string ActiveSocket::listen() {
  auto server = net::LocalServer::listen(loop_, path_, [this](auto connection) {
    if (!connection) return static_cast<void>(listen());  // the socket was deleted
    if (connection->peer_uid() != geteuid()) return;
    connection_ = std::move(connection);
    connection_->listen({.on_line = [](std::string_view) {},
                         .on_end =
                             [this] {
                               const auto ended = std::move(connection_);
                               on_change_();
                             }});
    on_change_();
  });
  if (!server) return server.error();
  server_ = *std::move(server);
  return {};
}

Descriptor announce_active(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  Descriptor line{socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
  if (connect(line.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    return {};
  return line;
}

}  // namespace duckduckgoose::runner
