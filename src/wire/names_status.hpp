#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "wire/error.hpp"
#include "wire/status.hpp"

/// The HTTP responses about names, that is, services such as `mail` (docs/api.md). One machine at a
/// time holds a name, and its node is the holder. In the comments below, "the goose" is the
/// cluster's leader, which grants the names. In the JSON for a name, however, the key `goose`
/// refers to the holder.
namespace duckduckgoose::wire {

inline constexpr std::string_view names_path = "/names";

/// A service's path, split in two: "/names/mail/status" has the name `mail` and the rest "/status".
struct NamePath {
  std::string_view name{};
  std::string_view rest{};
};
/// Splits a service's path. None: the path is not under /names/, or the name is invalid
/// (names::is_valid_name()).
[[nodiscard]] std::optional<NamePath> parse_name_path(std::string_view path);
/// The inverse of parse_name_path(). An empty name yields just `rest`, which refers to the whole
/// cluster.
[[nodiscard]] std::string service_path(std::string_view name, std::string_view rest);

/// A node whose machine is waiting for a name.
struct WaitingNode {
  NodeId id{};
  std::optional<std::string> address{};  ///< The node's address. None: the goose does not know it.
  bool link_down = false;  ///< The network link for one of the service's virtual IPs is down.
  bool operator==(const WaitingNode&) const = default;
};

/// The state of a service on one of its machines.
struct MachineState {
  NodeId id{};
  std::optional<std::string> address{};  ///< The node's address. None: the goose does not know it.
  names::ServiceState state = names::ServiceState::unknown;
  std::optional<std::string> why{};  ///< The reason for `state`, as a clause. None: none is needed.
  bool unready = false;              ///< The machine's readiness check has not passed.
  bool gave_up = false;              ///< See names::Report::gave_up.
  bool operator==(const MachineState&) const = default;
};

/// The state of a service that an operator has disabled.
struct DisabledStatus {
  WallTime since{};
  std::optional<std::string> because{};  ///< The operator's reason, if any.
  /// True once a quorum has saved the decision and no machine can still be running the service.
  bool stopped = false;
  /// The machine on which the service was running. None: the goose does not know.
  std::optional<WaitingNode> ran_on{};
  bool operator==(const DisabledStatus&) const = default;
};

/// The goose's view of one name.
struct ServiceStatus {
  std::string name{};
  /// The node whose machine is running the service. It might be unresponsive: see `free_in_ms`.
  /// None: the name has no holder, or the holder has not yet reported to a new leader.
  std::optional<GooseStatus> holder{};
  /// Why no machine can acquire the name, no matter how long it waits. None: a machine holds it or
  /// soon will.
  std::optional<std::string> cause{};
  std::optional<Token> token{};
  std::optional<std::uint64_t> since_ms{};  ///< How long the holder has held the name.
  /// True if `since_ms` is only a lower bound, because an earlier leader might have granted the
  /// name.
  std::optional<bool> longer{};
  /// The time until another machine can acquire the name, unless a holder reports first. Set only
  /// while the holder is unresponsive, or while the leader is waiting for a possible holder to
  /// report.
  std::optional<std::uint64_t> free_in_ms{};
  /// True if another machine will take over as soon as the holder's command has exited.
  std::optional<bool> leaves{};
  /// The number of reachable machines that hold the name or are waiting for it.
  std::uint64_t runners = 0;
  /// The nodes waiting for the name, sorted by id, at most `waiting_shown_max`.
  std::vector<WaitingNode> waiting{};
  /// The service's state on its holder. None: no machine is known to hold the service, or the goose
  /// runs a version that does not track states.
  std::optional<names::ServiceState> state{};
  /// The reason for `state`, as a clause. With `free_in_ms`: why the turn has ended, if its node
  /// has reported that.
  std::optional<std::string> why{};
  std::optional<std::uint64_t> state_ms{};  ///< The holder's RunnerStatus::state_ms.
  /// The service's virtual IPs on its holder, or, if those are unavailable, on another of its
  /// machines.
  std::vector<std::string> vips{};
  /// True if the machines disagree on the service's kind, virtual IPs or takeover delay.
  bool differs = false;
  /// True if a machine has DUCK_EXPECT_SPARE=no for the service.
  bool spare_optional = false;
  /// The machines that have a runner for the service, sorted by id, at most `waiting_shown_max`.
  std::vector<MachineState> machines{};
  /// The takeover delay, which is included in `free_in_ms`. None: the service has no delay.
  std::optional<std::uint64_t> delay_ms{};
  /// A previous holder that has not confirmed that the service has stopped. If another machine has
  /// since acquired the name, the name cannot move.
  std::optional<WaitingNode> stopping{};
  std::optional<DisabledStatus> disabled{};  ///< None: the service is enabled.
  bool link_down = false;  ///< The network link for one of the virtual IPs is down on the holder.
  std::vector<std::string> units{};  ///< The service's systemd units on its holder.
  std::string vip_unusable{};        ///< The holder's names::Report::vip_unusable.
  bool command_alive = false;        ///< The holder's names::Report::command_alive.
  bool delay_is_default = false;     ///< `delay_ms` comes from a unit's TimeoutStopSec=.
  std::string vip_owner{};    ///< The other service that owns one of this service's virtual IPs.
  std::uint64_t work_ms = 0;  ///< The largest RunnerStatus::work_ms of any machine.
  bool operator==(const ServiceStatus&) const = default;

