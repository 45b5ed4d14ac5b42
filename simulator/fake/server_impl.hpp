#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "fake/connection.hpp"
#include "fake/loop_impl.hpp"
#include "net/server.hpp"
#include "net/sink.hpp"

namespace duckduckgoose::net {

/// A listening port on a fake machine.
struct Server::Impl : std::enable_shared_from_this<Server::Impl> {
  Impl(Loop& on, ServerOptions with) : loop{on}, options{std::move(with)} {}

  /// A client has connected. The kernel accepts the connection even if the process is frozen.
  void accept(const std::shared_ptr<fake::Connection>& connection);
  void upgrade(const std::shared_ptr<fake::Connection>& connection);
  void close();
  void look_whether_done();

  /// True if clients on `machine` can reach this port, which might be bound only to loopback.
  [[nodiscard]] bool is_reached_from(fake::MachineIndex machine) const;

  Loop& loop;
  ServerOptions options;
  /// The listening process. This object can outlive it.
  fake::ProcessId process = loop.impl().process;
  fake::MachineIndex machine = fake::World::the().machine_of(process);
  Handler handler;
  std::function<void(Link)> on_link;
  LinkFilter link_filter;
  /// The argument of set_voter_addresses(), which has no other effect.
  std::vector<std::string> voter_addresses;
  ResponseCounts response_counts;
  std::vector<std::weak_ptr<Responder::Sink>> busy;  ///< Requests in progress.
  std::function<void()> on_stopped;
  TimerId shutdown_timer;
};

}  // namespace duckduckgoose::net
