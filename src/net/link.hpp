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
using Text = std::shared_ptr<const std::string>;

/// All limits of a link.
struct LinkLimits {
  /// A longer frame from the peer ends the link.
  std::size_t frame_bytes_max = wire::frame_bytes_max;
  /// The link ends if more bytes than this wait to be sent.
  std::size_t queue_bytes_max = 1024U * 1024U;
  std::size_t queue_frames_max = 1024;  ///< The link ends if more frames than this wait to be sent.
  /// The timeout for the WebSocket upgrade, and for the closing handshake.
  Duration handshake_time = std::chrono::seconds{5};
  /// The link ends if the peer is silent for this time, even to pings.
  Duration idle_time = std::chrono::seconds{30};
  /// The link ends if TCP gets no acknowledgement for sent data for this time. 0: the kernel's
  /// default applies. See Link::limit_acknowledgement().
  Duration acknowledgement_time{0};
};

/// Why a link ended.
enum class LinkEnd : std::uint8_t {
  closed_here,     ///< close() was called here.
  closed_by_peer,  ///< The peer sent a close frame with its reason.
  lost,            ///< The connection ended without a close frame: the process or the network died.
  idle,            ///< Nothing was heard for LinkLimits::idle_time.
  queue_full,      ///< The peer reads slower than this node sends.
  frame_too_large,  ///< The peer sent a frame that is longer than LinkLimits::frame_bytes_max.
  not_text,         ///< The peer sent a binary message. The protocol has none.
  /// The peer broke the WebSocket protocol (RFC 6455), or sent text that is not UTF-8.
  protocol_error,
};

/// One WebSocket connection for text frames. The dialling side and the accepting side both use this
/// class. A Link has one owner, and is used only on the loop's thread. The destructor ends the
/// connection, but a pending close frame is still sent. No callback is called after the destructor.
class Link {
 public:
  struct Impl;
  explicit Link(std::shared_ptr<Impl> impl) noexcept;
  Link() noexcept;  ///< Makes an empty Link, which can only be assigned to.
  Link(Link&&) noexcept;
  Link& operator=(Link&&) noexcept;
  ~Link();

  /// Called with each text message. The view is valid during the call only.
  using OnFrame = std::function<void(std::string_view)>;
  /// The callback for the end of the link. It is called once, as the last callback, and never from
  /// inside send() or close(). `text` gives the reason in one sentence.
  using OnClosed = std::function<void(LinkEnd end, std::string_view text)>;

  /// Begins to read. A callback may do anything with the link, also destroy it.
  void start(OnFrame on_frame, OnClosed on_closed);

  /// Queues one frame. If the queue is full, the link ends with queue_full. False: the frame was
  /// not queued, for that reason or because the link had ended.
  bool send(std::string frame);
  bool send(Text frame);

  /// Sends a ping (RFC 6455 5.5.2). The peer's pong updates heard().
  void ping();

  /// Sets the TCP user timeout: the link ends if the peer's machine does not acknowledge sent data
  /// within `time`. A hung peer process does not trigger this timeout, because its kernel still
  /// acknowledges. 0: the kernel's default applies, some 15 minutes.
  void limit_acknowledgement(Duration time);

  /// Sends a close frame (RFC 6455 7.4: 1000, 1001, 1002, 1008, ...) after the queued frames.
  /// `reason` is cut to 123 bytes. Frames that arrive after this call are dropped.
  void close(std::uint16_t code, std::string_view reason);

  [[nodiscard]] bool open() const;
  /// The code in the peer's close frame. 0: no close frame has come.
  [[nodiscard]] std::uint16_t close_code() const;
  [[nodiscard]] Instant heard() const;              ///< When the last frame, ping or pong came.
  [[nodiscard]] const std::string& remote() const;  ///< The peer's numeric address and port.
  /// The numeric address and port of this side. Empty once the connection has ended.
  [[nodiscard]] std::string local() const;
  [[nodiscard]] bool dialled() const;  ///< True if this node dialled, and false if it accepted.
  [[nodiscard]] trust::Caller caller() const;  ///< The identity that the peer's certificate proves.
  [[nodiscard]] std::size_t queued_bytes() const;

 private:
  std::shared_ptr<Impl> impl_;
};

}  // namespace duckduckgoose::net
