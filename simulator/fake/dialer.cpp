#include "net/dialer.hpp"

#include <utility>

#include "fake/link_impl.hpp"
#include "fake/server_impl.hpp"
#include "net/address.hpp"
#include "wire/address.hpp"

namespace duckduckgoose::net {

using fake::Connection;
using fake::MachineIndex;
using fake::Packet;
using fake::World;
using Kind = DialError::Kind;

namespace {

/// The kernel retransmits a SYN after one second, then backs off exponentially.
constexpr Duration first_repeat = std::chrono::seconds{1};

}  // namespace

/// One attempt: name lookup, connection and upgrade.
struct DialAttempt::Impl final : Connection::User, std::enable_shared_from_this<DialAttempt::Impl> {
  Impl(Loop& on, std::string_view text, DialOptions with, OnDone then)
      : loop{on}, address{text}, options{std::move(with)}, done{std::move(then)} {}

  void begin();
  void look_up();
  void resolved(const std::string& numeric);
  void try_to_connect(Duration next);
  void knock(MachineIndex there);
  void connected(const std::shared_ptr<Connection>& to);
  void take(const Packet& packet) override;
  void lose(const std::string& why) override;
  void fail(Kind kind, const std::string& why);
  void finish(std::expected<Link, DialError> result);
  void fail_at(Instant at, Kind kind, const std::string& why);

