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

UnitNews::UnitNews(net::Loop& loop, const Settings& settings,
                   std::optional<supervise::SupervisorDriver>& driver,
                   const std::function<void()>& on_change)
    : driver_{driver},
      active_{loop, settings.active_socket,
              [this, on_change] {
                if (active_.is_active()) failure_.clear();
                driver_->reconcile();
                on_change();
              }},
      failed_{loop, settings.failure_socket,
              [this, &settings, on_change] {
                if (!failed_.is_active()) return;
                failure_ = settings.workload->read_unit_failure();
                failed_run_ = start_count();
                driver_->reconcile();
                on_change();
              }},
      is_listening_{active_.listen().empty()} {
  static_cast<void>(failed_.listen());
}

std::uint64_t UnitNews::start_count() const {
  return driver_->supervisor().service().counts().starts;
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
