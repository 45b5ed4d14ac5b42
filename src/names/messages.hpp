#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"

/// Support for many names (services) in one cluster. Each name, such as `mail` or `web`, is held by
/// one machine at a time, which the goose chooses. N1 to N20 are rules in docs/protocol.md.
///
/// - NameAllocator: the goose's side. It tracks which node holds each name, and grants free names.
/// - GrantHistory: a voter's side. It tells the next goose when the earlier grants will expire.
/// - NameAgent: the node's side. It talks to the goose on behalf of all runners on its machine.
/// - RunnerLease: the runner's side. A runner is one `duckduckgoose run --name mail -- CMD`.
///
/// All of them are value types: they take the time and an event, and return what to send. A "turn"
/// is the period during which one machine holds a name, until all of the service's processes are
/// dead.
///
/// How a node uses them:
///
///     // The node has one NameAgent for its whole lifetime. Each runner message becomes a call.
///     NameAgent agent{{.starts = starts, .cluster = cluster_id, .promise = promise}, now};
///     agent.attach(now, runner, hello.name, hello.priority);
///     const RunnerResponse reply = agent.on_request(now, runner, asked);  // send it now
///     agent.detach(now, runner);
///
///     // The goose also has a NameAllocator, from its announcement until it withdraws.
///     NameAllocator allocator{tenure, config.promise, now};
///
///     // 1. Before a node acknowledges a heartbeat. The frame gets the `names` key only if there
///     //    is a request, so a cluster without names sends nothing extra.
///     const std::optional<RenewRequest> request = agent.request(now, term, Transport::heartbeat);
///     // 2. On the goose, when the request arrives. `from` is the peer that sent it.
///     allocator.on_request(now, from, *request, Transport::heartbeat);
///     // 3. Just before the goose writes the next heartbeat to that node.
///     const auto response = allocator.response(now, authority_of(raft), from);
///     // 4. On the node, when the response arrives.
///     agent.on_response(now, *response);
///
///     // After each of these calls, and when `wake_at` is reached:
///     const NameAgent::Effects of_agent = agent.effects(now, term);
///     //   wakeups:   send a RunnerWakeup to these runners, which makes them send a new request.
///     //   must_send: send agent.request(now, term, Transport::own_frame) to the goose. If this
///     //              node is the goose, pass the request to its own NameAllocator.
///     const NameAllocator::Effects of_allocator = allocator.effects(now, authority_of(raft));
///     //   responses:     send each of them now, in a frame of its own.
///     //   renew_version: give the core a ChangeRequest with RenewVersion.
///
/// Operator actions: a shorter promise is phased in through NameAllocator::next_promise(), and
/// NameAllocator::move() moves a name. The NameAgent handles holds and cordons.
///
/// A goose without services, such as the Python example, does not recognise the frame types used
/// for names, and responds with Unsupported. The node then attaches its requests only to heartbeat
/// acknowledgements, where that goose ignores them.
///
/// When the goose changes or restarts, its NameAllocator is discarded, and all nodes claim their
/// names again from the next goose's allocator.
namespace duckduckgoose::names {

/// The maximum length of a service name. A name consists of 1 to 64 letters, digits, '.', '_' and
/// '-', and begins with a letter or digit. It therefore needs no escaping in a file name, URL or
/// systemd unit name, and cannot be mistaken for an option or a hidden file.
inline constexpr std::size_t name_bytes_max = 64;
[[nodiscard]] bool is_valid_name(std::string_view text);

/// The maximum number of names that one node's runners can hold or wait for.
inline constexpr std::size_t names_max = 256;

/// The default priority of a runner, on a scale from 1 to 255. A free name goes to the runner with
/// the highest priority.
inline constexpr std::uint8_t priority_default = 100;

/// The duration of a grant, which is a node's lease on its names. Each response from the goose
/// renews all of the node's names for this long, measured from the node's request
/// (docs/protocol.md, rule N1).
[[nodiscard]] constexpr Duration grant_length(Duration promise) { return 2 * promise; }

/// How long a grant can outlast the lease of the goose that made it (docs/protocol.md, rule N14).
/// The remaining lease of a healthy goose is about 0.88 times the promise, so its grants are not
/// shortened.
[[nodiscard]] constexpr Duration grant_overhang(Duration promise) { return promise * 6 / 5; }

/// A gap between two renewals cannot make a turn lapse unless it is longer than this.
[[nodiscard]] constexpr Duration harmless_gap(Duration promise) { return promise * 5 / 4; }

/// The longest promise (election timeout) with which a cluster grants names (docs/protocol.md, rule
/// N8). It limits a grant to 10 s. `duckduckgoose recover`, which revives a cluster after quorum
/// loss, relies on that limit when it waits for all old grants to expire.
inline constexpr Duration promise_max_with_names = std::chrono::seconds{5};

/// The longest takeover delay of a name (docs/protocol.md, rule N10).
inline constexpr Duration delay_max = std::chrono::minutes{5};
/// The takeover delay of a service that needs time to stop but sets no delay (rule N19).
inline constexpr Duration delay_default = std::chrono::seconds{10};

/// The maximum number of virtual IPs in one claim, and in one request.
inline constexpr std::size_t vips_max = 64;
inline constexpr std::size_t claimed_vips_max = 2048;

/// How a RenewRequest and its response are sent: piggybacked on heartbeats and their
/// acknowledgements, or in separate frames.
enum class Transport { heartbeat, own_frame };

/// The state of a name on one node.
enum class ClaimState {
  runs,    ///< The node holds the name.
  leaves,  ///< The node holds the name, but is offering it to another node.
  waits,   ///< The node wants the name.
  /// The node no longer holds the name, and does not want it back.
  over
};

[[nodiscard]] constexpr bool holds_name(ClaimState is) {
  return is == ClaimState::runs || is == ClaimState::leaves;
}

/// How long a link must stay up or down before its state can move a service (docs/protocol.md, rule
/// N9). Ports of a rebooting switch go down and come back at slightly different times.
inline constexpr Duration link_settle_time = std::chrono::seconds{6};

/// The state of the network links that carry a service's virtual IPs on one machine, from best to
/// worst. It is down if any of the links is down.
enum class CarrierState : std::uint8_t {
  up,         ///< Up for at least `link_settle_time`, unknown, or the service has no virtual IP.
  just_up,    ///< Up for less than `link_settle_time`.
  just_down,  ///< Down for less than `link_settle_time`.
  down
};

[[nodiscard]] constexpr bool is_down(CarrierState link) { return link >= CarrierState::just_down; }

/// The worst link state that the target of a planned move can have, given that the service's
/// current machine has the link state `from`.
[[nodiscard]] constexpr CarrierState worst_target_link(CarrierState from) {
  return is_down(from) ? CarrierState::down : CarrierState::just_up;
}

/// The names with a default takeover delay, as a goose lists them in its heartbeats (rule N19).
struct DelayList {
  std::uint64_t version = 0;  ///< Increases whenever this goose changes the list.
  std::vector<std::string> names{};
  bool operator==(const DelayList&) const = default;
};

/// Marks a claim whose `delay` has been raised to `delay_default` because of a DelayList.
struct Echo {
  /// The version of the goose's latest list, if that has the name and the node has saved the name.
  /// 0: the node does not confirm that.
  std::uint64_t confirms = 0;
  Duration own_delay{0};  ///< What Claim::delay would be otherwise.
  bool operator==(const Echo&) const = default;
};

/// One name in a RenewRequest, with its state on the requesting node.
struct Claim {
  std::string name{};
  ClaimState is = ClaimState::waits;
  /// With `runs` and `leaves`: the token under which the node holds the name. With `waits` and
  /// `over`: the token under which this node process last held the name. Sending that token reports
  /// that its turn has ended (docs/protocol.md, rule N5). None: there is no ended turn to report.
  std::optional<Token> token{};
  std::uint8_t priority = priority_default;
  /// The machine has virtual IPs for the name, and stops responding at them when the grant expires,
  /// even if all its processes are dead. Set only with `runs` and `leaves`.
  bool frees_vip = false;
  /// How long the command might take to stop. Set only with `runs` and `leaves`. 0: unknown.
  Duration stop{0};
  /// With `waits`: the service failed on this machine recently, so other machines are preferred.
  /// With `runs`: the service is failing here, so this machine yields to a machine where the
  /// service has not failed (docs/protocol.md, rule N9).
  bool failed = false;
  /// The takeover delay of the name on this machine (docs/protocol.md, rule N10).
  Duration delay{0};
  /// True: a runner or its keeper has confirmed that the turn `token` has stopped. False: the turn
  /// might merely have expired (docs/protocol.md, rule N11). Set only with `waits` and `over`.
  bool stopped = false;
  /// The service might still be running on this machine without a grant, so the name must not be
  /// granted to any machine (docs/protocol.md, rule N12). Set only with `over`.
  bool blocks = false;
  CarrierState link = CarrierState::up;
  /// True: the node offers the name only because it is cordoned. Set only with `leaves`.
  bool cordoned = false;
  /// The machine is standing aside after a failure, and takes the name only if it is free and no
  /// other node is waiting for it (docs/protocol.md, rule N9). Set only with `waits`.
  bool last_resort = false;
  /// True: the service has a virtual IP that this machine might keep after its grant has expired
  /// (docs/protocol.md, rule N15). Not set with `over`.
  bool keeps_vip = false;
  /// This machine's last turn, if it ended only because its lease was not renewed in time. This
  /// affects placement (docs/protocol.md, rules N9 and N17), but proves nothing.
  std::optional<Token> lapsed{};
  bool flaky = false;  ///< Turns keep lapsing on this machine, so `lapsed` earns it no preference.
  /// The readiness check has no result yet, so the node wants the name only if no other node has
  /// had it since `lapsed`.
  bool unchecked = false;
  /// With `waits`: the readiness check has only just recovered. With `runs` and `leaves`: the move
  /// is not an operator's, so it can wait until such a spare has settled (docs/protocol.md, rule
  /// N9).
  bool dampened = false;
  bool default_delay = false;  ///< The runner has `delay_default`, which nobody has set (rule N19).
  std::optional<Echo> echo{};
  /// The runner's virtual IPs that can have only one owner, sorted (rule N20). Not set with `over`.
  std::vector<std::string> vips{};
  bool operator==(const Claim&) const = default;
};

/// A node's request to the goose. It lists the names that the node holds or wants, and asks which
/// of them are granted to it, and for how long.
struct RenewRequest {
  /// The request's sequence number. Numbers are never reused after a restart, so a response meant
  /// for an earlier run of the node matches no request (docs/protocol.md, rule N6).
  std::uint64_t number = 0;
  /// The term of the goose being asked. A goose in any other term ignores the request
  /// (docs/protocol.md, rule N6).
  Term term{};
  /// The number of an earlier request that this goose has responded to, and whose `list` is still
  /// current. This avoids resending an unchanged list. None: this request carries `list`.
  std::optional<std::uint64_t> as{};
  std::vector<Claim> list{};  ///< The claims, sorted by name. Empty if `as` is set.
  bool operator==(const RenewRequest&) const = default;
};

/// One name that the goose grants to the requesting node, with its fencing token.
struct Grant {
  std::string name{};
  Token token{};
  /// The previous holder timed out without having announced Claim::frees_vip, so its machine might
  /// still be responding at one of the service's virtual IPs.
  bool late = false;
  bool after_lapse = false;  ///< The previous turn lapsed. This affects only messages.
  bool delayed = false;  ///< Every later goose waits `delay_default` after this grant (rule N19).
  bool operator==(const Grant&) const = default;
};

/// A name's latest turn, which the receiver might not know about.
struct OtherTurn {
  std::string name{};
  Token token{};
  bool operator==(const OtherTurn&) const = default;
};

/// The goose's response to a RenewRequest.
struct RenewResponse {
  std::uint64_t number = 0;  ///< The number of the request.
  /// How long the grants last, measured from when the node sent the request (docs/protocol.md, rule
  /// N2).
  Duration lasts{0};
  std::vector<Grant> yours{};      ///< All names that the node currently holds.
  std::vector<std::string> end{};  ///< The names among `yours` that the node must hand over.
  /// The cluster's promise, if `lasts` is shorter than grant_length(promise). Otherwise 0.
  Duration promise{0};
  /// The names that the node claims to hold or block, but of which another node has begun a later
  /// turn (docs/protocol.md, rules N16 and N18).
  std::vector<OtherTurn> elsewhere{};
  /// How long the node was out of contact before this request, if that might have cost it a name.
  /// A paused VM cannot measure this itself. It affects only messages.
  Duration away{0};
  bool operator==(const RenewResponse&) const = default;
};

}  // namespace duckduckgoose::names
