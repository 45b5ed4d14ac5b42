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

/// The first buffers of a list of buffers. Beast has a type of its own for each such list, and this
/// is one type for all.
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

/// Keeps the packets of a connection below 1280 bytes, which every network carries (RFC 8200, 5).
/// Some tunnels lose larger ones without a word, and then only small messages arrive. To be called
/// before the socket connects to `end`, or listens there. Connections take it from the socket that
/// listens. Loopback has no such limit.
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

  /// Waits for the first byte from the other side, and leaves that byte to be read.
  using OnFirst = std::move_only_function<void(const Error& error, char first)>;
  void peek(OnFirst done);

  enum class Handshake : std::uint8_t {
    begun,  ///< The other side must send something next. May come several times.
    done,
  };
  /// The error is a sentence without a subject.
  using OnHandshake = std::move_only_function<void(std::expected<Handshake, std::string>)>;
  /// Puts everything that follows inside TLS. If the connection is closed here before the handshake
  /// ends, `on_handshake` is not called.
  void secure(FairScheduler& scheduler, FairScheduler::Rank rank,
              const trust::Credentials& credentials, trust::Tls::Side side,
              OnHandshake on_handshake);
  /// The identity of the other side. Without TLS its role is `stranger`.
  [[nodiscard]] trust::Caller caller() const;
  /// Why TLS has failed, as a sentence without a subject. Empty: it has not failed.
  [[nodiscard]] const std::string& trouble() const;
  /// True if TLS has failed, in the handshake or later, because the two sides have different
  /// secrets.
  [[nodiscard]] bool has_other_secret() const;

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

  /// Tells the other side that nothing more comes. Bytes that are read after this must be dropped.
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
