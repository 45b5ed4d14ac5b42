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
[[nodiscard]] ProtocolRange protocol_spoken();

/// The highest version that both nodes speak. None: there is no such version.
[[nodiscard]] std::optional<std::uint32_t> agree(ProtocolRange mine, ProtocolRange theirs);

/// The first protocol version in which a configuration can list disabled services.
inline constexpr std::uint32_t disabled_since = 2;

/// The first protocol version in which a goose limits its grants (docs/protocol.md, rule N14).
inline constexpr std::uint32_t grant_limit_since = 2;

/// False if a node that speaks `theirs` must not receive `config`. It would drop the list of
/// disabled services, and then forward the rest under the same stamp (docs/protocol.md, rule N13).
[[nodiscard]] inline bool can_carry(ProtocolRange theirs, const Configuration& config) {
  return theirs.max >= disabled_since || config.disabled.empty();
}

/// The data that a node sends while it waits to create a new cluster with other nodes (the
/// founders): the time of its first start, and the settings that all founders must share.
struct Founding {
  std::uint64_t born = 0;            ///< When the node's id was made, in Unix milliseconds.
  std::vector<std::string> slots{};  ///< The host:port of all founders, ascending.
  /// The promise (the failover time) of the new cluster.
  Duration promise = promise_default;
  Limits limits{};
  bool operator==(const Founding&) const = default;
};

/// The first frame that each side sends on a link. It identifies the sending node, here called the
/// speaker.
struct Hello {
  ProtocolRange protocol = protocol_spoken();
  /// The speaker's properties, such as its host and its priority, as a list of words (see
  /// membership::Profile). A receiver may ignore them.
  std::vector<std::string> features{};
  std::string version{};  ///< The version of the speaker's program. It is only shown to people.
  /// The name of the speaker's cluster. A node that is in no cluster yet sends the name of the
  /// cluster that it wants to join.
  std::string cluster = "default";
  /// The id of the speaker's cluster. None: the speaker is in no cluster yet.
  std::optional<ClusterId> cluster_id{};
  Incarnation incarnation{};
  /// How often the speaker has saved its durable state (Record::saves). By this counter the
  /// receiver detects a node that runs on an old copy of its data directory (docs/protocol.md, rule
  /// 9).
  std::uint64_t saves = 0;
  std::string address{};  ///< The address at which others can reach the speaker.
  bool may_lead = true;
  std::optional<NodeId> to{};  ///< The node that the speaker wants to reach, if it knows.
  /// The serial number of this link among all links of the speaker since its start. If two links
  /// connect the same nodes, this number tells which link is newer. 0: the speaker does not count
  /// its links.
  std::uint64_t link = 0;
  /// The speaker's bootstrap data. Set only if the speaker is in no cluster yet, and founds one
  /// with other nodes.
  std::optional<Founding> founding{};
  bool operator==(const Hello&) const = default;
};

/// The goose: its id and its address.
struct KnownGoose {
  NodeId id{};
  std::string address{};
  bool operator==(const KnownGoose&) const = default;
};

/// The response to the Hello of a node that is in no cluster yet. The response names the sender's
/// cluster, if the sender has one, so that the receiver can join.
struct Welcome {
  struct Enrolment {
    ClusterId cluster_id{};
    Configuration config{};
    bool operator==(const Enrolment&) const = default;
  };
  std::string cluster = "default";
  /// The cluster to join. None: the sender is in no cluster either.
  std::optional<Enrolment> enrolment{};
  /// The goose that the sender knows. None: the sender knows no goose.
  std::optional<KnownGoose> goose{};
  bool operator==(const Welcome&) const = default;
};

/// Asks a node that is in no cluster yet to join the cluster that answers at `address`.
struct Invite {
  std::string address{};
  bool operator==(const Invite&) const = default;
};

