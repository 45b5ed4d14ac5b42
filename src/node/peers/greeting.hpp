#pragma once

#include <cstdint>
#include <string>
#include <variant>

#include "node/context/context.hpp"
#include "node/peers/frame_link.hpp"
#include "wire/frame.hpp"

/// Decides what a link is used for, based on the two nodes' hellos.
namespace duckduckgoose::node {

/// Both nodes are in the same cluster, so the link carries cluster messages.
struct BindLink {};
/// The peer is fresh (not in a cluster yet) and this node is in a cluster, so this node sends what
/// the peer needs to join.
struct WelcomePeer {};
/// This node is fresh (not in a cluster yet). The peer can invite it or answer its join request.
struct AwaitWelcome {};
/// The process has dialled itself.
struct SelfDial {};
/// The link is rejected. `to_peer` and `to_log` are each worded for the node that logs them.
struct RefusePeer {
  CloseCode code = CloseCode::refused;
  std::string to_peer;             ///< The reason in the close frame, which the peer logs.
  std::string to_log;              ///< The reason that this node logs.
  bool is_foreign = false;         ///< The peer is in a different cluster with the same name.
  bool is_other_protocol = false;  ///< The two nodes' versions are incompatible.
  /// True if the rejection is harmless and temporary: a new node has taken over an old node's
  /// address, and receives the connections meant for the old node until the goose replaces the old
  /// node.
  bool is_transient = false;
};
using HelloDecision = std::variant<BindLink, WelcomePeer, AwaitWelcome, SelfDial, RefusePeer>;

/// Decides what a link is used for. `is_remote` is true if the peer is on another machine. In that
/// case neither node is allowed to join the other's cluster with a loopback address, which would
/// lead each machine back to itself.
[[nodiscard]] HelloDecision greet(const wire::Hello& mine, const wire::Hello& theirs,
                                  bool is_remote = false);

/// The rejection for a joining node that was previously a member and is running on an old copy of
/// its data, such as a restored backup.
[[nodiscard]] RefusePeer old_copy_refusal();
/// The rejection for a joining node that would drop the list of disabled services.
[[nodiscard]] RefusePeer too_old_refusal();

/// Returns `message` without its configuration if the peer must not receive the configuration (see
/// wire::supports_config()). None: `message` can be sent as it is.
[[nodiscard]] std::optional<Message> strip_config_for(const wire::Hello& theirs,
                                                      const Message& message);

/// The sequence numbers that the two ends assigned to a link. Each node numbers its links in order,
/// so a newer link has a higher number.
struct LinkSerials {
  /// This node's number for the link, sent in the `link` field of its hello.
  std::uint64_t mine = 0;
  /// The peer's number for the link. 0: the peer does not number its links.
  std::uint64_t theirs = 0;
  bool dialled = false;  ///< True if this node dialled the link.
};

/// Chooses between two links to the same peer: true for `link`, false for `other`. Both nodes make
/// the same choice, because both have seen the hellos on both links. `is_lower` is true if this
/// node has the lower ID.
[[nodiscard]] bool is_preferred(const LinkSerials& link, const LinkSerials& other, bool is_lower);

}  // namespace duckduckgoose::node
