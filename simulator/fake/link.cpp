#include "net/link.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "fake/link_impl.hpp"

namespace duckduckgoose::net {

using fake::Connection;
using fake::Packet;

namespace {

constexpr std::size_t close_reason_bytes_max = 123;  // RFC 6455 5.5.1
/// How many bytes the two machines' kernels buffer for a process that is not reading.
constexpr std::size_t system_bytes = 256U * 1024U;

Packet close_frame(std::uint16_t code, std::string_view reason) {
  return {.kind = Packet::Kind::close_frame,
          .text = std::make_shared<const std::string>(reason),
          .code = code};
}

}  // namespace

Link::Impl::Impl(Loop& on, std::shared_ptr<Connection> its, Connection::Side mine,
                 const LinkLimits& with)
    : loop{on}, limits{with}, connection{std::move(its)}, side{mine} {
  connection->set_ack_timeout(side, limits.ack_timeout);
}

void Link::Impl::take(const Packet& packet) {
  last_heard_at = Loop::now();
  switch (packet.kind) {
    case Packet::Kind::frame:
      if (!closing && !ended) on_frame(*packet.text);
      return;
    case Packet::Kind::ping:
      return connection->send(side, {.kind = Packet::Kind::pong});
    case Packet::Kind::close_frame:
      close_code = packet.code;
      if (closing) return end(LinkEnd::closed_here, "this node closed the connection");
      connection->send(side, close_frame(packet.code, *packet.text));
      return end(LinkEnd::closed_by_peer,
                 packet.text->empty() ? "it closed the link (" + std::to_string(packet.code) + ")"
                                      : *packet.text);
    case Packet::Kind::upgrade:
    case Packet::Kind::accepted:
    case Packet::Kind::refused:
    case Packet::Kind::pong:
    case Packet::Kind::end:
      return;
  }
}

void Link::Impl::lose(const std::string& why) {
  end(closing ? LinkEnd::closed_here : LinkEnd::lost, "the connection was lost: " + why);
}

/// Like Beast, sends a ping after half of `idle_timeout` and closes the link after the full
/// `idle_timeout`.
void Link::Impl::look_whether_idle() {
  const Duration silence = Loop::now() - last_heard_at;
  if (silence >= limits.idle_timeout) {
    return end(LinkEnd::idle, "the peer stopped responding");
  }
  if (silence >= limits.idle_timeout / 2) connection->send(side, {.kind = Packet::Kind::ping});
  idle_timer = loop.wake_at(Loop::now() + limits.idle_timeout / 2, [this] { look_whether_idle(); });
}

void Link::Impl::end(LinkEnd why, std::string text) {
  if (std::exchange(ended, true)) return;
  cut();
  if (!owned || !on_closed) return;
  loop.post([self = shared_from_this(), why, text = std::move(text)] {
    if (self->owned) self->on_closed(why, text);
  });
}

void Link::Impl::cut() {
  loop.cancel(timer);
  loop.cancel(idle_timer);
  connection->close(side);
}

Link::Link(std::shared_ptr<Impl> impl) noexcept : impl_{std::move(impl)} {}
Link::Link() noexcept = default;
Link::Link(Link&&) noexcept = default;

Link& Link::operator=(Link&& other) noexcept {
  Link old{std::exchange(impl_, std::move(other.impl_))};
  return *this;
}

/// A closing link can still receive the reply to its close frame.
Link::~Link() {
  if (!impl_) return;
  impl_->owned = false;
  if (!impl_->closing) impl_->end(LinkEnd::closed_here, {});
}

void Link::start(OnFrame on_frame, OnClosed on_closed) {
  impl_->on_frame = std::move(on_frame);
  impl_->on_closed = std::move(on_closed);
  impl_->connection->use(impl_->side, impl_);
  impl_->look_whether_idle();
}

bool Link::send(std::string frame) {
  return send(std::make_shared<const std::string>(std::move(frame)));
}

bool Link::send(SharedFrame frame) {
  if (!is_open()) return false;
  const std::size_t packets = impl_->connection->unread_packets(impl_->side);
  const bool is_full = queued_bytes() + frame->size() > impl_->limits.queue_bytes_max;
  if (is_full || (queued_bytes() > 0 && packets >= impl_->limits.queue_frames_max)) {
    impl_->end(LinkEnd::queue_full,
               "it does not read: " + std::to_string(packets) + " messages wait to be sent");
    return false;
  }
  impl_->connection->send(impl_->side, {.kind = Packet::Kind::frame, .text = std::move(frame)});
  return true;
}

void Link::ping() {
  if (is_open()) impl_->connection->send(impl_->side, {.kind = Packet::Kind::ping});
}

void Link::set_ack_timeout(Duration time) {
  if (impl_) impl_->connection->set_ack_timeout(impl_->side, time);
}

void Link::close(std::uint16_t code, std::string_view reason) {
  if (!is_open()) return;
  impl_->closing = true;
  impl_->connection->send(impl_->side, close_frame(code, reason.substr(0, close_reason_bytes_max)));
  impl_->timer = impl_->loop.wake_at(Loop::now() + impl_->limits.handshake_timeout, [impl = impl_] {
    impl->end(LinkEnd::closed_here,
              "this node closed the connection; the peer did not acknowledge the close frame");
  });
}

bool Link::is_open() const { return impl_ && !impl_->ended && !impl_->closing; }
std::uint16_t Link::close_code() const { return impl_->close_code; }
Instant Link::last_heard_at() const { return impl_->last_heard_at; }
const std::string& Link::remote() const {
  return impl_->connection->address(Connection::other(impl_->side));
}
std::string Link::local() const {
  return impl_->ended ? std::string{} : impl_->connection->address(impl_->side);
}
bool Link::dialled() const { return impl_->side == Connection::Side::dialled; }
trust::Caller Link::caller() const { return {}; }
std::size_t Link::queued_bytes() const {
  const std::size_t unread = impl_->connection->unread_bytes(impl_->side);
  return unread - std::min(unread, system_bytes);
}

}  // namespace duckduckgoose::net
