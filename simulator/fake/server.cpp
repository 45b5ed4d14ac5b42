#include "net/server.hpp"

#include <algorithm>
#include <utility>

#include "fake/link_impl.hpp"
#include "fake/server_impl.hpp"
#include "net/address.hpp"
#include "wire/address.hpp"

namespace duckduckgoose::net {

using fake::Connection;
using fake::Packet;
using fake::World;

namespace {

constexpr std::uint16_t first_free_port = 32768;

/// Waits for the first request on a connection.
class Doorman final : public Connection::User {
 public:
  Doorman(std::weak_ptr<Server::Impl> server, std::weak_ptr<Connection> connection)
      : server_{std::move(server)}, connection_{std::move(connection)} {}
  void take(const Packet& /*request*/) override {
    const auto server = server_.lock();
    const auto connection = connection_.lock();
    if (server && connection) server->upgrade(connection);
  }
  void lose(const std::string& /*why*/) override {}

 private:
  std::weak_ptr<Server::Impl> server_;
  std::weak_ptr<Connection> connection_;
};

bool is_taken(std::uint16_t port) {
  const auto& listeners = World::the().here().listeners;
  const auto its = listeners.find(port);
  return its != listeners.end() && !its->second.expired();
}

}  // namespace

bool Server::Impl::is_reached_from(fake::MachineIndex from) const {
  return from == machine || !is_loopback(options.host);
}

void Server::Impl::accept(const std::shared_ptr<Connection>& connection) {
  connection->use(Connection::Side::accepted,
                  std::make_shared<Doorman>(weak_from_this(), connection));
}

void Server::Impl::upgrade(const std::shared_ptr<Connection>& connection) {
  constexpr auto side = Connection::Side::accepted;
  connection->use(side, nullptr);
  const std::string& remote = connection->address(Connection::Side::dialled);
  const auto from = wire::parse_address(remote);
  const Request asked{.target = "/peer",
                      .body = {},
                      .remote = remote,
                      .from_loopback = from && is_loopback(from->host)};
  if (!on_link || (link_filter && link_filter(asked))) {
    connection->send(side, {.kind = Packet::Kind::refused});
    return connection->close(side);
  }
  connection->send(side, {.kind = Packet::Kind::accepted});
  on_link(Link{std::make_shared<Link::Impl>(loop, connection, side, options.link_limits)});
}

void Server::Impl::close() {
  loop.cancel(shutdown_timer);
  auto& listeners = World::the().machine(machine).listeners;
  const auto its = listeners.find(options.port);
  if (its != listeners.end() && its->second.lock().get() == this) listeners.erase(its);
}

void Server::Impl::look_whether_done() {
  std::erase_if(busy, [](const auto& it) { return it.expired(); });
  if (!busy.empty() || !on_stopped) return;
  loop.cancel(shutdown_timer);
  loop.post(std::exchange(on_stopped, {}));
}

std::expected<Server, ListenError> Server::listen(Loop& loop, ServerOptions options) {
  if (options.port == 0) {
    options.port = first_free_port;
    while (is_taken(options.port)) ++options.port;
  }
  if (is_taken(options.port)) {
    return std::unexpected{ListenError{
        ListenError::Kind::in_use, "cannot listen on " +
                                       wire::to_text(wire::Address{options.host, options.port}) +
                                       ": the port is already in use"}};
  }
  const auto impl = std::make_shared<Impl>(loop, std::move(options));
  World::the().here().listeners[impl->options.port] = impl;
  return Server{impl};
}

Server::Server(std::shared_ptr<Impl> impl) noexcept : impl_{std::move(impl)} {}
Server::Server(Server&&) noexcept = default;
Server& Server::operator=(Server&& other) noexcept {
  if (impl_) impl_->close();
  impl_ = std::move(other.impl_);
  return *this;
}
Server::~Server() {
  if (impl_) impl_->close();
}

void Server::serve(Handler handler, std::function<void(Link)> on_link, LinkFilter link_filter) {
  impl_->handler = std::move(handler);
  impl_->on_link = std::move(on_link);
  impl_->link_filter = std::move(link_filter);
}

void Server::set_voter_addresses(const std::vector<std::string>& addresses) {
  impl_->voter_addresses = addresses;
}

// These settings have no effect, because the simulation has no TLS and no browsers.
// NOLINTBEGIN(performance-unnecessary-value-param): the real ones keep what they get
void Server::set_credentials(std::optional<trust::Credentials> /*credentials*/) {}
void Server::set_allowed_hosts(std::vector<std::string> /*allowed_hosts*/) {}
// NOLINTEND(performance-unnecessary-value-param)

std::uint16_t Server::port() const { return impl_->options.port; }

std::vector<std::string> Server::addresses() const {
  const std::string& host = impl_->options.host;
  return {wire::to_text(wire::Address{host == "localhost" ? "127.0.0.1" : host, port()})};
}

std::size_t Server::connections() const { return impl_->busy.size(); }
const Server::ResponseCounts& Server::response_counts() const { return impl_->response_counts; }

void Server::shutdown(Duration limit, std::function<void()> done) {
  impl_->close();
  impl_->on_stopped = std::move(done);
  impl_->shutdown_timer = impl_->loop.wake_at(Loop::now() + limit, [impl = impl_.get()] {
    impl->busy.clear();
    impl->look_whether_done();
  });
  impl_->look_whether_done();
}

}  // namespace duckduckgoose::net