  static constexpr std::size_t waiting_shown_max = 64;
};
/// Validates the name (names::is_valid_name()), because it appears in commands that users are told
/// to run. Returns the error, or none.
[[nodiscard]] std::optional<std::string> validate(const ServiceStatus& service);
/// Explains why no machine is known to be running the service: "c:4001 is not responding; another
/// machine can take over in 1.1 s". Empty: a machine holds the name or is about to.
[[nodiscard]] std::string describe_trouble(const ServiceStatus& service);
/// True if a planned move to the machine `to` would take the service from a machine whose network
/// link is up to one whose link is down.
[[nodiscard]] inline bool would_lose_link(const ServiceStatus& service, const WaitingNode& to) {
  return to.link_down && service.holder && !service.link_down;
}

/// The response to GET /names, sorted by name. A duck fetches it from the goose in pages, because
/// frames are limited in size.
struct NamesPage {
  std::vector<ServiceStatus> names{};
  /// The name after which the next page begins. None: this is the last page.
  std::optional<std::string> next{};
  bool operator==(const NamesPage&) const = default;
};
[[nodiscard]] std::string to_json(const NamesPage& page);
[[nodiscard]] std::expected<NamesPage, WireError> parse_names(std::string_view json);

/// The response to GET /names/NAME/status. It has a subset of the keys of GET /status, which here
/// describe the service instead of the cluster.
///
/// If `name` is empty, this is the cluster's own status, and only the keys of GET /status are
/// written. That lets the same code serve both endpoints.
struct NameStatus : Status {
  std::string name{};
  /// True if `since_ms` is only a lower bound, because an earlier leader might have granted the
  /// name.
  std::optional<bool> longer{};
  /// This machine's priority for the name. None: it has no runner (a `run --name` process) for it.
  std::optional<std::uint64_t> priority{};
  /// The service's health on this machine. False: the runner reports that the machine cannot run
  /// the service. This member hides Status::healthy, which describes the node.
  std::optional<bool> healthy{};
  /// The service's state on its holder, as in ServiceStatus. None: no machine holds the service.
  std::optional<names::ServiceState> state{};
  std::optional<std::string> why{};          ///< The reason for `state`, as a clause.
  std::vector<std::string> vips{};           ///< The virtual IP addresses of the service.
  std::optional<DisabledStatus> disabled{};  ///< None: the service is enabled.
  bool operator==(const NameStatus&) const = default;
};
[[nodiscard]] std::string to_json(const NameStatus& status);
/// Parses the response to GET /names/NAME/status. If `name` is empty, parses the response to GET
/// /status.
[[nodiscard]] std::expected<NameStatus, WireError> parse_name_status(std::string_view name,
                                                                     std::string_view json);

}  // namespace duckduckgoose::wire
