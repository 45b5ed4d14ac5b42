#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cli/base/vocabulary.hpp"

/// Finds the installed node, which is the one that systemd runs on this machine. Its configuration
/// file might set a non-default port or address.
namespace duckduckgoose::cli {

/// Points `call` at the installed node, unless the user specified a node or a port.
/// - It uses the port from the configuration file if no node responds on the default port. A
///   command that runs a program always uses the configured port.
/// - It uses the address in DUCK_LISTEN if no node responds at localhost.
/// A command that makes a change prints which node it is contacting.
void find_installed_node(ParsedCommand& call);

/// The value of a variable, such as DUCK_JOIN, in /etc/default/duckduckgoose. None: the file does
/// not set the variable.
[[nodiscard]] std::optional<std::string> installed_setting(std::string_view variable);

/// The installed node's port: DUCK_PORT in /etc/default/duckduckgoose, or else the default port.
[[nodiscard]] std::uint16_t installed_port();

/// True if a file in /etc/default sets another port than the installed node's.
[[nodiscard]] bool has_second_cluster();

/// The name of the systemd unit that runs the node on this port. The node of a second cluster has
/// its own unit (docs/operating.md). For example, the unit `report` keeps its settings in
/// /etc/default/report and its data in /var/lib/report. Returns "duckduckgoose" if no such file
/// sets this port.
[[nodiscard]] std::string node_unit_name(std::uint16_t port);

/// A hint listing other ports on which local nodes might be listening, to append to the error when
/// no node responds. Empty: there are none, or the user specified a node or a port.
[[nodiscard]] std::string other_ports_hint(const ParsedCommand& call);

}  // namespace duckduckgoose::cli
