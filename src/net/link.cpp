#include "net/link.hpp"

#include <fmt/format.h>
#include <netinet/tcp.h>

#include <boost/asio/post.hpp>
#include <boost/beast/core/bind_handler.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/version.hpp>
#include <boost/beast/websocket/stream.hpp>
#include <list>
#include <utility>

#include "net/link_impl.hpp"

namespace duckduckgoose::net {
namespace {

namespace beast = boost::beast;
namespace http = beast::http;
namespace websocket = beast::websocket;
using Error = boost::system::error_code;

using Upgraded = websocket::stream<Stream, false>;  // no compression, because frames are short

constexpr std::size_t close_reason_bytes_max = 123;  // RFC 6455 5.5.1
constexpr std::size_t in_bytes_kept = 4096;          // a larger buffer is freed after use
constexpr std::size_t mask_bytes = 1024;             // masked and written in a single call

struct End {
  LinkEnd end;
  std::string text;
};

/// Determines why the link closed. A read can fail because of bytes that follow a close frame, so
/// the close frame takes precedence.
End end_of(const Error& error, Upgraded& stream) {
  const websocket::close_reason& reason = stream.reason();
  if (error == websocket::error::closed || reason.code != websocket::close_code::none) {
    const std::string_view text{reason.reason.data(), reason.reason.size()};
    return {LinkEnd::closed_by_peer,
            text.empty() ? fmt::format("the peer closed the connection (code {})", reason.code)
                         : std::string{text}};
  }
  if (error == beast::error::timeout) return {LinkEnd::idle, "the peer stopped responding"};
  if (error == websocket::error::message_too_big || error == websocket::error::buffer_overflow) {
    return {LinkEnd::frame_too_large, "the peer sent a message that is too large"};
  }
  if (error == websocket::condition::protocol_violation) {
    return {LinkEnd::protocol_error,
            "the peer violated the WebSocket protocol: " + error.message()};
  }
  const std::string& tls_error = stream.next_layer().tls_error();
  const std::string why = tls_error.empty() ? error.message() : "the peer " + tls_error;
  return {LinkEnd::lost, "the connection was lost: " + why};
}

/// Explains why the upgrade failed, as a sentence without a subject.
std::string why_not_upgraded(const Error& error, const websocket::response_type& answer,
                             const Stream& stream) {
  if (error == websocket::error::upgrade_declined) {
    const bool is_forbidden = answer.result() == http::status::forbidden;
    if (is_forbidden) return "only accepts connections from nodes that have the same shared secret";
    return fmt::format("rejected the WebSocket upgrade with HTTP status {}", answer.result_int());
  }
  if (error == beast::error::timeout) return "did not respond to the WebSocket upgrade in time";
  // In TLS 1.3, the client can start sending before the server has verified its certificate.
  if (!stream.tls_error().empty()) return stream.tls_error();
  return "does not speak WebSocket: " + error.message();
}

/// Keeps TCP's retransmission interval at 200 ms. By default, TCP backs off after the first
/// retransmission, so a 300 ms network outage could cost a goose its lease if part of the lease is
/// reserved as the command's grace period. Linux supports a fixed interval only with some
/// congestion control algorithms; Reno is one of them, and is always available.
void repeat_lost_packets_soon(int socket) {
  constexpr int on = 1;
  constexpr std::string_view reno = "reno";
  setsockopt(socket, IPPROTO_TCP, TCP_THIN_LINEAR_TIMEOUTS, &on, sizeof on);
  setsockopt(socket, IPPROTO_TCP, TCP_CONGESTION, reno.data(), reno.size());
}

}  // namespace

/// After a failure, Beast normally waits for the peer to close before it reports the error. This
/// overload, found by ADL, makes Beast report the error immediately and leaves the waiting to Link.
template <class Done>
void async_teardown(beast::role_type, Stream& stream, Done&& done) {
  stream.finish();
  asio::post(stream.get_executor(), beast::bind_front_handler(std::forward<Done>(done), Error{}));
}

struct Link::Impl : std::enable_shared_from_this<Link::Impl> {
  Impl(Loop& on, Stream connection, std::string from, const LinkLimits& with, bool is_dialled);

  void set_ack_timeout(Duration time);
  void read();
  void on_message(std::size_t bytes);
  void write();
  void send_close();
  void end(LinkEnd why, std::string text);
  void drain();
  void cut();

