#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cli/args/command.hpp"

/// Finds the installed node: the node that this machine's systemd service runs. Its settings file
/// may give it another port or address than the default.
namespace duckduckgoose::cli {

/// Points a command at the installed node, if the user has named neither a node nor a port. If no
/// node answers on the default port, `call` gets the port in the settings file. A command that runs
/// a program always gets that port. A command that changes something prints which node it asks. In
/// the same way `call` gets the address of DUCK_LISTEN, if no node answers at localhost.
void find_installed_node(ParsedCommand& call);

/// The value of a variable, such as DUCK_JOIN, in the settings file. None: the file lacks it.
[[nodiscard]] std::optional<std::string> setting_of_service(std::string_view variable);

/// The port of the installed node: DUCK_PORT of the settings file, or else the default.
[[nodiscard]] std::uint16_t port_of_service();

/// The name of the systemd unit that runs the node with this port. A second cluster has a unit of
/// its own, whose settings and data have the unit's name (docs/services.md): /etc/default/report
/// and /var/lib/report. If no such settings have the port, the result is "duckduckgoose".
[[nodiscard]] std::string unit_of_node(std::uint16_t port);

/// A hint to append to the error that no node listens: the other ports that nodes of this machine
/// may have. Empty: there are none, or the user has named a node or a port.
[[nodiscard]] std::string other_ports(const ParsedCommand& call);

}  // namespace duckduckgoose::cli