  Loop& loop;
  std::string address;
  DialOptions options;
  OnDone done;  ///< Empty once called or cancelled.
  wire::Address target;
  std::string host;  ///< A numeric address.
  bool was_refused = false;
  std::shared_ptr<Connection> connection;
  TimerId timer;  ///< The timeout for the current stage.
  TimerId repeat_timer;
};

void DialAttempt::Impl::fail_at(Instant at, Kind kind, const std::string& why) {
  loop.cancel(timer);
  timer = loop.wake_at(at, [self = shared_from_this(), kind, why] { self->fail(kind, why); });
}

void DialAttempt::Impl::begin() {
  const auto parsed = wire::parse_address(address);
  if (!parsed) return fail_at(Loop::now(), Kind::bad_address, parsed.error().reason);
  target = *parsed;
  if (is_host_name(target.host)) return look_up();
  resolved(is_loopback(target.host) ? "127.0.0.1" : target.host);
}

void DialAttempt::Impl::look_up() {
  fail_at(Loop::now() + options.lookup_timeout, Kind::lookup_timed_out,
          "cannot be resolved: DNS lookup timed out");
  const fake::NameRecord record = World::the().look_up(target.host);
  repeat_timer = loop.wake_at(Loop::now() + record.after, [self = shared_from_this(), record] {
    if (record.address.empty()) return self->fail(Kind::not_resolved, "cannot be resolved");
    self->resolved(record.address);
  });
}

void DialAttempt::Impl::resolved(const std::string& numeric) {
  host = numeric;
  fail_at(Loop::now() + options.connect_timeout, Kind::connect_timeout, "did not respond");
  try_to_connect(first_repeat);
}

void DialAttempt::Impl::try_to_connect(Duration next) {
  World& world = World::the();
  const MachineIndex here = world.machine_of(loop.impl().process);
  const auto there = is_loopback(host) ? std::optional{here} : world.machine_at(host);
  const bool may_dial = there && world.may_dial(here, *there);
  const auto passage = may_dial ? world.passage(here, *there) : std::nullopt;
  if (passage) {
    world.call_at(world.now() + *passage, 0,
                  [self = shared_from_this(), there] { self->knock(*there); });
  }
  const bool hurries = options.retry_interval > Duration{0};
  const Duration backoff = hurries ? next : 2 * next;
  repeat_timer =
      loop.wake_at(Loop::now() + (hurries ? options.retry_interval : next),
                   [self = shared_from_this(), backoff] { self->try_to_connect(backoff); });
}

/// The SYN arrives at the other machine, and its kernel responds.
void DialAttempt::Impl::knock(MachineIndex there) {
  World& world = World::the();
  if (!done || !world.lives(loop.impl().process)) return;
  const MachineIndex here = world.machine_of(loop.impl().process);
  const auto back = world.passage(there, here);
  if (!back) return;
  const auto& listeners = world.machine(there).listeners;
  const auto found = listeners.find(target.port);
  const auto server = found == listeners.end() ? nullptr : found->second.lock();
  const bool is_there = server && server->is_reached_from(here);
  world.call_at(world.now() + *back, loop.impl().process,
                [self = shared_from_this(), weak = std::weak_ptr{server}, is_there, here, there] {
                  if (!self->done || self->connection) return;
                  if (World::the().is_cut_off(self->loop.impl().process)) return;
                  if (!is_there) return self->fail(Kind::refused, "refused the connection");
                  const auto listener = weak.lock();
                  if (!listener || !World::the().lives(listener->process))
                    return self->fail(Kind::not_a_peer, "closed the connection");
                  if (World::the().is_cut_off(listener->process)) return;
                  constexpr std::uint16_t some_port = 40000;
                  const std::string from =
                      is_loopback(self->host) ? self->host : World::the().machine(here).address;
                  const auto made = Connection::connect(
                      {.process = self->loop.impl().process,
                       .machine = here,
                       .address = wire::to_text(wire::Address{from, some_port})},
                      {.process = listener->process,
                       .machine = there,
                       .address = wire::to_text(wire::Address{self->host, self->target.port})});
                  listener->accept(made);
                  self->connected(made);
                });
}

void DialAttempt::Impl::connected(const std::shared_ptr<Connection>& to) {
  loop.cancel(repeat_timer);
  connection = to;
  fail_at(Loop::now() + options.link.handshake_timeout, Kind::not_a_peer,
          "did not respond to the WebSocket upgrade in time");
  connection->use(Connection::Side::dialled, shared_from_this());
  connection->send(Connection::Side::dialled, {.kind = Packet::Kind::upgrade});
}

void DialAttempt::Impl::take(const Packet& packet) {
  const auto to = std::exchange(connection, nullptr);
  to->use(Connection::Side::dialled, nullptr);
  if (packet.kind == Packet::Kind::accepted) {
    return finish(
        Link{std::make_shared<Link::Impl>(loop, to, Connection::Side::dialled, options.link)});
  }
  to->close(Connection::Side::dialled);
  fail(Kind::not_a_peer, "only accepts connections from nodes that have the same shared secret");
}

void DialAttempt::Impl::lose(const std::string& why) {
  fail(Kind::not_a_peer, "does not speak WebSocket: " + why);
}

void DialAttempt::Impl::fail(Kind kind, const std::string& why) {
  finish(std::unexpected{DialError{kind, address, why}});
}

void DialAttempt::Impl::finish(std::expected<Link, DialError> result) {
  loop.cancel(timer);
  loop.cancel(repeat_timer);
  if (const auto unused = std::exchange(connection, nullptr))
    unused->close(Connection::Side::dialled);
  if (const auto call = std::exchange(done, nullptr)) call(std::move(result));
}

DialAttempt::DialAttempt(Loop& loop, std::string_view address, DialOptions options, OnDone done)
    : impl_{std::make_shared<Impl>(loop, address, std::move(options), std::move(done))} {
  impl_->begin();
}

DialAttempt::DialAttempt() noexcept = default;
DialAttempt::DialAttempt(DialAttempt&&) noexcept = default;

DialAttempt& DialAttempt::operator=(DialAttempt&& other) noexcept {
  DialAttempt old{std::move(*this)};
  impl_ = std::move(other.impl_);
  return *this;
}

DialAttempt::~DialAttempt() {
  if (!impl_) return;
  impl_->done = nullptr;
  impl_->finish(std::unexpected{DialError{}});
}

}  // namespace duckduckgoose::net