  Loop& loop;
  LinkLimits limits;
  Upgraded stream;
  std::string remote;
  bool dialled;
  bool owned = true;   ///< A Link still owns this, so callbacks are allowed.
  bool ended = false;  ///< Nothing more is sent or reported, except on_closed.
  bool writing = false;
  bool pinging = false;
  Instant last_heard_at = Loop::now();
  bool close_sent = false;
  websocket::close_reason close_reason;  ///< Set by close(). Code none: close() was not called.
  TimerId timer;                         ///< The timeout for the close handshake or for draining.
  std::size_t drained = 0;
  beast::flat_buffer in;
  std::list<SharedFrame> out;
  std::size_t out_bytes = 0;
  OnFrame on_frame;
  OnClosed on_closed;
};

Link::Impl::Impl(Loop& on, Stream connection, std::string from, const LinkLimits& with,
                 bool is_dialled)
    : loop{on},
      limits{with},
      stream{std::move(connection)},
      remote{std::move(from)},
      dialled{is_dialled},
      in{with.frame_bytes_max + in_bytes_kept} {
  stream.set_option(websocket::stream_base::timeout{.handshake_timeout = limits.handshake_timeout,
                                                    .idle_timeout = limits.idle_timeout,
                                                    .keep_alive_pings = true});
  stream.read_message_max(limits.frame_bytes_max);
  stream.auto_fragment(false);
  stream.write_buffer_bytes(mask_bytes);
  stream.text(true);
  stream.control_callback(
      [this](websocket::frame_type, std::string_view) { last_heard_at = Loop::now(); });
  repeat_lost_packets_soon(stream.next_layer().socket().native_handle());
  if (limits.ack_timeout > Duration{0}) {
    set_ack_timeout(limits.ack_timeout);
  }
}

void Link::Impl::set_ack_timeout(Duration time) {
  const auto ms = static_cast<int>(time / std::chrono::milliseconds{1});
  // This can fail if the connection has just closed.
  setsockopt(stream.next_layer().socket().native_handle(), IPPROTO_TCP, TCP_USER_TIMEOUT, &ms,
             sizeof ms);
}

void Link::Impl::read() {
  stream.async_read(in, [self = shared_from_this()](const Error& error, std::size_t bytes) {
    if (self->ended) return;
    if (!error) return self->on_message(bytes);
    if (self->close_sent && error == asio::error::operation_aborted) return;
    auto [why, text] = end_of(error, self->stream);
    if (self->close_sent) why = LinkEnd::closed_here;
    self->end(why, std::move(text));
  });
}

void Link::Impl::on_message(std::size_t bytes) {
  last_heard_at = Loop::now();
  if (!stream.got_text()) {
    close_reason = {websocket::close_code::unknown_data, "only text frames are supported"};
    send_close();
    return end(LinkEnd::not_text, "the peer sent a binary frame");
  }
  if (close_reason.code == websocket::close_code::none) {
    on_frame({static_cast<const char*>(in.cdata().data()), bytes});
  }
  if (ended) return;
  in.consume(in.size());
  if (in.capacity() > in_bytes_kept) in.shrink_to_fit();
  read();
}

void Link::Impl::write() {
  writing = true;
  stream.async_write(asio::buffer(*out.front()),
                     [self = shared_from_this()](const Error& error, std::size_t) {
                       self->writing = false;
                       if (self->ended) return;
                       // The pending read fails with the same error and reports it.
                       if (error) return;
                       self->out_bytes -= self->out.front()->size();
                       self->out.pop_front();
                       if (!self->out.empty()) return self->write();
                       if (self->close_reason.code != websocket::close_code::none)
                         self->send_close();
                     });
}

void Link::Impl::send_close() {
  if (std::exchange(close_sent, true)) return;
  stream.async_close(close_reason, [self = shared_from_this()](const Error&) {
    self->end(LinkEnd::closed_here, "this node closed the connection");
  });
}

void Link::Impl::end(LinkEnd why, std::string text) {
  if (std::exchange(ended, true)) return;
  loop.cancel(timer);
  // Keep the queue, because a pending write still refers to its first frame. A pending close frame
  // can still be sent, subject to the stream's own timeout.
  if (why == LinkEnd::frame_too_large || why == LinkEnd::protocol_error) {
    timer = loop.wake_at(Loop::now() + limits.handshake_timeout, [this] { cut(); });
    drain();
  } else if (!close_sent) {
    cut();
  }
  if (!owned || !on_closed) return;
  loop.post([self = shared_from_this(), why, text = std::move(text)] {
    if (self->owned) self->on_closed(why, text);
  });
}

/// Discards whatever the peer is still sending. Otherwise the kernel would send a reset, which
/// could overtake the close frame and its reason.
void Link::Impl::drain() {
  in.clear();
  stream.next_layer().async_read_some(
      in.prepare(in_bytes_kept),
      [self = shared_from_this()](const Error& error, std::size_t bytes) {
        self->drained += bytes;
        if (error || self->drained > drain_bytes_max) return self->cut();
        self->drain();
      });
}

void Link::Impl::cut() {
  loop.cancel(timer);
  stream.next_layer().close();
}

Link::Link(std::shared_ptr<Impl> impl) noexcept : impl_{std::move(impl)} {}
Link::Link() noexcept = default;
Link::Link(Link&&) noexcept = default;

Link& Link::operator=(Link&& other) noexcept {
  Link old{std::exchange(impl_, std::move(other.impl_))};
  return *this;
}

Link::~Link() {
  if (!impl_) return;
  impl_->owned = false;
  impl_->end(LinkEnd::closed_here, {});
}

void Link::start(OnFrame on_frame, OnClosed on_closed) {
  impl_->on_frame = std::move(on_frame);
  impl_->on_closed = std::move(on_closed);
  impl_->read();
}

bool Link::send(std::string frame) {
  return send(std::make_shared<const std::string>(std::move(frame)));
}

bool Link::send(SharedFrame frame) {
  if (!is_open()) return false;
  if (impl_->out.size() == impl_->limits.queue_frames_max ||
      impl_->out_bytes + frame->size() > impl_->limits.queue_bytes_max) {
    impl_->end(
        LinkEnd::queue_full,
        fmt::format(
            "the peer is not keeping up: {} messages ({} bytes in total) are waiting to be sent",
            impl_->out.size(), impl_->out_bytes));
    return false;
  }
  impl_->out_bytes += frame->size();
  impl_->out.push_back(std::move(frame));
  if (!impl_->writing) impl_->write();
  return true;
}

void Link::ping() {
  if (!is_open() || std::exchange(impl_->pinging, true)) return;
  impl_->stream.async_ping({}, [impl = impl_](const Error&) { impl->pinging = false; });
}

void Link::set_ack_timeout(Duration time) {
  if (impl_) impl_->set_ack_timeout(time);
}

void Link::close(std::uint16_t code, std::string_view reason) {
  if (!is_open()) return;
  const auto text = reason.substr(0, close_reason_bytes_max);
  impl_->close_reason = {static_cast<websocket::close_code>(code), {text.data(), text.size()}};
  impl_->timer =
      impl_->loop.wake_at(Loop::now() + impl_->limits.handshake_timeout, [impl = impl_.get()] {
        impl->end(LinkEnd::closed_here,
                  "this node closed the connection; the peer did not acknowledge the close frame");
        impl->cut();
      });
  if (impl_->out.empty()) impl_->send_close();
}

bool Link::is_open() const {
  return impl_ && !impl_->ended && impl_->close_reason.code == websocket::close_code::none;
}
std::uint16_t Link::close_code() const { return impl_->stream.reason().code; }
Instant Link::last_heard_at() const { return impl_->last_heard_at; }
const std::string& Link::remote() const { return impl_->remote; }
std::string Link::local() const {
  Error error;
  const Endpoint at = impl_->stream.next_layer().socket().local_endpoint(error);
  return error ? std::string{} : to_string(at);
}
bool Link::dialled() const { return impl_->dialled; }
trust::Caller Link::caller() const { return impl_->stream.next_layer().caller(); }
std::size_t Link::queued_bytes() const { return impl_->out_bytes; }

void accept_link(Loop& loop, Stream stream, std::string remote, const std::string& request,
                 const LinkLimits& limits, std::function<void(Link)> done) {
  const auto link =
      std::make_shared<Link::Impl>(loop, std::move(stream), std::move(remote), limits, false);
  link->stream.set_option(websocket::stream_base::decorator(
      [](websocket::response_type& answer) { answer.set(http::field::server, "duckduckgoose"); }));
  link->stream.async_accept(asio::buffer(request),
                            [link, done = std::move(done)](const Error& error) {
                              if (!error) done(Link{link});
                            });
}

void dial_link(Loop& loop, Stream stream, std::string remote, const std::string& host,
               const LinkLimits& limits, DialAttempt::OnDone done) {
  const auto link =
      std::make_shared<Link::Impl>(loop, std::move(stream), std::move(remote), limits, true);
  link->stream.set_option(websocket::stream_base::decorator([](websocket::request_type& request) {
    request.set(http::field::user_agent, "duckduckgoose");
  }));
  const auto answer = std::make_shared<websocket::response_type>();
  link->stream.async_handshake(
      *answer, host, "/peer", [link, answer, host, done = std::move(done)](const Error& error) {
        if (!error) return done(Link{link});
        const Stream& below = link->stream.next_layer();
        done(std::unexpected{DialError{DialError::Kind::not_a_peer, host,
                                       why_not_upgraded(error, *answer, below),
                                       below.has_other_secret()}});
      });
}

}  // namespace duckduckgoose::net
