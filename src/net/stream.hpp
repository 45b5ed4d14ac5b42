#pragma once

#include <array>
#include <boost/asio/buffer.hpp>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "net/loop_impl.hpp"
#include "trust/tls.hpp"

/// Private to src/net: one connection, with the operations that Asio and Beast need.
namespace duckduckgoose::net {

/// Holds up to the first 16 buffers of any Asio buffer sequence. Beast uses many sequence types,
/// and converting them to this one means that Stream::write() does not have to be a template.
class BufferList {
 public:
  template <class Buffers>
  explicit BufferList(const Buffers& buffers) {
    const auto end = asio::buffer_sequence_end(buffers);
    for (auto it = asio::buffer_sequence_begin(buffers); it != end && count_ < all_.size(); ++it) {
      all_.at(count_++) = asio::const_buffer{*it};
    }
  }
  [[nodiscard]] const asio::const_buffer* begin() const { return all_.data(); }
  [[nodiscard]] const asio::const_buffer* end() const { return all_.data() + count_; }

 private:
  std::array<asio::const_buffer, 16> all_;  // an upgrade request has twelve pieces
  std::size_t count_ = 0;
};

/// Keeps the TCP packets of `socket` within 1280 bytes, which every network can carry (RFC 8200,
/// 5). Some tunnels silently drop larger packets, so without this limit only small messages would
/// arrive. Call this before connecting to or listening on `end`. Accepted connections inherit the
/// limit from the listening socket. Does nothing if `end` is a loopback address.
void clamp_mss(int socket, const Endpoint& endpoint);

/// A plaintext or TLS connection. One type covers both, so that Beast's WebSocket, which takes a
/// minute to compile, is instantiated only once.
class Stream {
 public:
  using Error = boost::system::error_code;
  using Done = std::move_only_function<void(const Error& error, std::size_t bytes)>;
  using executor_type = Executor;

  explicit Stream(Socket socket);
  Stream(Stream&&) noexcept;
  Stream& operator=(Stream&&) noexcept;
  ~Stream();  ///< Closes the connection.

  /// The callback for peek(), which waits for the peer's first byte without consuming it.
  using OnPeek = std::move_only_function<void(const Error& error, char first)>;
  void peek(OnPeek done);

  enum class Handshake : std::uint8_t {
    /// The handshake is waiting for the peer. This can be reported several times.
    in_progress,
    done,
  };
  /// Reports the progress of the TLS handshake. The error is a sentence without a subject, so that
  /// the caller can prefix the peer's address.
  using OnHandshake = std::move_only_function<void(std::expected<Handshake, std::string>)>;
  /// Starts the TLS handshake. All later reads and writes use TLS. If this side closes the
  /// connection before the handshake ends, `on_handshake` is not called.
  void start_tls(FairScheduler& scheduler, FairScheduler::Priority priority,
                 const trust::Credentials& credentials, trust::Tls::Side side,
                 OnHandshake on_handshake);
  /// The identity that the peer's certificate proves. Without TLS, the role is `anonymous`
  /// (unauthenticated).
  [[nodiscard]] trust::Caller caller() const;
  /// Why TLS failed, as a sentence without its subject (the peer). Empty: TLS has not failed.
  [[nodiscard]] const std::string& tls_error() const;
  /// True if TLS has failed, in the handshake or later, because the two sides have different
  /// secrets.
  [[nodiscard]] bool has_other_secret() const;
  /// True if the cause of tls_error() is that the underlying connection was closed or broke.
  [[nodiscard]] bool is_cut_off() const;

  [[nodiscard]] Socket& socket();
  [[nodiscard]] executor_type get_executor();

  template <class Buffers, class Handler>
  void async_read_some(const Buffers& into, Handler&& done) {
    read(*asio::buffer_sequence_begin(into), Done{std::forward<Handler>(done)});
  }
  template <class Buffers, class Handler>
  void async_write_some(const Buffers& bytes, Handler&& done) {
    write(BufferList{bytes}, Done{std::forward<Handler>(done)});
  }

  /// Sends as much as possible without blocking, and returns the number of bytes sent. The caller
  /// must send the remainder before anything else.
  std::size_t write_some(std::string_view bytes, Error& error);

  /// Shuts down the sending direction, so that the other side sees the end of the stream. The
  /// caller must discard all bytes that it reads after this call.
  void finish();

  void close();
  friend void beast_close_socket(Stream& stream) {
    stream.close();
  }  // called by Beast when the peer times out

 private:
  void read(asio::mutable_buffer into, Done done);
  void write(const BufferList& bytes, Done done);

  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace duckduckgoose::net
