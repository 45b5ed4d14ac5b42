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

/// One link to another node, on which frames are sent.
namespace duckduckgoose::node {

/// The close codes that a node uses: those of RFC 6455 (7.4.1), and one of the protocol's own.
enum class Close : std::uint16_t {
  normal = 1000,
  going_away = 1001,  ///< The node stops.
  /// The nodes have no protocol version in common, or a frame came out of order.
  protocol_error = 1002,
  bad_frame = 1007,  ///< The other node sent something that is no frame.
  refused = 1008,    ///< The other side is of another cluster, or not the right node.
  try_later = 1013,  ///< The node has too many links.
  /// A duplicate: the two nodes use another link between them.
  replaced = 4000,
};

/// Counts over all links: what was wrong with the frames that came, and which messages were sent
/// and received.
struct Counts {
  /// Frames that could not be decoded, or came before a hello.
  std::uint64_t malformed_frames = 0;
  std::uint64_t unknown_frames = 0;  ///< Frames of a type that this version does not know.
  std::uint64_t refused_links = 0;   ///< Links that this node has refused or cut.
  /// Messages of the core that were encoded. A message to many nodes counts once.
  std::uint64_t encoded_messages = 0;
  /// Messages of the core that were sent, by type. A message to many nodes counts once for each.
  wire::Tally sent{};
  wire::Tally received{};  ///< Messages of the core that have come, by type.
};

/// A link that carries frames. It sends a hello at once, expects a hello as the first frame of the
/// other side, and decodes all frames that follow. A malformed frame ends the link. A frame of an
/// unknown type is counted, and answered with `unsupported`. A second hello ends the link.
class FrameLink {
 public:
  struct Listener {
    std::function<void(const wire::Hello&)> on_hello;
    std::function<void(wire::Frame)> on_frame;  ///< Gets all known frames after the hello.
    /// Called once when the link has ended, as the last callback. The text is one sentence without
    /// the name of the other side: "it does not read: ...".
    std::function<void(net::LinkEnd, std::string_view)> on_end;
  };

  /// No callback may destroy this object. No callback is called from inside the constructor, send()
  /// or close().
  FrameLink(net::Loop& loop, net::Link link, const wire::Hello& mine, Counts& counts,
            Listener listener);
  FrameLink(const FrameLink&) = delete;
  FrameLink& operator=(const FrameLink&) = delete;

  /// Queues a frame. Returns false if the link does not take it.
  bool send(std::string frame) { return link_.send(std::move(frame)); }
  bool send(net::Text frame) { return link_.send(std::move(frame)); }
  void ping() { link_.ping(); }
  void limit_acknowledgement(Duration time) { link_.limit_acknowledgement(time); }
  void close(Close why, std::string_view reason);

  /// The hello of the other side. None: it has not come yet.
  [[nodiscard]] const std::optional<wire::Hello>& theirs() const { return theirs_; }
  [[nodiscard]] Instant heard() const { return link_.heard(); }
  [[nodiscard]] bool dialled() const { return link_.dialled(); }
  [[nodiscard]] const std::string& remote() const { return link_.remote(); }
  [[nodiscard]] std::string local() const { return link_.local(); }
  [[nodiscard]] bool open() const { return link_.open(); }
  /// True if one of the two sides has closed the link with this code.
  [[nodiscard]] bool was_closed_with(Close code) const;
  [[nodiscard]] trust::Caller caller() const { return link_.caller(); }

  /// How long the other side has to send its hello before the link is closed.
  static constexpr Duration hello_time = std::chrono::seconds{5};

 private:
  void on_text(std::string_view text);
  void on_first_frame(const wire::Frame& frame);
  void end(net::LinkEnd why, std::string_view text);

  net::Loop& loop_;
  net::Link link_;
  Counts& counts_;
  Listener listener_;
  std::optional<wire::Hello> theirs_;
  /// The code and the reason, if this side has closed the link.
  std::optional<std::pair<Close, std::string>> closed_;
  net::Timer timer_;
};

}  // namespace duckduckgoose::node
