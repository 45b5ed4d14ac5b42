#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "net/link.hpp"
#include "net/loop.hpp"
#include "wire/frame.hpp"
#include "wire/metrics.hpp"

/// A link that exchanges frames with another node.
namespace duckduckgoose::node {

/// The WebSocket close codes that a node uses. All but the last are from RFC 6455 (7.4.1).
enum class CloseCode : std::uint16_t {
  normal = 1000,
  going_away = 1001,  ///< The node is shutting down.
  /// The nodes have no protocol version in common, or a frame arrived out of order.
  protocol_error = 1002,
  bad_frame = 1007,  ///< The peer sent something that is not a valid frame.
  refused = 1008,    ///< The peer is in another cluster, or is not the expected node.
  too_busy = 1013,   ///< The node has too many links.
  /// The link is a duplicate: the two nodes are using a different one.
  replaced = 4000,
};

/// Counters across all links, for invalid frames and for messages sent and received.
struct LinkCounts {
  /// Frames that could not be decoded, or that arrived before the hello.
  std::uint64_t malformed_frames = 0;
  std::uint64_t unknown_frames = 0;  ///< Frames of a type that this version does not know.
  std::uint64_t refused_links = 0;   ///< Links that this node has rejected or dropped.
  /// Core messages encoded. A broadcast counts once.
  std::uint64_t encoded_messages = 0;
  /// Core messages sent, by type. A broadcast counts once per recipient.
  wire::Tally sent{};
  wire::Tally received{};  ///< Core messages received, by type.
};

/// A link that carries frames. It sends a hello immediately, expects a hello as the peer's first
/// frame, and decodes every frame after that. A malformed frame or a second hello closes the link.
/// A frame of an unknown type is counted and answered with `unsupported`.
class FrameLink {
 public:
  struct Listener {
    std::function<void(const wire::Hello&)> on_hello;
    std::function<void(wire::Frame)> on_frame;  ///< Receives every known frame after the hello.
    /// The final callback, called once when the link has closed. The text is one sentence without
    /// the peer's name or address: "the peer stopped responding".
    std::function<void(net::LinkEnd, std::string_view)> on_end;
  };

  /// Callbacks must not destroy this object. They are never invoked from within the constructor,
  /// send() or close().
  FrameLink(net::Loop& loop, net::Link link, const wire::Hello& mine, LinkCounts& counts,
            Listener listener);
  FrameLink(const FrameLink&) = delete;
  FrameLink& operator=(const FrameLink&) = delete;

  /// Queues a frame. Returns false if the link does not accept it.
  bool send(std::string frame) { return link_.send(std::move(frame)); }
  bool send(net::SharedFrame frame) { return link_.send(std::move(frame)); }
  void ping() { link_.ping(); }
  void set_ack_timeout(Duration time) { link_.set_ack_timeout(time); }
  void close(CloseCode why, std::string_view reason);

  /// The peer's hello. None: it has not arrived yet.
  [[nodiscard]] const std::optional<wire::Hello>& theirs() const { return peer_hello_; }
  [[nodiscard]] Instant last_heard_at() const { return link_.last_heard_at(); }
  [[nodiscard]] bool dialled() const { return link_.dialled(); }
  [[nodiscard]] const std::string& remote() const { return link_.remote(); }
  [[nodiscard]] std::string local() const { return link_.local(); }
  [[nodiscard]] bool is_open() const { return link_.is_open(); }
  /// True if either side closed the link with this code.
  [[nodiscard]] bool was_closed_with(CloseCode code) const;
  [[nodiscard]] trust::Caller caller() const { return link_.caller(); }

  /// How long the peer has to send its hello before the link is closed.
  static constexpr Duration hello_timeout = std::chrono::seconds{5};

 private:
  void on_text(std::string_view text);
  void on_first_frame(const wire::Frame& frame);
  void end(net::LinkEnd why, std::string_view text);

  net::Loop& loop_;
  net::Link link_;
  LinkCounts& counts_;
  Listener listener_;
  std::optional<wire::Hello> peer_hello_;
  /// The close code and reason, if this side closed the link.
  std::optional<std::pair<CloseCode, std::string>> close_reason_;
  net::Timer timer_;
};

/// Reads the hello from a new link, and closes the link with `reason`. No hello is sent, so the
/// peer learns nothing about this node and keeps any other link to it. `on_hello` is not called if
/// the peer sends no hello. The caller must keep `link` in place,
/// and destroy it when it has waited long enough.
void read_hello_only(net::Link& link, std::string reason,
                     std::function<void(const wire::Hello&)> on_hello);

}  // namespace duckduckgoose::node
