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

/// The peer protocol: one JSON object a WebSocket text frame. docs/protocol.md says it in full.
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

/// The data of a fresh node that founds a cluster together with others: its own age, and the
/// settings that all founders must share.
struct Founding {
  std::uint64_t born = 0;              ///< When the node's id was made, in Unix milliseconds.
  std::vector<std::string> slots{};    ///< The host:port of all founders, ascending.
  Duration promise = promise_default;  ///< The promise of the new cluster.
  Limits limits{};
  bool operator==(const Founding&) const = default;
};

/// The first frame of each side. It says which node speaks on this link.
struct Hello {
  ProtocolRange protocol = protocol_spoken();
  /// The speaker's membership::Profile, as words that a receiver may ignore.
  std::vector<std::string> features{};
  std::string version{};  ///< The version of the speaker's program. It is only shown to people.
  /// The name of the cluster. A fresh node gives the name of the one that it looks for.
  std::string cluster = "default";
  std::optional<ClusterId> cluster_id{};  ///< None: the node is fresh and in no cluster yet.
  Incarnation incarnation{};
  /// Record::saves of the speaker, by which the receiver recognises an old copy of the data (rule
  /// 9).
  std::uint64_t saves = 0;
  std::string address{};  ///< The address at which others can reach the speaker.
  bool may_lead = true;
  std::optional<NodeId> to{};  ///< The node that the speaker wants to reach, if it knows.
  /// How many links the speaker has had since its start, with this one. If there are two links
  /// between the same nodes, this number tells which one is newer. 0: the speaker does not count
  /// them.
  std::uint64_t link = 0;
  /// Set only if the speaker is fresh and founds a cluster with others.
  std::optional<Founding> founding{};
  bool operator==(const Hello&) const = default;
};

/// The goose: its id and its address.
struct KnownGoose {
  NodeId id{};
  std::string address{};
  bool operator==(const KnownGoose&) const = default;
};

/// The answer to the hello of a fresh node: the cluster that it can join, if there is one.
struct Welcome {
  struct Enrolment {
    ClusterId cluster_id{};
    Configuration config{};
    bool operator==(const Enrolment&) const = default;
  };
  std::string cluster = "default";
  std::optional<Enrolment> enrolment{};  ///< The cluster to join. None: the speaker is fresh too.
  std::optional<KnownGoose> goose{};     ///< None: the speaker knows no goose.
  bool operator==(const Welcome&) const = default;
};

/// Asks a fresh node to join the cluster that answers at `address`.
struct Invite {
  std::string address{};
  bool operator==(const Invite&) const = default;
};

/// A request for the goose that came to a duck. The duck passes it on over its link to the goose,
/// and the goose never passes it on again.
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

/// The key `names` of a heartbeat (a RenewResponse) and of a heartbeat_reply (a RenewRequest).
/// Programs that know no names ignore it.
using AboutNames = std::variant<std::monostate, names::RenewRequest, names::RenewResponse>;

/// A message of the core as it travels. The frame does not name the sender and the receiver,
/// because the hellos of the link did.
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

/// All kinds of frames. A RenewRequest or RenewResponse is a frame of its own only if it cannot
/// wait for a heartbeat.
using Frame = std::variant<Hello, Welcome, Invite, Call, Reply, Unsupported, names::RenewRequest,
                           names::RenewResponse, Unbound, Unknown>;

/// Reads one frame. Any bytes give a frame or an error. An error ends this link, and has no other
/// effect.
[[nodiscard]] std::expected<Frame, WireError> decode_frame(std::string_view text);

/// The nodes at both ends of a link, as their hellos have said.
struct Binding {
  ClusterId cluster{};  ///< The cluster of the other side. 0 while the other side is fresh.
  Incarnation from{};   ///< The process at the other side.
  NodeId to{};          ///< The id of this node.
  bool operator==(const Binding&) const = default;
};

/// Completes a message that arrived on the link with this binding.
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
