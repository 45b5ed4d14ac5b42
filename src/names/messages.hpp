#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"

/// Many names in one cluster. Each name (`mail`, `web`) has one machine at a time, and the goose
/// says which one. The comments refer to the rules N1 to N15 of docs/protocol.md.
///
/// - NameAllocator: the goose's side. It knows which node has which name, and grants free names.
/// - GrantWitness: a voter's side. It tells the next goose when the earlier grants will expire.
/// - NameAgent: the node's side. It speaks to the goose for all runners of its machine.
/// - RunnerLease: the runner's side. A runner is one `duckduckgoose run --name mail -- CMD`.
///
/// All of them are values. They are told the time and what has happened, and return what to send. A
/// "turn" is the time for which one machine has a name, until all its processes are dead.
///
/// How a node uses them:
///
///     // The node has one NameAgent from its start to its end. Each message of a runner is a call.
///     NameAgent agent{{.starts = starts, .cluster = cluster_id, .promise = promise}, now};
///     agent.come(now, runner, hello.name, hello.priority);
///     const RunnerResponse reply = agent.ask(now, runner, asked);  // goes back at once
///     agent.leave(now, runner);
///
///     // The goose also has a NameAllocator, from its announcement until it withdraws.
///     NameAllocator allocator{tenure, config.promise, now};
///
///     // 1. Before a node acknowledges a heartbeat. Only with a request does the frame get the
///     //    key `names`, so a cluster without names sends nothing about them.
///     const std::optional<RenewRequest> request = agent.question(now, term, Transport::heartbeat);
///     // 2. At the goose, when the request comes in. `from` is the other end of the link.
///     allocator.on_request(now, from, *request, Transport::heartbeat);
///     // 3. Just before the goose writes the next heartbeat to that node.
///     const auto response = allocator.answer(now, authority_of(raft), from);
///     // 4. At the node, when the response comes in.
///     agent.read(now, *response);
///
///     // After each of these calls, and when `wake_at` is reached:
///     const NameAgent::Effects of_agent = agent.effects(now, term);
///     //   call: write a RunnerWakeup to these runners. They ask again at once.
///     //   ask:  send agent.question(now, term, Transport::own_frame) to the goose. If this node
///     //         is the goose itself, its own NameAllocator takes the request.
///     const NameAllocator::Effects of_allocator = allocator.effects(now, authority_of(raft));
///     //   answers:       send each of them now, in a frame of its own.
///     //   renew_version: give the core a ChangeRequest with RenewVersion.
///
/// Operators: a shorter promise gets into the configuration as NameAllocator::next_promise()
/// allows. A name moves by NameAllocator::move(). Holds and cordons are up to the NameAgent.
///
/// A goose of an older release does not know the frames about names, and answers Unsupported. The
/// node then sends its requests to that goose only inside the acknowledgements of heartbeats, where
/// the goose ignores them.
///
/// When the goose changes or restarts, its NameAllocator is dropped. All nodes then claim their
/// names from the allocator of the next goose.
namespace duckduckgoose::names {

/// The longest name of a service. A name has 1 to 64 letters, digits, '.', '_' and '-', and begins
/// with a letter or a digit. So a name needs no escaping as a file name, in a URL or in the name of
/// a systemd unit, and is never taken for an option or a hidden file.
inline constexpr std::size_t name_bytes_max = 64;
[[nodiscard]] bool is_name(std::string_view text);

/// The most names that the runners of one node may have or want.
inline constexpr std::size_t names_max = 256;

/// The default priority of a runner, on a scale from 1 to 255. A free name goes to the runner with
/// the highest priority.
inline constexpr std::uint8_t priority_default = 100;

/// The duration of a grant, which is a node's lease on its names. Each response of the goose renews
/// all names of the node for this time, counted from the node's request (docs/protocol.md, rule
/// N1).
[[nodiscard]] constexpr Duration grant_of(Duration promise) { return 2 * promise; }

/// How long a grant can outlast the lease of the goose that made it (docs/protocol.md, rule N14).
/// A healthy goose has about 0.88 promises of its lease left, so its grants are not shortened.
[[nodiscard]] constexpr Duration overhang_of(Duration promise) { return promise * 6 / 5; }

/// The longest promise (failover time) with which a cluster grants names (docs/protocol.md, rule
/// N8). So no grant lasts longer than 10 s. `duckduckgoose recover`, which revives a cluster that
/// has lost its majority, relies on that limit to wait until all old grants have expired.
inline constexpr Duration promise_max_with_names = std::chrono::seconds{5};

/// The longest takeover delay of a name (docs/protocol.md, rule N10).
inline constexpr Duration delay_max = std::chrono::minutes{5};

/// How a RenewRequest and its response travel: with a heartbeat and its acknowledgement, or in
/// frames of their own.
enum class Transport { heartbeat, own_frame };

/// The state of a name on one node.
enum class ClaimState {
  runs,    ///< The node has the name.
  leaves,  ///< The node has the name, and offers it to another node.
  waits,   ///< The node wants the name.
  /// The node had the name, and does not want it again.
  over
};

/// True for the states in which the node has the name.
[[nodiscard]] constexpr bool has_name(ClaimState is) {
  return is == ClaimState::runs || is == ClaimState::leaves;
}

/// How long a link must stay up or down before its state can move a service (docs/protocol.md, rule
/// N9). Ports of a rebooting switch go down and come back at slightly different times.
inline constexpr Duration link_settle_time = std::chrono::seconds{6};

/// The state of the network links that carry a service's virtual IPs on one machine, from best to
/// worst. It is down if any of the links is down.
enum class LinkState : std::uint8_t {
  up,         ///< Up for at least `link_settle_time`, unknown, or the service has no virtual IP.
  just_up,    ///< Up for less than `link_settle_time`.
  just_down,  ///< Down for less than `link_settle_time`.
  down
};

[[nodiscard]] constexpr bool is_down(LinkState link) { return link >= LinkState::just_down; }

/// The worst link to which a planned move can take a service from a machine with the link `from`.
[[nodiscard]] constexpr LinkState worst_target(LinkState from) {
  return is_down(from) ? LinkState::down : LinkState::just_up;
}

/// One name in a RenewRequest, with its state on the node that asks.
struct Claim {
  std::string name{};
  ClaimState is = ClaimState::waits;
  /// With `runs` and `leaves`: the token under which the node has the name. With `waits` and
  /// `over`: the token under which this node process last had the name. By sending that token the
  /// node says that this turn is over (docs/protocol.md, rule N5). None: no turn is over.
  std::optional<Token> token{};
  std::uint8_t priority = priority_default;
  /// True: the machine has virtual IP addresses for the name, and stops answering at them when the
  /// grant expires, even if all its processes are dead. Set only with `runs` and `leaves`.
  bool frees_vip = false;
  /// The time that the command may need to stop. Set only with `runs` and `leaves`. 0: unknown.
  Duration stop{0};
  /// With `waits`: the service has failed on this machine lately, so other machines come first.
  /// With `runs`: the service fails here now, so the machine gives way to one that has not failed
  /// (docs/protocol.md, rule N9).
  bool failed = false;
  /// The takeover delay of the name on this machine (docs/protocol.md, rule N10).
  Duration delay{0};
  /// True: a runner or its keeper has seen the end of the turn `token`. False: perhaps only the
  /// time of that turn is over (docs/protocol.md, rule N11). Set only with `waits` and `over`.
  bool stopped = false;
  /// True: the service may still run on this machine without the name, so no machine may get the
  /// name (docs/protocol.md, rule N12). Set only with `over`.
  bool blocks = false;
  LinkState link = LinkState::up;
  /// True: the node offers the name only because it is cordoned. Set only with `leaves`.
  bool cordoned = false;
  /// True: the machine stands aside after a failure, and takes the name only if it is free and no
  /// other node waits for it (docs/protocol.md, rule N9). Set only with `waits`.
  bool last_resort = false;
  /// True: the service has a virtual IP that this machine might keep after its grant has expired
  /// (docs/protocol.md, rule N15). Not set with `over`.
  bool keeps_vip = false;
  bool operator==(const Claim&) const = default;
};

/// A node's request to the goose. It lists the names that the node has or wants, and asks which of
/// them belong to the node, and until when.
struct RenewRequest {
  /// The serial number of the request. Two starts of a node never use the same number, so a
  /// response to an earlier start fits no request (docs/protocol.md, rule N6).
  std::uint64_t number = 0;
  /// The term of the goose that is asked. A goose of another term ignores the request
  /// (docs/protocol.md, rule N6).
  Term term{};
  /// The number of an earlier request whose `list` is still valid, and which this goose has
  /// answered. It saves sending an unchanged list again. None: this request carries `list`.
  std::optional<std::uint64_t> as{};
  std::vector<Claim> list{};  ///< The claims, ascending by name. Empty if `as` is set.
  bool operator==(const RenewRequest&) const = default;
};

/// One name that the goose grants to the requesting node, with its fencing token.
struct Grant {
  std::string name{};
  Token token{};
  /// True: the previous holder of the name timed out, and had not announced Claim::frees_vip. So
  /// that holder's machine may still answer at a virtual IP address of the name.
  bool late = false;
  bool operator==(const Grant&) const = default;
};

/// The goose's response to a RenewRequest.
struct RenewResponse {
  std::uint64_t number = 0;  ///< The number of the request.
  /// How long the grants last, counted from the time at which the node sent the request
  /// (docs/protocol.md, rule N2).
  Duration lasts{0};
  std::vector<Grant> yours{};      ///< All names that the node has now.
  std::vector<std::string> end{};  ///< The names among `yours` that the node must hand over.
  /// The cluster's promise, if `lasts` is shorter than grant_of() that promise. 0: it is not.
  Duration promise{0};
  bool operator==(const RenewResponse&) const = default;
};

}  // namespace duckduckgoose::names
