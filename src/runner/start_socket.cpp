#include "runner/start_socket.hpp"

#include <unistd.h>

#include <chrono>
#include <string_view>

namespace duckduckgoose::runner {

std::string StartSocket::listen() {
  auto server = net::LocalServer::listen(loop_, path_, [this](auto connection) {
    if (!connection) return static_cast<void>(listen());  // somebody has removed the socket
    connection->listen({.on_line = [](std::string_view) {}, .on_end = [] {}});
    connection->send(may_start_() ? "yes\n" : "no\n");
  });
  if (!server) return server.error();
  server_ = *std::move(server);
  return {};
}

std::optional<bool> ask_for_start(const std::string& path) {
  net::Loop loop;
  bool may_start = false;
  const auto connection = net::LocalConnection::connect(
      loop, path,
      {.on_line = [&](std::string_view answer) { may_start = answer == "yes"; },
       .on_end = [&] { loop.stop(); }});
  if (!connection || connection->user() != geteuid()) return std::nullopt;
  const net::Timer timeout =
      loop.timer_at(net::Loop::now() + std::chrono::seconds{5}, [&] { loop.stop(); });
  loop.run();
  return may_start;
}

}  // namespace duckduckgoose::runner
