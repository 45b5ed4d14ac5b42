#include "net/local.hpp"

#include <utility>

#include "fake/loop_impl.hpp"

namespace duckduckgoose::net {

using fake::ProcessId;
using fake::World;

/// One end of a connection between two processes on the same machine.
struct LocalConnection::Impl {
  explicit Impl(ProcessId its) : process{its} {}

  ProcessId process;
  std::weak_ptr<Impl> other;
  Listener listener;
  bool is_listening = false;
  std::vector<std::string> early;  ///< Lines that arrived before there was a listener.
  bool is_over = false;

  static void tell(const std::weak_ptr<Impl>& to, std::string line) {
    const auto its = to.lock();
    if (!its) return;
    World::the().call_at(World::the().now(), its->process, [to, text = std::move(line)]() mutable {
      const auto self = to.lock();
      if (!self || self->is_over) return;
      if (!self->is_listening) return self->early.push_back(std::move(text));
      self->listener.on_line(text);
    });
  }

  static void end(const std::weak_ptr<Impl>& which) {
    const auto its = which.lock();
    if (!its) return;
    World::the().call_at(World::the().now(), its->process, [which] {
      const auto self = which.lock();
      if (!self || std::exchange(self->is_over, true)) return;
      if (self->is_listening) self->listener.on_end();
    });
  }
};

/// A node's local socket, registered by path in its fake::Machine.
struct LocalServer::Impl {
  ProcessId process;
  OnConnection on_connection;
  std::string path;
};

LocalConnection::LocalConnection(std::shared_ptr<Impl> impl) : impl_{std::move(impl)} {}

LocalConnection::~LocalConnection() {
  if (!std::exchange(impl_->is_over, true)) Impl::end(impl_->other);
}

std::unique_ptr<LocalConnection> LocalConnection::connect(Loop& loop, const std::string& path,
                                                          Listener listener) {
  World& world = World::the();
  const auto found = world.here().local_servers.find(path);
  const auto server = found == world.here().local_servers.end() ? nullptr : found->second.lock();
  if (!server || !world.lives(server->process)) return nullptr;
  const auto here = std::make_shared<Impl>(loop.impl().process);
  const auto there = std::make_shared<Impl>(server->process);
  here->other = there;
  there->other = here;
  // The kernel closes a dead process's connections.
  world.at_end(here->process, [to = here->other] { Impl::end(to); });
  world.at_end(there->process, [to = there->other] { Impl::end(to); });
  world.call_at(world.now(), server->process, [weak = std::weak_ptr{server}, there] {
    const auto its = weak.lock();
    if (!its) return Impl::end(there->other);
    its->on_connection(std::make_unique<LocalConnection>(there));
  });
  auto line = std::make_unique<LocalConnection>(here);
  line->listen(std::move(listener));
  return line;
}

void LocalConnection::listen(Listener listener) {
  impl_->listener = std::move(listener);
  impl_->is_listening = true;
  for (std::string& line : std::exchange(impl_->early, {})) Impl::tell(impl_, std::move(line));
}

bool LocalConnection::send(std::string_view line) {
  if (impl_->is_over) return false;
  Impl::tell(impl_->other, std::string{line.substr(0, line.find('\n'))});
  return true;
}

std::optional<std::uint32_t> LocalConnection::peer_uid() const { return 0; }

bool LocalConnection::peer_has_group(std::uint32_t /*group*/) const { return false; }

LocalServer::LocalServer(std::shared_ptr<Impl> impl) : impl_{std::move(impl)} {}

std::expected<std::unique_ptr<LocalServer>, std::string> LocalServer::listen(
    Loop& loop, const std::string& path, OnConnection on_connection) {
  auto impl = std::make_shared<Impl>(loop.impl().process, std::move(on_connection), path);
  World::the().here().local_servers[path] = impl;
  return std::make_unique<LocalServer>(std::move(impl));
}

LocalServer::~LocalServer() = default;

std::optional<std::uint32_t> owner_of(const std::string& /*path*/) { return 0; }

std::vector<std::string> runner_socket_paths(std::uint16_t port, const std::string& /*data*/) {
  return {"/run/duckduckgoose/" + std::to_string(port) + ".sock"};
}

}  // namespace duckduckgoose::net
