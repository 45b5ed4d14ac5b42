#pragma once

#include <optional>
#include <string>

#include "names/runner_protocol.hpp"
#include "net/local.hpp"

namespace duckduckgoose::node {

/// True if the hello asks only for what the library uses. Any program can claim to be the library,
/// so this is what keeps the members of duckduckgoose-apps from job records and virtual IPs.
[[nodiscard]] bool is_application(const names::RunnerHello& hello);

/// Explains why the group duckduckgoose-apps does not let this peer join the service whose file
/// would be `service_file`, and how to fix that. None: the peer is a member, and no such file
/// exists.
[[nodiscard]] std::optional<std::string> why_group_refuses(const net::LocalConnection& socket,
                                                           const std::string& service_file);

}  // namespace duckduckgoose::node
