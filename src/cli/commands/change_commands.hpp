#pragma once

#include <string>
#include <string_view>

#include "base/types.hpp"
#include "cli/args/command.hpp"
#include "cli/client/client.hpp"
#include "wire/request.hpp"

namespace duckduckgoose::cli {

/// Asks for a change and prints the result. `consequence` is one more line for when the change is
/// in force.
[[nodiscard]] Expected<int> ask_change(const ParsedCommand& call, const TargetNode& asked,
                                       std::string_view method, const std::string& target,
                                       std::string_view body, const std::string& consequence = {});

/// Prints the answer of `asked` to a request for a change.
[[nodiscard]] Expected<int> show_change(const ParsedCommand& call, const TargetNode& asked,
                                        const Expected<net::ClientResponse>& answer,
                                        const std::string& consequence = {});

/// The change is accepted, but not in force yet.
inline constexpr unsigned http_accepted = 202;

/// Moves the goose, or the name of `before`. A node answers after 5 s at the latest, and
/// a command may need longer to end. So this waits for as long as `asked` says. The answer is that
/// of the node, and `http_accepted` if the command has not ended in time.
[[nodiscard]] Expected<net::ClientResponse> hand_over(TargetNode asked,
                                                      const wire::NameStatus& before,
                                                      const wire::HandoverRequest& request);

/// To be called when the goose, or the name if `name` is not empty, has left the node at `address`.
/// Error 1: the on-duck hook has failed there, so both machines may have what it should undo. A
/// node that cannot be asked from here gives no error.
[[nodiscard]] Expected<void> check_on_duck_hook(const Values& values, const std::string& address,
                                                const std::string& name);

/// The node that `text` names. Asks the cluster only if it is no whole id.
[[nodiscard]] Expected<NodeId> find_node(const Values& values, const TargetNode& asked,
                                         const std::string& text);

}  // namespace duckduckgoose::cli
