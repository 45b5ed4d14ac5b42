#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cli/args/command.hpp"

/// Finds the installed node: the node that this machine's systemd service runs. Its settings file
/// may give it another port or address than the default.
namespace duckduckgoose::cli {

/// Points `call` at the installed node (the node of this machine's systemd service), if the user
/// has named neither a node nor a port.
/// - `call` gets the port in the settings file if no node answers on the default port. A command
///   that runs a program always gets that port.
/// - `call` gets the address of DUCK_LISTEN if no node answers at localhost.
/// A command that changes something prints which node it asks.
void find_installed_node(ParsedCommand& call);

/// The value of a variable, such as DUCK_JOIN, in /etc/default/duckduckgoose. None: the file does
/// not set the variable.
[[nodiscard]] std::optional<std::string> setting_of_service(std::string_view variable);

/// The port of the node that systemd runs on this machine: DUCK_PORT in /etc/default/duckduckgoose,
/// or else the default port.
[[nodiscard]] std::uint16_t port_of_service();

/// The name of the systemd unit that runs the node with this port. The node of a second cluster has
/// its own unit (docs/services.md). For example, the unit `report` has its settings in
/// /etc/default/report and its data in /var/lib/report. If no such settings file has the port, the
/// result is "duckduckgoose".
[[nodiscard]] std::string unit_of_node(std::uint16_t port);

/// A hint that lists other ports on which nodes of this machine may listen. The caller appends it
/// to the error that no node listens. Empty: there are no other ports, or the user has named a node
/// or a port.
[[nodiscard]] std::string other_ports(const ParsedCommand& call);

}  // namespace duckduckgoose::cli
