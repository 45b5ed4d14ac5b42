#include "net/stream.hpp"

#include <netinet/tcp.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <optional>
#include <span>

namespace duckduckgoose::net {
namespace {

using trust::Tls;
using Progress = std::expected<Tls::Progress, std::string>;

constexpr std::size_t record_bytes_max = 16'384;  // RFC 8446 5.1

asio::socket_base::wait_type wait_for(Tls::Need need) {
  return need == Tls::Need::write ? asio::socket_base::wait_write : asio::socket_base::wait_read;
}

bool must_wait(const Progress& progress) {
  return progress && (progress->need == Tls::Need::read || progress->need == Tls::Need::write);
}

/// Joins all pieces, so that a frame and its header go out in one TLS record and not in two
/// packets.
std::string joined(const BufferList& pieces) {
  std::string bytes;
  for (const asio::const_buffer& piece : pieces) {
    const std::size_t room = record_bytes_max - bytes.size();
    bytes.append(static_cast<const char*>(piece.data()), std::min(piece.size(), room));
  }
  return bytes;
}

}  // namespace

void clamp_mss(int socket, const Endpoint& endpoint) {
  constexpr int bytes = 1280 - 40 - 20;  // minus the IPv6 and TCP headers
  if (endpoint.address().is_loopback()) return;
  setsockopt(socket, IPPROTO_TCP, TCP_MAXSEG, &bytes, sizeof bytes);
}

/// Pending operations hold only a weak pointer to this, because the connection might be gone by the
/// time the socket is ready.
struct Stream::Impl : std::enable_shared_from_this<Stream::Impl> {
  explicit Impl(Socket connected) : socket{std::move(connected)} {}

  void peek(OnPeek done);
  void add_step(FairScheduler& scheduler, FairScheduler::Priority priority);
  void do_handshake(FairScheduler& scheduler, FairScheduler::Priority priority);
  template <class Step>
  void carry_out(Step step, Done done, bool is_first = true);
  [[nodiscard]] Error judge(const Progress& progress);

