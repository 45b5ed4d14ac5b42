#pragma once

#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"
#include "raft/text.hpp"
#include "wire/error.hpp"

namespace duckduckgoose::wire {

/// The text of an id, of a node or of a cluster: 16 lower-case hex digits.
using duckduckgoose::hex_text;
using duckduckgoose::to_text;
[[nodiscard]] std::string to_text(ClusterId id);

/// The first 8 hex digits of the id, for tables with little room. The result need not be unique.
[[nodiscard]] std::string short_text(NodeId id);

/// Reads exactly two hex digits for each of `bytes`.
[[nodiscard]] std::expected<void, WireError> parse_hex(std::string_view text,
                                                       std::span<std::uint8_t> bytes);

/// Reads exactly 16 lower-case hex digits.
[[nodiscard]] std::expected<std::uint64_t, WireError> parse_hex(std::string_view text);

/// Reads an id. All zeros are refused, because inside the program 0 means "none".
[[nodiscard]] std::expected<NodeId, WireError> parse_node_id(std::string_view text);

/// A node and the address at which others reach it.
struct NodeName {
  NodeId id;
  std::string address;
};

/// Finds the nodes that an operator means by `word`. The first rule that matches wins:
/// 1. The node with this address. `port_default` may be left out.
/// 2. The nodes on this host. The domain may be left out, so `a` means a.example:4002.
/// 3. The nodes whose id begins with `word`. This needs at least `id_digits_min` digits, because
///    otherwise `a` could mean any node.
[[nodiscard]] std::vector<NodeId> nodes_meant(std::string_view word,
                                              const std::vector<NodeName>& nodes);
inline constexpr std::size_t id_digits_min = 4;

/// A cluster's name: 1 to 64 letters, digits, '.', '_' or '-'.
[[nodiscard]] std::expected<std::string, WireError> parse_cluster_name(std::string_view text);

}  // namespace duckduckgoose::wire
