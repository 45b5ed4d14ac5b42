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
/// time has a name. The node of that machine is the holder. In the comments below, "the goose" is
/// the cluster's leader, which grants the names. But the JSON key `goose` of a name shows the
/// holder.
namespace duckduckgoose::wire {

inline constexpr std::string_view names_path = "/names";

/// A path about one name: "/names/mail/status" is about `mail`, and the rest is "/status".
struct NamePath {
  std::string_view name{};
  std::string_view rest{};
};
/// Splits a path about one name. None: the path is not below /names/, or the name in it is not
/// valid (names::is_name()).
[[nodiscard]] std::optional<NamePath> parse_name_path(std::string_view path);
/// The reverse of parse_name_path(). With an empty name the result is `rest` alone, which is about
/// the whole cluster.
[[nodiscard]] std::string target_of(std::string_view name, std::string_view rest);

/// A node whose machine waits for a name.
struct WaitingNode {
  NodeId id{};
  std::optional<std::string> address{};  ///< The node's address. None: the goose does not know it.
  bool link_down = false;  ///< The link of one of the service's virtual IPs is down there.
  bool operator==(const WaitingNode&) const = default;
};

/// The state of a service on one of its machines.
struct MachineState {
  NodeId id{};
  std::optional<std::string> address{};  ///< The node's address. None: the goose does not know it.
  names::ServiceState state = names::ServiceState::unknown;
  std::optional<std::string> why{};  ///< The reason for `state`, as a clause. None: none is needed.
  bool unready = false;              ///< The machine's check of --ready has not succeeded.
  bool operator==(const MachineState&) const = default;
};

/// The state of a service that an operator has disabled.
struct Disabled {
  WallTime since{};
  std::optional<std::string> because{};  ///< The operator's reason, if any.
  /// True once a quorum has saved the decision and no machine can still be running the service.
  bool stopped = false;
  /// The machine on which the service was running. None: the goose does not know.
  std::optional<WaitingNode> ran_on{};
  bool operator==(const Disabled&) const = default;
};

/// One name as the goose of the cluster knows it.
struct SharedName {
  std::string name{};
  /// The holder: the node whose machine runs the service. That machine may be silent: see
  /// `free_in_ms`. None: the name has no holder, or the cluster has a new leader to which the
  /// holder has not reported yet.
  std::optional<GooseStatus> goose{};
  /// Why no machine can get the name, even by waiting. None: a machine has the name, or gets it
  /// soon.
  std::optional<std::string> cause{};
  std::optional<Token> token{};
  std::optional<std::uint64_t> since_ms{};  ///< How long the holder has had the name.
  /// True: `since_ms` is only a lower bound, because the holder may have got the name from an
  /// earlier leader of the cluster.
  std::optional<bool> longer{};
  /// The remaining time until another machine may get the name, unless a holder reports before. Set
  /// only while the holder is silent, or while the leader waits for a possible holder to report.
  std::optional<std::uint64_t> free_in_ms{};
  /// True: another machine gets the name as soon as the holder's command has ended.
  std::optional<bool> leaves{};
  /// The number of reachable machines that have the name or wait for it.
  std::uint64_t runners = 0;
  /// The nodes that wait for the name, ascending by id, at most `waiting_shown_max`.
  std::vector<WaitingNode> waiting{};
  /// The state of the service on its holder. None: no machine surely has the service, or the goose
  /// is of a release that knows no states.
  std::optional<names::ServiceState> state{};
  std::optional<std::string> why{};         ///< The reason for `state`, as a clause.
  std::optional<std::uint64_t> state_ms{};  ///< The holder's RunnerStatus::state_ms.
  /// The virtual IP addresses of the service on its holder, or else on another of its machines.
  std::vector<std::string> vips{};
  /// True: the machines have different addresses or delays for the service, or different kinds of
  /// service.
  bool differs = false;
  /// True if a machine has DUCK_EXPECT_SPARE=no for the service.
  bool spare_optional = false;
  /// The machines that have a runner for the service, ascending by id, at most `waiting_shown_max`.
  std::vector<MachineState> machines{};
  /// The takeover delay of the name, which `free_in_ms` includes. None: the name has none.
  std::optional<std::uint64_t> delay_ms{};
  /// The node whose machine has had the name and has not confirmed its stop. If another
  /// machine has the name by now, the name cannot move.
  std::optional<WaitingNode> stopping{};
  std::optional<Disabled> disabled{};  ///< None: the service is enabled.
  bool link_down = false;            ///< The link of one of the virtual IPs is down on the holder.
  std::vector<std::string> units{};  ///< The service's systemd units on its holder.
  bool operator==(const SharedName&) const = default;

  static constexpr std::size_t waiting_shown_max = 64;
};
/// Checks that the name is valid (names::is_name()), because it becomes part of commands that
/// people type. Returns the error, or none.
[[nodiscard]] std::optional<std::string> flaw_in(const SharedName& name);
/// A sentence that says why no machine is known to run the service: "its machine c:4001 is silent;
/// free in 1.1 s". Empty: a machine has the name, or gets it in a moment.
[[nodiscard]] std::string trouble_with(const SharedName& name);
/// True if a planned move to the machine `to` would take the service from a working link to one
/// that is down.
[[nodiscard]] inline bool would_lose_link(const SharedName& name, const WaitingNode& to) {
  return to.link_down && name.goose && !name.link_down;
}

/// The answer to GET /names, ascending by name. A duck reads it from the goose in pages, because a
/// frame has a limit.
struct NamesPage {
  std::vector<SharedName> names{};
  /// The name after which the next page begins. None: this is the last page.
  std::optional<std::string> next{};
  bool operator==(const NamesPage&) const = default;
};
[[nodiscard]] std::string to_json(const NamesPage& page);
[[nodiscard]] std::expected<NamesPage, WireError> parse_names(std::string_view json);

/// The response to GET /names/NAME/status. It has some of the keys of GET /status, and these
/// describe the name instead of the cluster. The other keys of GET /status are left out.
///
/// If `name` is empty, this is the status of the cluster itself, and only the keys of GET /status
/// are written. So one piece of code serves both paths.
struct NameStatus : Status {
  std::string name{};
  /// True: `since_ms` is only a lower bound, because the holder may have got the name from an
  /// earlier leader of the cluster.
  std::optional<bool> longer{};
  /// The priority with which this machine asks for the name. None: no runner (a `run --name`
  /// process) for the name runs on this machine.
  std::optional<std::uint64_t> priority{};
  /// The health of the service on this machine. False: the runner reports that this machine may not
  /// run the service. This member hides Status::healthy, which is about the node.
  std::optional<bool> healthy{};
  /// The state of the service on its holder, as in SharedName. None: no machine has the service.
  std::optional<names::ServiceState> state{};
  std::optional<std::string> why{};    ///< The reason for `state`, as a clause.
  std::vector<std::string> vips{};     ///< The virtual IP addresses of the service.
  std::optional<Disabled> disabled{};  ///< None: the service is enabled.
  bool operator==(const NameStatus&) const = default;
};
[[nodiscard]] std::string to_json(const NameStatus& status);
/// Parses the response to GET /names/NAME/status. If `name` is empty, parses the response to GET
/// /status.
[[nodiscard]] std::expected<NameStatus, WireError> parse_status_of(std::string_view name,
                                                                   std::string_view json);

}  // namespace duckduckgoose::wire
