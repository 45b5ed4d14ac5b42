#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/types.hpp"
#include "trust/tls.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::net {

/// One encoded frame, shared by many links.
using SharedFrame = std::shared_ptr<const std::string>;

/// The size limits and timeouts of a link.
struct LinkLimits {
  /// The link is closed if the peer sends a larger frame.
  std::size_t frame_bytes_max = wire::frame_bytes_max;
  /// The link is closed if the send queue exceeds this size.
  std::size_t queue_bytes_max = 1024U * 1024U;
  std::size_t queue_frames_max = 1024;  ///< The same limit, as a number of frames.
  /// The timeout for the WebSocket upgrade, and for the closing handshake.
  Duration handshake_timeout = std::chrono::seconds{5};
  /// The link is closed if the peer sends nothing, not even a pong, for this long.
  Duration idle_timeout = std::chrono::seconds{30};
  /// The link is closed if sent data goes unacknowledged by TCP for this long. 0: the kernel's
  /// default applies. See Link::set_ack_timeout().
  Duration ack_timeout{0};
};

/// Why a link closed.
enum class LinkEnd : std::uint8_t {
  closed_here,      ///< close() was called on this side.
  closed_by_peer,   ///< The peer sent a close frame with its reason.
  lost,             ///< There was no close frame: the peer died or the network failed.
  idle,             ///< Nothing was received for LinkLimits::idle_timeout.
  queue_full,       ///< The peer is reading more slowly than this node is sending.
  frame_too_large,  ///< The peer sent a frame that is longer than LinkLimits::frame_bytes_max.
  not_text,         ///< The peer sent a binary message, which the protocol does not use.
  /// The peer violated the WebSocket protocol (RFC 6455) or sent invalid UTF-8.
  protocol_error,
};

/// A WebSocket connection for text frames, either dialled or accepted. A Link has one owner and is
/// used only on the loop's thread. The destructor closes the connection, but still sends a pending
/// close frame. No callback runs after the destructor.
class Link {
 public:
  struct Impl;
  explicit Link(std::shared_ptr<Impl> impl) noexcept;
  Link() noexcept;  ///< Creates an empty Link, which can only be assigned to.
  Link(Link&&) noexcept;
  Link& operator=(Link&&) noexcept;
  ~Link();

  /// Called with each text message. The view is valid during the call only.
  using OnFrame = std::function<void(std::string_view)>;
  /// Called once when the link closes, as the last callback, and never from inside send() or
  /// close(). `text` gives the reason in one sentence.
  using OnClosed = std::function<void(LinkEnd end, std::string_view text)>;

  /// Starts reading. A callback can do anything with the link, even destroy it.
  void start(OnFrame on_frame, OnClosed on_closed);

  /// Queues a frame. If the queue is full, the link closes with queue_full. Returns false in that
  /// case, or if the link was already closed.
  bool send(std::string frame);
  bool send(SharedFrame frame);

  /// Sends a ping (RFC 6455 5.5.2). The peer's pong updates last_heard_at().
  void ping();

  /// Sets the TCP user timeout: the link closes if the peer's machine does not acknowledge sent
  /// data within `time`. A hung peer process does not trigger the timeout, because its kernel still
  /// acknowledges the data. 0: the kernel's default of about 15 minutes applies.
  void set_ack_timeout(Duration time);

  /// Sends a close frame (RFC 6455 7.4: 1000, 1001, 1002, 1008, ...) after the queued frames.
  /// `reason` is truncated to 123 bytes. Frames that arrive after this call are dropped.
  void close(std::uint16_t code, std::string_view reason);

  [[nodiscard]] bool is_open() const;
  /// The code in the peer's close frame. 0: none has been received.
  [[nodiscard]] std::uint16_t close_code() const;
  [[nodiscard]] Instant last_heard_at() const;      ///< When the last frame, ping or pong arrived.
  [[nodiscard]] const std::string& remote() const;  ///< The peer's IP address and port.
  /// The local IP address and port. Empty once the connection has closed.
  [[nodiscard]] std::string local() const;
  [[nodiscard]] bool dialled() const;  ///< True if this node dialled, and false if it accepted.
  [[nodiscard]] trust::Caller caller() const;  ///< The identity that the peer's certificate proves.
  [[nodiscard]] std::size_t queued_bytes() const;

 private:
  std::shared_ptr<Impl> impl_;
};

}  // namespace duckduckgoose::net
