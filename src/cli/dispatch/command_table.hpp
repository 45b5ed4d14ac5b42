#pragma once

#include <array>
#include <chrono>
#include <initializer_list>
#include <span>
#include <vector>

#include "cli/base/vocabulary.hpp"

/// The two halves of the command table, and their shared definitions. The help lists commands in
/// table order, so those in the same group must be adjacent.
namespace duckduckgoose::cli {

/// A node responds to a query immediately. It waits up to 5 s for a change, and then responds that
/// the change has not taken effect yet.
inline constexpr Duration query_timeout = std::chrono::seconds{5};
inline constexpr Duration change_timeout = std::chrono::seconds{15};
inline constexpr Duration wait_timeout = std::chrono::seconds{30};

/// The options of most commands that contact a node.
inline constexpr std::array client_options{Opt::node,    Opt::secret_file, Opt::insecure,
                                           Opt::timeout, Opt::json,        Opt::quiet};

/// The node to query or, for a command that makes a change, the target of the change.
inline constexpr Argument optional_node{.name = "NODE", .is_optional = true};

[[nodiscard]] std::vector<Opt> concat_options(std::initializer_list<std::span<const Opt>> lists);

/// The command that runs a node, and the commands for status, workloads and maintenance.
[[nodiscard]] std::span<const Command> everyday_commands();
/// All other commands, such as those for setting up and recovering a cluster.
[[nodiscard]] std::span<const Command> occasional_commands();

}  // namespace duckduckgoose::cli
