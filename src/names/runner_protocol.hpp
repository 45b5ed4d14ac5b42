#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "names/messages.hpp"

/// The protocol between a runner and its local node: one JSON object per line, over a local socket.
/// wire/runner_protocol.hpp encodes and decodes it. A runner can outlive many upgrades of its node,
/// so both sides start by announcing the versions that they support.
///
///     from the runner                     from the node
///     {"type":"runner"}  RunnerHello      {"type":"node"}    NodeHello
///     {"type":"ask"}     RunnerRequest    {"type":"answer"}  RunnerResponse
///     {"type":"report"}  Report           {"type":"call"}    RunnerWakeup
///     {"type":"job"}     JobRequest       {"type":"run"}     JobResponse
///     {"type":"hold"}    HoldRequest      {"type":"held"}    HoldResponse
///     {"type":"problem"} Problem          {"type":"notice"}  RunnerNotice
///
/// A runner first reads the node's hello. After that, it sends a request whenever its state changes
/// or it receives a RunnerWakeup. A runner that holds the name also sends requests to renew its
/// lease, but a waiting runner does not poll.
namespace duckduckgoose::names {

/// A runner's process name. Its parent process is its keeper.
inline constexpr std::string_view runner_process_name = "ddg-runner";

/// The range of protocol versions that a program supports.
struct RunnerProtocolRange {
  std::uint32_t min = 1;
  std::uint32_t max = 1;
  bool operator==(const RunnerProtocolRange&) const = default;
};

/// The first message from a runner.
struct RunnerHello {
  RunnerProtocolRange versions{};
  std::string version{};  ///< The runner's software version, for display only.
  /// DUCK_RUN_ID as bytes. It identifies this run of the runner, and is in the environment of all
  /// its processes.
  std::array<std::uint8_t, 16> run{};
  std::string name{};
  std::uint8_t priority = priority_default;
  /// The runner has an on-duck hook, which has to undo the work even if the runner dies.
  bool hook = false;
  bool alone = false;  ///< All of the runner's work stops when the runner's own process exits.
  /// Whether the service has virtual IPs on this machine. None: the runner did not say.
  std::optional<bool> has_vip{};
  Duration delay{0};  ///< The node passes this on as Claim::delay.
  bool job = false;   ///< The name belongs to a scheduled job and not to a service.
  /// The connection does not ask for the name, and carries only JobRequests and HoldRequests.
  bool records = false;
  bool notices = false;             ///< The runner wants RunnerNotices.
  std::vector<std::string> vips{};  ///< The service's virtual IPs, such as "10.0.0.7".
  bool default_delay = false;       ///< See Claim::default_delay.
  /// The program wants the name for as long as it runs, unlike a script that takes a lock.
  bool stays = false;
  bool operator==(const RunnerHello&) const = default;