  Socket socket;
  std::optional<Tls> tls;
  OnHandshake on_handshake;
  trust::Caller caller;
  std::string tls_error;
  bool has_other_secret = false;
};

void Stream::Impl::peek(OnPeek done) {
  socket.async_wait(
      Socket::wait_read, [weak = weak_from_this(), done = std::move(done)](Error error) mutable {
        const auto self = weak.lock();
        if (!self) return;
        char first = 0;
        if (!error) {
          self->socket.receive(asio::buffer(&first, 1), asio::socket_base::message_peek, error);
        }
        if (error == asio::error::would_block) return self->peek(std::move(done));
        done(error, first);
      });
}

void Stream::Impl::add_step(FairScheduler& scheduler, FairScheduler::Priority priority) {
  scheduler.add(priority, [weak = weak_from_this(), &scheduler, priority] {
    if (const auto self = weak.lock()) self->do_handshake(scheduler, priority);
  });
}

void Stream::Impl::do_handshake(FairScheduler& scheduler, FairScheduler::Priority priority) {
  if (!tls) return;  // closed
  const Progress progress = tls->do_handshake();
  if (must_wait(progress)) {
    socket.async_wait(wait_for(progress->need), [weak = weak_from_this(), &scheduler,
                                                 priority](const Error& error) {
      const auto self = weak.lock();
      if (!self || error) return;
      self->add_step(scheduler, std::min(priority, FairScheduler::Priority::in_progress));
    });
    return on_handshake(Handshake::in_progress);
  }
  OnHandshake done =
      std::exchange(on_handshake, nullptr);  // the callback might destroy the connection
  has_other_secret = tls->has_other_secret();
  if (!progress) return done(std::unexpected{progress.error()});
  if (progress->need == Tls::Need::eof) {
    return done(std::unexpected{std::string{"closed the connection during the TLS handshake"}});
  }
  caller = tls->caller();
  done(Handshake::done);
}

/// Retries `step` each time the socket becomes ready, until the step completes.
template <class Step>
void Stream::Impl::carry_out(Step step, Done done, bool is_first) {
  if (!tls) return done(asio::error::operation_aborted, 0);  // finish() was called during the wait
  const Progress progress = step(*tls);
  if (must_wait(progress)) {
    return socket.async_wait(wait_for(progress->need),
                             [weak = weak_from_this(), step = std::move(step),
                              done = std::move(done)](const Error& error) mutable {
                               const auto self = weak.lock();
                               if (error || !self) return done(asio::error::operation_aborted, 0);
                               self->carry_out(std::move(step), std::move(done), false);
                             });
  }
  const Error error = judge(progress);
  const std::size_t bytes = progress ? progress->bytes : 0;
  if (!is_first) return done(error, bytes);
  // Never call `done` from inside the call that started the operation.
  asio::post(socket.get_executor(),
             [done = std::move(done), error, bytes]() mutable { done(error, bytes); });
}

Stream::Error Stream::Impl::judge(const Progress& progress) {
  if (!progress) {
    tls_error = progress.error();
    has_other_secret = tls->has_other_secret();
    return asio::error::connection_reset;
  }
  return progress->need == Tls::Need::eof ? Error{asio::error::eof} : Error{};
}

Stream::Stream(Socket socket) : impl_{std::make_shared<Impl>(std::move(socket))} {}
Stream::Stream(Stream&&) noexcept = default;
Stream& Stream::operator=(Stream&&) noexcept = default;
Stream::~Stream() = default;

void Stream::peek(OnPeek done) { impl_->peek(std::move(done)); }

void Stream::start_tls(FairScheduler& scheduler, FairScheduler::Priority priority,
                       const trust::Credentials& credentials, Tls::Side side,
                       OnHandshake on_handshake) {
  impl_->on_handshake = std::move(on_handshake);
  scheduler.add(priority, [weak = std::weak_ptr{impl_}, &scheduler, priority, credentials, side] {
    const auto self = weak.lock();
    if (!self || !self->socket.is_open()) return;
    self->tls.emplace(credentials, self->socket.native_handle(), side);
    self->do_handshake(scheduler, priority);
  });
}

trust::Caller Stream::caller() const { return impl_->caller; }
const std::string& Stream::tls_error() const { return impl_->tls_error; }
bool Stream::has_other_secret() const { return impl_->has_other_secret; }
bool Stream::is_cut_off() const { return impl_->tls && impl_->tls->is_cut_off(); }
Socket& Stream::socket() { return impl_->socket; }
Stream::executor_type Stream::get_executor() { return impl_->socket.get_executor(); }

void Stream::read(asio::mutable_buffer into, Done done) {
  if (!impl_->tls) return impl_->socket.async_read_some(into, std::move(done));
  const std::span<char> room{static_cast<char*>(into.data()), into.size()};
  impl_->carry_out([room](Tls& tls) { return tls.read(room); }, std::move(done));
}

void Stream::write(const BufferList& bytes, Done done) {
  if (!impl_->tls) return impl_->socket.async_write_some(bytes, std::move(done));
  impl_->carry_out([text = joined(bytes)](Tls& tls) { return tls.write(text); }, std::move(done));
}

std::size_t Stream::write_some(std::string_view bytes, Error& error) {
  if (!impl_->tls) return impl_->socket.write_some(asio::buffer(bytes), error);
  std::size_t sent = 0;
  while (sent < bytes.size() && !error) {
    const Progress progress = impl_->tls->write(bytes.substr(sent, record_bytes_max));
    if (must_wait(progress)) break;
    error = impl_->judge(progress);
    if (progress) sent += progress->bytes;
  }
  return sent;
}

void Stream::finish() {
  if (impl_->tls) impl_->tls->finish();
  impl_->tls.reset();  // the rest is read without TLS
  Error ignored;       // the connection might already be closed
  impl_->socket.shutdown(asio::socket_base::shutdown_send, ignored);
}

void Stream::close() {
  impl_->tls.reset();
  Error ignored;
  impl_->socket.close(ignored);
}

}  // namespace duckduckgoose::net
