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

/// A buffer sequence that holds up to the first 16 buffers of any Asio buffer sequence. Beast uses
/// many sequence types, and Pieces converts them all to one type, so Stream::write() need not be a
/// template.
class Pieces {
 public:
  template <class Buffers>
  explicit Pieces(const Buffers& buffers) {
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

/// Limits the TCP packets of `socket` to less than 1280 bytes, which every network carries (RFC
/// 8200, 5). Some tunnels silently drop larger packets, so that only small messages would arrive.
/// Call this before the socket connects to `end`, or listens at `end`. Accepted connections inherit
/// the limit from the listening socket. If `end` is loopback, no limit is set.
void keep_packets_small(int socket, const Endpoint& end);

/// One connection, plain or inside TLS. Both have the same type, so that Beast's WebSocket is
/// compiled only once: that takes a minute.
class Stream {
 public:
  using Error = boost::system::error_code;
  using Done = std::move_only_function<void(const Error& error, std::size_t bytes)>;
  using executor_type = Executor;

  explicit Stream(Socket socket);
  Stream(Stream&&) noexcept;
  Stream& operator=(Stream&&) noexcept;
  ~Stream();  ///< Ends the connection.

  /// The callback of peek(). peek() waits for the first byte from the other side, and does not
  /// consume that byte.
  using OnFirst = std::move_only_function<void(const Error& error, char first)>;
  void peek(OnFirst done);

  enum class Handshake : std::uint8_t {
    /// The TLS handshake waits for data from the other side. This state may be reported several
    /// times.
    begun,
    done,
  };
  /// The callback for the progress of the TLS handshake. The error is a sentence without its
  /// subject, so that the caller can put the peer's address in front.
  using OnHandshake = std::move_only_function<void(std::expected<Handshake, std::string>)>;
  /// Starts the TLS handshake. All later reads and writes use TLS. If this side closes the
  /// connection before the handshake ends, `on_handshake` is not called.
  void secure(FairScheduler& scheduler, FairScheduler::Rank rank,
              const trust::Credentials& credentials, trust::Tls::Side side,
              OnHandshake on_handshake);
  /// Returns the identity that the other side's certificate proves. Without TLS the role is
  /// `stranger`, which means not authenticated.
  [[nodiscard]] trust::Caller caller() const;
  /// Returns why TLS has failed, as a sentence without its subject (the peer). Empty: TLS has not
  /// failed.
  [[nodiscard]] const std::string& trouble() const;
  /// True if TLS has failed, in the handshake or later, because the two sides have different
  /// secrets.
  [[nodiscard]] bool has_other_secret() const;
  /// True if the cause of trouble() is that the underlying connection was closed or broke.
  [[nodiscard]] bool is_cut_off() const;

  [[nodiscard]] Socket& socket();
  [[nodiscard]] executor_type get_executor();

  template <class Buffers, class Handler>
  void async_read_some(const Buffers& into, Handler&& done) {
    read(*asio::buffer_sequence_begin(into), Done{std::forward<Handler>(done)});
  }
  template <class Buffers, class Handler>
  void async_write_some(const Buffers& bytes, Handler&& done) {
    write(Pieces{bytes}, Done{std::forward<Handler>(done)});
  }

  /// Sends as much as it can without waiting, and returns how many bytes that were. The caller must
  /// send the rest next.
  std::size_t write_some(std::string_view bytes, Error& error);

  /// Shuts down the sending direction, so that the other side sees the end of the stream. The
  /// caller must discard all bytes that it reads after this call.
  void finish();

  void close();
  friend void beast_close_socket(Stream& stream) {
    stream.close();
  }  // Beast calls it for a peer that is silent

 private:
  void read(asio::mutable_buffer into, Done done);
  void write(const Pieces& bytes, Done done);

  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace duckduckgoose::net