/// An HTTP request that a duck forwards to the goose over their link. The receiver never forwards a
/// Call again.
struct Call {
  /// The number of the call on this link. The Reply carries the same number.
  std::uint64_t id = 0;
  std::string method{};  ///< "GET", "POST" or "DELETE".
  std::string target{};  ///< The target as in HTTP: "/members/9f3c1a7be204d856".
  std::string body{};    ///< JSON text, or empty.
  bool operator==(const Call&) const = default;
};
/// The goose's answer to a Call.
struct Reply {
  std::uint64_t id = 0;
  std::uint32_t status = 0;  ///< The status code as in HTTP.
  std::string body{};        ///< JSON text, or empty.
  bool operator==(const Reply&) const = default;
};

/// The answer to a frame of an unknown type.
struct Unsupported {
  std::string type{};
  bool operator==(const Unsupported&) const = default;
};

/// The information about services ("names", see `run --name`) that is piggybacked on a Raft
/// message. Programs that do not support services ignore it.
struct AboutNames {
  /// The key `names`: a RenewResponse on a heartbeat, or a RenewRequest on a heartbeat_reply.
  std::variant<std::monostate, names::RenewRequest, names::RenewResponse> renewal{};
  bool cautious = false;  ///< On a heartbeat: see docs/protocol.md, rule N15.
  /// On a vote_reply: the result of names::GrantWitness::grants_left().
  std::optional<Duration> grants_left{};
  bool operator==(const AboutNames&) const = default;
};

/// A Raft message as it is on the wire, without cluster, sender and receiver. The Hello frames of
/// the link have named those already, and bound() adds them.
struct Unbound {
  std::uint64_t saves = 0;
  Term term{};
  ConfigVersion stamp{};
  std::optional<Configuration> config{};
  Body body{};
  AboutNames about_names{};
  bool operator==(const Unbound&) const = default;
};

/// A well-formed frame whose type this program does not know. The node counts it and answers with
/// Unsupported.
struct Unknown {
  std::string type{};
  bool operator==(const Unknown&) const = default;
};

/// All kinds of frames. A RenewRequest or RenewResponse is usually piggybacked on a heartbeat or
/// its reply, and is a separate frame only if it cannot wait for a heartbeat.
using Frame = std::variant<Hello, Welcome, Invite, Call, Reply, Unsupported, names::RenewRequest,
                           names::RenewResponse, Unbound, Unknown>;

/// Decodes one frame. Every input is safe, and gives a frame or an error. After an error the caller
/// closes the link, and nothing else happens.
[[nodiscard]] std::expected<Frame, WireError> decode_frame(std::string_view text);

/// The nodes at both ends of a link, as their hellos have said.
struct Binding {
  /// The peer's cluster. 0: the peer is in no cluster yet.
  ClusterId cluster{};
  Incarnation from{};  ///< The process at the other side.
  NodeId to{};         ///< The id of this node.
  bool operator==(const Binding&) const = default;
};

/// Makes a full Message of one that was received: adds the cluster, the sender and the receiver
/// from the link's `binding`.
[[nodiscard]] Message bound(Unbound unbound, const Binding& binding);

/// Writes one frame that decode_frame() can read. It has at most `frame_bytes_max` bytes if its
/// strings keep their limits. Bytes that are not UTF-8 become U+FFFD.
[[nodiscard]] std::string encode(const Hello& hello);
[[nodiscard]] std::string encode(const Welcome& welcome);
[[nodiscard]] std::string encode(const Invite& invite);
[[nodiscard]] std::string encode(const Call& call);
[[nodiscard]] std::string encode(const Reply& reply);
[[nodiscard]] std::string encode(const Unsupported& unsupported);
[[nodiscard]] std::string encode(const names::RenewRequest& question);
[[nodiscard]] std::string encode(const names::RenewResponse& answer);
/// Writes a message of the core without `cluster`, `from` and `to`, because the Binding of the link
/// has them.
[[nodiscard]] std::string encode(const Message& message, const AboutNames& about_names = {});

/// The type of a message's frame: "heartbeat", "vote_reply".
[[nodiscard]] std::string_view type_of(const Body& body);

/// The JSON word of a refusal: "old_copy".
[[nodiscard]] std::string_view word_of(Refusal refusal);

}  // namespace duckduckgoose::wire
