#pragma once

#include <functional>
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

/// Moves the leadership, or the name whose status is `before`, to another machine. A node answers
/// after 5 s at the latest, but a command may need longer to end, so this waits for the whole
/// timeout of `asked`. `judge` gets the answer, which has `http_accepted` if the command has not
/// ended in time. After a success this calls check_on_duck_hook() for the former machine.
[[nodiscard]] Expected<int> hand_over(const Values& values, const TargetNode& asked,
                                      const wire::NameStatus& before,
                                      const wire::HandoverRequest& request,
                                      const JudgeHandover& judge);

/// Checks the node at `address` after the leadership, or the name if `name` is not empty, has left
/// it. Error 1: the on-duck hook has failed there, so both machines may have what the hook should
/// undo. A node that cannot be asked from here gives no error.
[[nodiscard]] Expected<void> check_on_duck_hook(const Values& values, const std::string& address,
                                                const std::string& name);

/// Finds the node that `text` names, as node_meant() does. Asks the cluster for its members only if
/// `text` is no whole id.
[[nodiscard]] Expected<NodeId> find_node(const Values& values, const TargetNode& asked,
                                         const std::string& text);

/// The node that the command is about: its NODE argument, or else the asked node itself.
[[nodiscard]] Expected<NodeId> node_in_argument(const ParsedCommand& call, const TargetNode& asked);

}  // namespace duckduckgoose::cli
