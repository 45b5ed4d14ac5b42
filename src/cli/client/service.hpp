#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cli/args/command.hpp"

/// Finds the node of this machine's service, which may have another port than the usual one.
namespace duckduckgoose::cli {

/// For a command that asks a node and names neither a node nor a port. If no node answers on the
/// usual port, the command gets the port in the settings file of the service. One that runs a
/// program gets that port always. If it is to change something, this says which node it asks.
void find_service(ParsedCommand& call);

/// A setting of the service in its settings file, such as DUCK_JOIN.
[[nodiscard]] std::optional<std::string> setting_of_service(std::string_view variable);

/// The port of the service: that of its settings file, or the usual one.
[[nodiscard]] std::uint16_t port_of_service();

/// More words for the case that nobody listens where such a command has asked: the other ports that
/// nodes of this machine may have. Empty: there are none, or the user has named a node or a port.
[[nodiscard]] std::string other_ports(const ParsedCommand& call);

}  // namespace duckduckgoose::cli
