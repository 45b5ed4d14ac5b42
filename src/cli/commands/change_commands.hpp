#pragma once

#include <chrono>
#include <functional>
#include <span>
#include <string>

#include "base/types.hpp"
#include "cli/args/command.hpp"
#include "cli/client/client.hpp"
#include "wire/request.hpp"

/// The functions that are shared by the commands that change the cluster.
namespace duckduckgoose::cli {

/// Prints the answer of `asked` to a request for a change, and returns the exit code. `consequence`
/// is one more line, which is printed if the change is in force.
[[nodiscard]] Expected<int> show_change(const ParsedCommand& call, const TargetNode& asked,
                                        const Expected<net::ClientResponse>& answer,
                                        const std::string& consequence = {});

/// The HTTP status for a change that is accepted, but not in force yet.
inline constexpr unsigned http_accepted = 202;

/// Turns the node's answer to a handover into an error, or into the exit code of success.
using JudgeHandover = std::function<Expected<int>(const Expected<net::ClientResponse>&)>;

/// Moves the leadership, or a name, to another machine. `before` is its status before the handover.
/// A node responds within 5 s, but the user's command on the old machine may need longer to stop.
/// So this function waits for up to the whole timeout of `asked`.
///
/// The callback `judge` gets the response. Its status is `http_accepted` if the user's command has
/// not stopped in time. After a success, check_on_duck_hook() checks the old machine.
[[nodiscard]] Expected<int> hand_over(const Values& values, const TargetNode& asked,
                                      const wire::NameStatus& before,
                                      const wire::HandoverRequest& request,
                                      const JudgeHandover& judge);

/// The extra time for which a command waits for these services: their longest takeover delay,
/// because a stop may need so long. 0: they have none, or the user has chosen a --timeout.
[[nodiscard]] Duration extra_wait(const Values& values, std::span<const wire::SharedName> names);

/// The time from now until `end`, in whole seconds: "35 s".
[[nodiscard]] std::string time_until(std::chrono::steady_clock::time_point end);

/// Checks whether the --on-duck hook has succeeded on the node at `address`, after that node has
/// handed over `name` (or the leadership, if `name` is empty). A failed hook gives an error with
/// exit code 1, because both machines may now hold the resource that the hook should have freed. An
/// unreachable node gives no error.
[[nodiscard]] Expected<void> check_on_duck_hook(const Values& values, const std::string& address,
                                                const std::string& name);

/// Gives an error with exit code 1 if one of these services cannot move, because a machine whose
/// on-duck hook fails blocks it. Waiting for the move would be in vain.
[[nodiscard]] Expected<void> check_blocks(const Values& values,
                                          std::span<const wire::SharedName> names);

/// Finds the node that `text` names, as node_meant() does. Asks the cluster for its members only if
/// `text` is no whole id.
[[nodiscard]] Expected<NodeId> find_node(const Values& values, const TargetNode& asked,
                                         const std::string& text);

/// The node that the command is about: its NODE argument, or else the asked node itself.
[[nodiscard]] Expected<NodeId> node_in_argument(const ParsedCommand& call, const TargetNode& asked);

}  // namespace duckduckgoose::cli
