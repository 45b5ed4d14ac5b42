#pragma once

#include <chrono>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "base/types.hpp"
#include "cli/base/vocabulary.hpp"
#include "cli/client/client.hpp"
#include "wire/request.hpp"

/// Helpers shared by the commands that change the cluster.
namespace duckduckgoose::cli {

/// How long `handover` and `cordon` wait for a spare whose readiness check is failing, in case the
/// operator has just repaired it. This is the default interval of a check plus its default timeout.
inline constexpr Duration readiness_wait = std::chrono::seconds{4};

/// Prints the node's response to a change request, and returns the exit code. `consequence` is an
/// extra line to print if the change has taken effect.
[[nodiscard]] Expected<int> print_change_result(const ParsedCommand& call, const TargetNode& node,
                                                const Expected<net::ClientResponse>& response,
                                                const std::string& consequence = {});

/// The HTTP status for a change that was accepted but has not taken effect yet.
inline constexpr unsigned http_accepted = 202;

/// Turns the node's response to a handover request into an error or a successful exit code.
using HandoverEvaluator = std::function<Expected<int>(const Expected<net::ClientResponse>&)>;

/// Moves the leadership or a service to another machine. `before` is the status from before the
/// handover. A node responds within 5 s, but the workload on the old machine might take longer to
/// stop, so this function waits for up to the full timeout of `node`.
///
/// `judge` receives the response, whose status is `http_accepted` if the workload did not stop in
/// time. On success, check_on_duck_hook() checks the old machine.
[[nodiscard]] Expected<int> hand_over(const Values& values, const TargetNode& node,
                                      const wire::NameStatus& before,
                                      const wire::HandoverRequest& request,
                                      const HandoverEvaluator& judge);

/// Lists the services before a planned move, and retries briefly, because the goose might be
/// changing. If that fails, warns that the move is not verified, and returns an empty list.
[[nodiscard]] std::vector<wire::ServiceStatus> list_before_move(const Values& values,
                                                                TargetNode node);

/// Waits for services that have left the machine `from` to run elsewhere. `before` has their status
/// from before the move. See MoveVerifier::await(). Does nothing with --no-verify.
[[nodiscard]] Expected<void> verify_moves(const Values& values, TargetNode node, NodeId from,
                                          std::span<const wire::ServiceStatus> before,
                                          std::chrono::steady_clock::time_point end);

/// Warns that the move of a failing service is not verified, so that exit code 0 misleads nobody.
void warn_if_unverified(const Values& values, const wire::ServiceStatus& before);

/// The extra time to wait for these services. It is their longest takeover delay, because a stop
/// can take that long. 0: no service has a delay, or the user specified --timeout.
[[nodiscard]] Duration extra_wait_time(const Values& values,
                                       std::span<const wire::ServiceStatus> services);

/// How long the next turn can take to show once a service is free.
inline constexpr Duration takeover_margin = std::chrono::seconds{1};

/// The time from now until `end`, in whole seconds: "35 s".
[[nodiscard]] std::string time_until(std::chrono::steady_clock::time_point end);

/// Checks that the --on-duck hook succeeded on the node at `address` after it handed over `name`
/// (or the leadership, if `name` is empty). Fails with exit code 1 if the hook failed, because both
/// machines might hold the resource that it should have freed. An unreachable node is not an error.
[[nodiscard]] Expected<void> check_on_duck_hook(const Values& values, const std::string& address,
                                                const std::string& name);

/// Fails with exit code 1 if one of these services is blocked by a machine whose on-duck hook is
/// failing, in which case there is no point in waiting for it to move.
[[nodiscard]] Expected<void> check_not_blocked(const Values& values,
                                               std::span<const wire::ServiceStatus> services);

/// Finds the node that `text` refers to, like resolve_node(). Fetches the member list only if
/// `text` is not a full ID.
[[nodiscard]] Expected<NodeId> find_node(const Values& values, const TargetNode& node,
                                         const std::string& text);

/// The node that the command applies to: its NODE argument, or else the contacted node.
[[nodiscard]] Expected<NodeId> subject_node(const ParsedCommand& call, const TargetNode& node);

}  // namespace duckduckgoose::cli
