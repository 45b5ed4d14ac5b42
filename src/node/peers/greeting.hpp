#pragma once

#include <cstdint>
#include <string>
#include <variant>

#include "node/context/context.hpp"
#include "node/peers/frame_link.hpp"
#include "wire/frame.hpp"

/// Decides what a link is used for, by the hellos of its two nodes.
namespace duckduckgoose::node {

/// Both nodes are in the same cluster. The link is used for its messages.
struct BindLink {};
/// The other node is fresh (in no cluster yet), and this node is in a cluster. This node sends what
/// the other node needs to join.
struct WelcomePeer {};
/// This node is fresh (in no cluster yet). The other node may invite it, or answer its request to
/// join.
struct AwaitWelcome {};
/// The process has dialled itself.
struct SelfDial {};
/// The link is refused. Each of the texts `to_peer` and `here` is worded for the node that logs it.
struct RefusePeer {
  Close code = Close::refused;
  std::string to_peer;             ///< The reason in the close frame, which the other node logs.
  std::string here;                ///< The reason for the log of this node.
  bool is_foreign = false;         ///< The other node is in another cluster of the same name.
  bool is_other_protocol = false;  ///< The two nodes have no protocol version in common.
  /// True if the refusal is harmless and temporary: a new node has taken over the address of an old
  /// one, and is dialled in its place until the goose has replaced the old node.
  bool is_passing = false;
};
using Greeting = std::variant<BindLink, WelcomePeer, AwaitWelcome, SelfDial, RefusePeer>;

/// Decides by the two hellos what a link is used for. `is_apart` is true if the other node is on
/// another machine. In that case neither node may join the other's cluster under a loopback
/// address, because each machine would reach only itself there.
[[nodiscard]] Greeting greet(const wire::Hello& mine, const wire::Hello& theirs,
                             bool is_apart = false);

/// The refusal for a node that wants to join, but was a member before and runs on an old copy of
/// its data, such as a restored backup.
[[nodiscard]] RefusePeer old_copy();
/// The refusal of a joining node that would drop the list of disabled services.
[[nodiscard]] RefusePeer too_old_to_join();

/// Returns `message` without its configuration if the peer must not receive that (see
/// wire::can_carry()). None: `message` can be sent as it is.
[[nodiscard]] std::optional<Message> reduced_for(const wire::Hello& theirs, const Message& message);

/// The number of a link at each of its two nodes. Each node counts its links, so a newer link has a
/// higher number.
struct LinkOrigin {
  /// The number that this node has given the link, in the `link` field of its hello.
  std::uint64_t mine = 0;
  /// The number that the other node has given the link. 0: that node does not count its links.
  std::uint64_t theirs = 0;
  bool dialled = false;  ///< True if this node has dialled the link.
};

/// Chooses between two links that connect the same two nodes: true for `link`, false for `other`.
/// Both nodes make the same choice, because both know the hellos of both links. `is_lower` is true
/// if this node has the lower id.
[[nodiscard]] bool is_preferred(const LinkOrigin& link, const LinkOrigin& other, bool is_lower);

}  // namespace duckduckgoose::node
