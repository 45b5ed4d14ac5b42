#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "names/messages.hpp"
#include "raft/message.hpp"
#include "wire/error.hpp"

/// The protocol between nodes. Each WebSocket text frame is one JSON object. docs/protocol.md is
/// the specification.
namespace duckduckgoose::wire {

/// The lowest and the highest protocol version that a node speaks.
struct ProtocolRange {
  std::uint32_t min = 1;
  std::uint32_t max = 1;
  bool operator==(const ProtocolRange&) const = default;
};

/// The versions that this release speaks. CONTRIBUTING.md says when they change.
[[nodiscard]] ProtocolRange supported_protocol();

/// The highest version that both nodes speak. None: there is no such version.
[[nodiscard]] std::optional<std::uint32_t> negotiate(ProtocolRange mine, ProtocolRange theirs);

/// The first protocol version in which a configuration can list disabled services.
inline constexpr std::uint32_t disable_min_version = 2;

/// The first protocol version in which a goose limits its grants (docs/protocol.md, rule N14).
inline constexpr std::uint32_t grant_limit_min_version = 2;

/// False if a node that speaks `theirs` must not receive `config`. Such a node would drop the list
/// of disabled services, and then forward the rest under the same stamp (docs/protocol.md,
/// rule N13).
[[nodiscard]] inline bool supports_config(ProtocolRange theirs, const Configuration& config) {
  return theirs.max >= disable_min_version || config.disabled.empty();
}

/// What a node sends while it is waiting to bootstrap a cluster with other nodes (the founders):
/// the time of its first start, and the settings on which all founders must agree.
struct Founding {
  std::uint64_t born = 0;            ///< When the node's id was generated, in Unix milliseconds.
  std::vector<std::string> slots{};  ///< The host:port of every founder, sorted.
  /// The new cluster's election timeout.
  Duration promise = promise_default;
  Limits limits{};
  bool operator==(const Founding&) const = default;
};

/// The first frame that each side sends on a link. It identifies the sender.
struct Hello {
  ProtocolRange protocol = supported_protocol();
  /// The sender's properties, such as its host and priority, as a list of strings (see
  /// membership::Profile). A receiver is free to ignore them.
  std::vector<std::string> features{};
  std::string version{};  ///< The sender's software version, for display only.
  /// The name of the sender's cluster, or of the cluster that it wants to join.
  std::string cluster = "default";
  /// None: the sender has not joined a cluster yet.
  std::optional<ClusterId> cluster_id{};
  Incarnation incarnation{};
  /// How many times the sender has saved its state (Record::saves). The receiver uses this to
  /// detect a node running on a stale copy of its data directory (docs/protocol.md, rule 9).
  std::uint64_t saves = 0;
  std::string address{};  ///< The sender's advertised address.
  bool may_lead = true;
  std::optional<NodeId> to{};  ///< The node that the sender wants to reach, if known.
  /// This link's sequence number since the sender started. It identifies the newer of two links
  /// between the same nodes. 0: the sender does not number its links.
  std::uint64_t link = 0;
  /// Set only if the sender has not joined a cluster yet and is bootstrapping one with other nodes.
  std::optional<Founding> founding{};
  bool operator==(const Hello&) const = default;
};

/// The goose's id and address.
struct KnownGoose {
  NodeId id{};
  std::string address{};
  bool operator==(const KnownGoose&) const = default;
};

/// The response to a Hello from a node that has not joined a cluster yet. It describes the sender's
/// cluster, if any, so that the receiver can join it.
struct Welcome {
  struct Enrolment {
    ClusterId cluster_id{};
    Configuration config{};
    bool operator==(const Enrolment&) const = default;
  };
  std::string cluster = "default";
  /// The cluster to join. None: the sender has not joined one either.
  std::optional<Enrolment> enrolment{};
  /// None: the sender sees no goose.
  std::optional<KnownGoose> goose{};
  bool operator==(const Welcome&) const = default;
};

/// Asks a node that has not joined a cluster yet to join the one at `address`.
struct Invite {
  std::string address{};
  bool operator==(const Invite&) const = default;
};

/// An HTTP request that a duck forwards to the goose over their link. The receiver never forwards a
/// Call again.
struct Call {
  /// Identifies the call on this link. The Reply carries the same id.
  std::uint64_t id = 0;
  std::string method{};  ///< "GET", "POST" or "DELETE".
  std::string target{};  ///< The HTTP request target: "/members/9f3c1a7be204d856".
  std::string body{};    ///< JSON text, or empty.
  bool operator==(const Call&) const = default;
};
/// The goose's response to a Call.
struct Reply {
  std::uint64_t id = 0;
  std::uint32_t status = 0;  ///< The HTTP status code.
  std::string body{};        ///< JSON text, or empty.
  bool operator==(const Reply&) const = default;
};

/// The response to a frame of an unknown type.
struct Unsupported {
  std::string type{};
  bool operator==(const Unsupported&) const = default;
};

/// The information about services ("names", see `run --name`) that is piggybacked on a Raft
/// message. Programs that do not support services ignore it.
struct NamePayload {
  /// The key `names`: a RenewResponse on a heartbeat, or a RenewRequest on a heartbeat_reply.
  std::variant<std::monostate, names::RenewRequest, names::RenewResponse> renewal{};
  bool is_cautious = false;  ///< On a heartbeat: see docs/protocol.md, rule N15.
  /// On a vote_reply: the result of names::GrantHistory::grants_left().
  std::optional<Duration> grants_left{};
  /// On a vote_reply: the latest turn of each name that the voter knows of (rules N17, N18).
  std::optional<std::vector<names::OtherTurn>> turns{};
  std::optional<names::DelayList> delayed{};  ///< On a heartbeat: see rule N19.
  bool operator==(const NamePayload&) const = default;
};

/// A Raft message in its wire form, without cluster, sender or receiver. The link's Hello frames
/// have already established those, and to_message() adds them.
struct WireMessage {
  std::uint64_t saves = 0;
  Term term{};
  ConfigVersion stamp{};
  std::optional<Configuration> config{};
  Body body{};
  NamePayload name_payload{};
  bool operator==(const WireMessage&) const = default;
};

/// A well-formed frame of an unknown type. The node counts it and responds with Unsupported.
struct UnknownFrame {
  std::string type{};
  bool operator==(const UnknownFrame&) const = default;
};

/// All kinds of frames. A RenewRequest or RenewResponse is usually piggybacked on a heartbeat or
/// its reply, and is a separate frame only if it cannot wait for a heartbeat.
using Frame = std::variant<Hello, Welcome, Invite, Call, Reply, Unsupported, names::RenewRequest,
                           names::RenewResponse, WireMessage, UnknownFrame>;

/// Decodes one frame. Safe for arbitrary input. After an error, the caller just closes the link.
[[nodiscard]] std::expected<Frame, WireError> decode_frame(std::string_view text);

/// The nodes at the two ends of a link, according to their hellos.
struct LinkEnds {
  /// The peer's cluster. 0: the peer has not joined one yet.
  ClusterId cluster{};
  Incarnation from{};  ///< The peer's process.
  NodeId to{};         ///< The id of this node.
  bool operator==(const LinkEnds&) const = default;
};

/// Completes a received message with the cluster, sender and receiver from the link's `ends`.
[[nodiscard]] Message to_message(WireMessage wire_message, const LinkEnds& ends);

/// Encodes a frame for decode_frame(). The result fits in `frame_bytes_max` as long as its strings
/// are within their limits. Invalid UTF-8 is replaced with U+FFFD.
[[nodiscard]] std::string encode(const Hello& hello);
[[nodiscard]] std::string encode(const Welcome& welcome);
[[nodiscard]] std::string encode(const Invite& invite);
[[nodiscard]] std::string encode(const Call& call);
[[nodiscard]] std::string encode(const Reply& reply);
[[nodiscard]] std::string encode(const Unsupported& unsupported);
[[nodiscard]] std::string encode(const names::RenewRequest& request);
[[nodiscard]] std::string encode(const names::RenewResponse& response);
/// Encodes a Raft message without `cluster`, `from` and `to`, which the link's LinkEnds supply.
[[nodiscard]] std::string encode(const Message& message, const NamePayload& name_payload = {});

/// The type of a message's frame: "heartbeat", "vote_reply".
[[nodiscard]] std::string_view type_of(const Body& body);

/// A refusal's JSON string: "old_copy".
[[nodiscard]] std::string_view enum_name(Refusal refusal);

}  // namespace duckduckgoose::wire
