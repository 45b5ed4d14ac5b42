#include "fake/connection.hpp"

#include <algorithm>
#include <utility>

namespace duckduckgoose::fake {

namespace {

/// Roughly how long Linux retries with the default net.ipv4.tcp_retries2.
constexpr Duration system_patience = std::chrono::minutes{15};

/// Linux retransmits every 200 ms, because links set TCP_THIN_LINEAR_TIMEOUTS. After six attempts,
/// it backs off exponentially.
Duration wait_after(unsigned attempts) {
  constexpr Duration first = std::chrono::milliseconds{200};
  constexpr unsigned linear = 6;
  constexpr unsigned doublings_max = 9;
  return first * (1U << std::min(attempts - std::min(attempts, linear), doublings_max));
}

/// True if the machine's address has changed, so that packets to the old one are lost.
bool has_moved(const Connection::End& end) {
  const bool is_loopback = end.address.starts_with("127.");
  return !is_loopback && !end.address.starts_with(World::the().machine(end.machine).address + ":");
}

std::size_t size_of(const Packet& packet) { return packet.text ? packet.text->size() : 0; }

}  // namespace

std::shared_ptr<Connection> Connection::connect(End dialled, End accepted) {
  auto connection = std::make_shared<Connection>();
  ++World::the().tally.connections;
  connection->at(Side::dialled).end = std::move(dialled);
  connection->at(Side::accepted).end = std::move(accepted);
  for (const Half& half : connection->halves_) World::the().keep(half.end.process, connection);
  return connection;
}

void Connection::use(Side side, std::shared_ptr<User> user) {
  Half& half = at(side);
  half.user = std::move(user);
  if (!half.user) return;
  World& world = World::the();
  world.call_at(world.now(), half.end.process, [connection = shared_from_this(), side] {
    connection->hand_over(side);
    if (!connection->at(side).is_open) connection->tell_loss(side);
  });
}

void Connection::send(Side side, Packet packet) {
  Half& half = at(side);
  if (!half.is_open) return;
  half.unread_bytes += size_of(packet);
  ++half.unread_packets;
  packet.sent = World::the().now();
  half.waiting.push_back(std::move(packet));
  if (!half.is_sent_later) transmit(side);
}

void Connection::close(Side side) {
  if (!at(side).is_open) return;
  send(side, {.kind = Packet::Kind::end});
  at(side).is_open = false;
  at(side).user.reset();
}

/// A machine without power sends nothing, not even a FIN.
void Connection::end_process(ProcessId process) {
  for (const Side side : {Side::dialled, Side::accepted}) {
    Half& half = at(side);
    if (half.end.process != process) continue;
    if (World::the().machine(half.end.machine).is_on) close(side);
    half.is_open = false;
    half.user.reset();
  }
}

void Connection::reset() {
  for (const Side side : {Side::dialled, Side::accepted}) lose(side, "Connection reset by peer");
}

/// Sends all waiting packets. They are acknowledged only if the return path is open.
void Connection::transmit(Side from) {
  Half& half = at(from);
  World& world = World::the();
  const MachineIndex here = half.end.machine;
  const MachineIndex there = at(other(from)).end.machine;
  const bool is_lost = has_moved(half.end) || has_moved(at(other(from)).end);
  const auto passage = is_lost ? std::nullopt : world.passage(here, there);
  if (!passage) return transmit_again(from);
  half.last_arrival = std::max(half.last_arrival, world.now() + *passage);
  while (!half.waiting.empty() && half.waiting.front().sent <= world.now()) {
    world.call_at(half.last_arrival, 0,
                  [connection = shared_from_this(), from, it = half.waiting.front()] {
                    connection->arrive(from, it);
                  });
    half.waiting.pop_front();
  }
  if (!world.is_open(there, here)) return transmit_again(from);
  half.unacknowledged.reset();
  half.attempts = 0;
  if (!half.waiting.empty()) transmit_at(half.waiting.front().sent, from);
}

void Connection::transmit_again(Side from) {
  Half& half = at(from);
  const Instant now = World::the().now();
  if (!half.unacknowledged) half.unacknowledged = now;
  const Duration limit = half.ack_timeout > Duration{0} ? half.ack_timeout : system_patience;
  const Instant end = *half.unacknowledged + limit;
  if (now >= end) return lose(from, "Connection timed out");
  transmit_at(std::min(end, now + wait_after(++half.attempts)), from);
}

void Connection::transmit_at(Instant when, Side from) {
  at(from).is_sent_later = true;
  World::the().call_at(when, 0, [connection = shared_from_this(), from] {
    connection->at(from).is_sent_later = false;
    connection->transmit(from);
  });
}

void Connection::arrive(Side from, const Packet& packet) {
  const Side to = other(from);
  Half& half = at(to);
  if (!World::the().machine(half.end.machine).is_on) {  // powered off
    at(from).waiting.push_back(packet);
    if (!at(from).is_sent_later) transmit_again(from);
    return;
  }
  if (!half.is_open) {
    if (packet.kind != Packet::Kind::end) reset(from);
    return;
  }
  half.arrived.push_back(packet);
  if (!half.user) return;
  World::the().call(half.end.process,
                    [connection = shared_from_this(), to] { connection->hand_over(to); });
}

/// Delivering any packet can cause the User to detach or be replaced.
void Connection::hand_over(Side to) {
  Half& half = at(to);
  Half& sender = at(other(to));
  while (half.user && half.is_open && !half.arrived.empty()) {
    const Packet packet = std::move(half.arrived.front());
    half.arrived.pop_front();
    sender.unread_bytes -= size_of(packet);
    --sender.unread_packets;
    if (packet.kind == Packet::Kind::end) return lose(to, "End of file");
    const auto user = half.user;
    user->take(packet);
  }
}

void Connection::lose(Side side, const std::string& why) {
  Half& half = at(side);
  half.waiting.clear();
  if (!std::exchange(half.is_open, false)) return;
  half.why_lost = why;
  World::the().call_at(World::the().now(), half.end.process,
                       [connection = shared_from_this(), side] { connection->tell_loss(side); });
}

void Connection::tell_loss(Side side) {
  if (const auto user = std::exchange(at(side).user, nullptr)) user->lose(at(side).why_lost);
}

/// The peer's kernel no longer knows the connection and responds with a reset.
void Connection::reset(Side side) {
  World& world = World::the();
  const auto passage = world.passage(at(other(side)).end.machine, at(side).end.machine);
  if (!passage) return;  // the next packet triggers another reset
  world.call_at(world.now() + *passage, 0, [connection = shared_from_this(), side] {
    connection->lose(side, "Connection reset by peer");
  });
}

}  // namespace duckduckgoose::fake
