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
/// The link is refused. In `to_peer` and `here`, the words "this node" mean the node that logs the
/// text, and "it" means the other node.
struct RefusePeer {
  Close code = Close::refused;
  std::string to_peer;             ///< The reason in the close frame, which the other node logs.
  std::string here;                ///< The reason for the log of this node.
  bool is_foreign = false;         ///< The other node is in another cluster of the same name.
  bool is_other_protocol = false;  ///< The two nodes have no protocol version in common.
  /// True if the refusal is harmless and ends by itself: a host has come back with a new node, and
  /// others still look for the old one until the goose has replaced it.
  bool is_passing = false;
};
using Greeting = std::variant<BindLink, WelcomePeer, AwaitWelcome, SelfDial, RefusePeer>;

/// Decides by the two hellos what a link is used for. `is_apart` is true if the other node is on
/// another machine. In that case neither node may join the other's cluster under a loopback
/// address, because each machine would reach only itself there.
[[nodiscard]] Greeting greet(const wire::Hello& mine, const wire::Hello& theirs,
                             bool is_apart = false);

/// The answer to a node that wants to join with data from before the cluster was founded.
[[nodiscard]] RefusePeer old_copy();

/// The number of a link at each of its two nodes. Each node counts its links, so a newer link has a
/// higher number.
struct LinkOrigin {
  /// The `link` field of this node's hello.
  std::uint64_t mine = 0;
  /// `link` of the other node's hello. 0: that node does not count its links.
  std::uint64_t theirs = 0;
  bool dialled = false;  ///< True if this node has dialled the link.
};

/// True if `link` is to be used rather than `other`, of two links between the same nodes. Both
/// nodes come to the same answer, because both know all four hellos. `is_lower`: this node has the
/// lower id.
[[nodiscard]] bool is_preferred(const LinkOrigin& link, const LinkOrigin& other, bool is_lower);

}  // namespace duckduckgoose::node