  [[nodiscard]] bool is_library() const { return version == "library"; }
  /// The library does not send `has_vip`, but never manages a virtual IP.
  [[nodiscard]] bool might_have_vip() const { return has_vip.value_or(!is_library()); }
};

/// The first message from a node. If the two sides have no version in common, the runner stops its
/// command and exits.
struct NodeHello {
  RunnerProtocolRange versions{};
  std::string version{};
  /// The cluster's name. The runner passes it and `id` to the command in the environment.
  std::string cluster = "default";
  NodeId id{};  ///< The sending node's ID.
  /// A sentence on why the node rejects this runner. None: the runner is accepted.
  std::optional<std::string> refused{};
  bool delays = false;    ///< The node supports takeover delays.
  bool jobs = false;      ///< The node supports scheduled jobs.
  bool notices = false;   ///< The node sends RunnerNotices.
  bool holds = false;     ///< The node accepts HoldRequests on this connection.
  bool problems = false;  ///< The node shows the Problem of a program that uses the library.
  bool failing = false;   ///< Only from a sidecar: its program is reporting a Problem.
  bool operator==(const NodeHello&) const = default;
};

/// A runner's request to its node. It reports the runner's state, and asks whether the runner holds
/// its name, and for how long.
struct RunnerRequest {
  std::uint64_t number = 0;  ///< The request's sequence number on this connection.
  ClaimState is = ClaimState::waits;
  /// The token under which the runner holds or last held the name (see Claim::token). None: it has
  /// never held it.
  std::optional<Token> token{};
  /// The cluster that issued `token`. A node in another cluster does not renew that token.
  std::optional<ClusterId> cluster_id{};
  /// The time remaining on the runner's lease. Set only with `runs` and `leaves`.
  Duration left{0};
  bool frees_vip = false;                ///< The node passes this on as Claim::frees_vip.
  Duration stop{0};                      ///< The node passes this on as Claim::stop.
  bool failed = false;                   ///< The node passes this on as Claim::failed.
  bool blocks = false;                   ///< The node passes this on as Claim::blocks.
  CarrierState link = CarrierState::up;  ///< The node passes this on as Claim::link.
  bool last_resort = false;              ///< The node passes this on as Claim::last_resort.
  /// How long ago the turn `token` lapsed (see Claim::lapsed). None: it has not lapsed.
  std::optional<Duration> lapsed{};
  bool flaky = false;      ///< The node passes this on as Claim::flaky.
  bool unchecked = false;  ///< The node passes this on as Claim::unchecked.
  /// With `runs`: when the grant is renewed, the node can answer this request again instead of
  /// sending a RunnerWakeup.
  bool repeat = false;
  bool dampened = false;  ///< With `waits`, the node passes this on as Claim::dampened.
  bool operator==(const RunnerRequest&) const = default;
};

/// The state of a service on one machine.
enum class ServiceState : std::uint8_t {
  unknown,  ///< The runner sends no reports, like examples/library/wait.js.
  waiting,  ///< The machine is a spare, ready to take over the service.
  // In the next four states, this is the active machine.
  starting,
  running,  ///< All parts of the service are running, and its health check has passed.
  failing,
  stopping,
  aside,  ///< The machine is currently refusing the service.
  // The last two states are never reported by a runner. The node reads them from a UnitRecord.
  stopped,  ///< The runner's systemd unit is enabled, but an operator has stopped it.
  failed,   ///< The runner itself has failed.
};

/// True if this is the active machine, but the service is not working.
[[nodiscard]] constexpr bool is_down(ServiceState state) {
  using enum ServiceState;
  return state == starting || state == failing || state == stopping;
}

/// True if this is the service's active machine.
[[nodiscard]] constexpr bool is_active(ServiceState state) {
  return state == ServiceState::running || is_down(state);
}

/// A runner's report on its service, mainly for display. The node bases only one decision on it:
/// whether it must still wait for the on-duck hook on behalf of a dead runner.
struct Report {
  /// A sentence on why this machine might be unable to do the work. Empty: nothing is wrong.
  std::string trouble{};
  /// How the on-duck hook failed, such as "exit code 2". None: its last run succeeded.
  std::optional<std::string> on_duck_failure{};
  std::vector<std::string> notes{};  ///< Warnings about the runner's settings, one sentence each.
  ServiceState state = ServiceState::unknown;
  /// The reason for `state`, as a clause such as "its on-goose hook failed". Empty: none is needed.
  std::string why{};
  /// The service's settings, sorted so that they can be compared across machines: "kind=unit",
  /// "unit=3f2a", "vip=10.0.0.7". "3f2a" is a hash, because a command line might contain a
  /// password.
  std::vector<std::string> fingerprints{};
  bool unready = false;  ///< No earlier run needs cleaning up, but --ready has not passed.
  /// Set only with --warm: all processes from the earlier run are dead. A dead warm command needs
  /// no on-duck hook (docs/protocol.md, rule N11).
  bool reaped = false;
  /// The token of the last turn that this runner gave up because its health check failed.
  std::optional<Token> unhealthy_token{};
  std::vector<std::string> units{};  ///< The IDs of the service's systemd units.
  /// The health check keeps failing and no spare has taken over. Nothing restarts the service.
  bool stranded = false;
  /// This machine is standing aside because the service has just failed here.
  bool gave_up = false;
  /// A sentence on why a virtual IP cannot work on this machine: its link is down, its interface
  /// has no address and no route, or its rules were refused. Empty: none of these applies.
  std::string vip_unusable{};
  /// The state is `failing`, but the command is running, so the service might still recover.
  bool command_alive = false;
  /// With `waiting`: the last turn in which the service could not start here, if it has not run
  /// since.
  std::optional<Token> failed_token{};
  /// With `running`: an operator moved the service away during the first of these turns, while it
  /// was healthy, and it ran here at the first attempt in the second.
  std::optional<Token> left_token{};
  std::optional<Token> returned_token{};
  bool operator==(const Report&) const = default;
};

/// What is wrong with the work of a program that uses the library. It is only shown to operators,
/// and lasts until the next Problem or the end of the connection.
struct Problem {
  static constexpr std::size_t text_bytes_max = 200;
  std::string text{};  ///< A clause, such as "the task raised OSError". Empty: nothing is wrong.
  std::uint64_t count = 0;  ///< The number of failures since the last Problem.
  /// A turn that an error has ended. It counts as a death, although its work has stopped.
  std::optional<Token> crashed{};
  bool operator==(const Problem&) const = default;
};

/// The node's response to a RunnerRequest.
struct RunnerResponse {
  std::uint64_t number = 0;  ///< The number of the request.
  /// The token under which the runner holds the name. None: nothing is granted or renewed.
  std::optional<Token> token{};
  /// How long the lease lasts, measured from when the runner sent the request (docs/protocol.md,
  /// rule N2).
  Duration lasts{0};
  /// The cluster's promise, from which the keeper derives the runner's hang timeout. Set only with
  /// a token.
  Duration promise{0};
  std::optional<ClusterId> cluster_id{};  ///< The granting cluster. Set only with a token.
  /// The previous holder timed out, and might still have the virtual IP (Grant::late).
  bool late = false;
  bool end = false;  ///< The runner must stop its command and hand over the name.
  /// Information for a waiting runner. `goose` is the address of the machine that holds the name,
  /// which is not necessarily the cluster's leader. `why` is a sentence on why this machine does
  /// not hold it. Both can be empty, and neither affects the lease. The node sends them in a second
  /// response, because it might have to ask the leader first.
  std::string goose{};
  std::string why{};
  bool disabled = false;  ///< An operator has disabled the service. This affects only messages.
  /// An error for the runner to log, because another active service has the same unit or virtual
  /// IP. If it is set, this message is not a response to any request, and has no other content.
  std::string conflict{};
  /// Another machine has begun a later turn, so the runner must stop within its grace period
  /// (docs/protocol.md, rule N16).
  bool superseded = false;
  /// Why this machine must not take the service's virtual IPs, as a sentence. The runner gets no
  /// turn, and has to poll until this is empty.
  std::string vip_refused{};
  bool after_lapse = false;  ///< See Grant::after_lapse.
  bool delayed = false;      ///< Grant::delayed, for the grant that ends with `lasts`.
  bool operator==(const RunnerResponse&) const = default;
};

/// A job's request to keep a service on this machine, like POST /names/NAME/hold.
struct HoldRequest {
  std::uint64_t number = 0;
  std::string name{};  ///< The name of the service.
  Duration wanted{0};  ///< 0: the job only asks whether the service is here.
  bool operator==(const HoldRequest&) const = default;
};
/// The node's response to a HoldRequest.
struct HoldResponse {
  std::uint64_t number = 0;
  std::optional<Token> token{};  ///< The service's token. None: it is not here, or is leaving.
  Duration lasts{0};     ///< How long no other machine can get it, from when the request was sent.
  bool running = false;  ///< The service is in the state `running`.
  bool superseded = false;  ///< See RunnerResponse::superseded. It voids all earlier holds.
  bool operator==(const HoldResponse&) const = default;
};

/// What a runner needs only for its on-change hook. The node sends it whenever it changes.
struct RunnerNotice {
  bool has_goose = false;        ///< The node sees a goose.
  std::optional<Token> token{};  ///< The turn that `cause` explains. None: no cause is known.
  std::string cause{};           ///< Why the service came to this machine, as in the history.
  bool operator==(const RunnerNotice&) const = default;
};

/// Tells a runner that something has changed, so that it sends a request immediately.
struct RunnerWakeup {
  bool operator==(const RunnerWakeup&) const = default;
};

}  // namespace duckduckgoose::names
