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

/// Formats a node or cluster id as 16 lowercase hex digits.
using duckduckgoose::hex_text;
using duckduckgoose::to_text;
[[nodiscard]] std::string to_text(ClusterId id);

/// The id's first 8 hex digits, for narrow tables. The result is not necessarily unique.
[[nodiscard]] std::string short_id(NodeId id);

/// Parses exactly two hex digits for each element of `bytes`.
[[nodiscard]] std::expected<void, WireError> parse_hex(std::string_view text,
                                                       std::span<std::uint8_t> bytes);

/// Parses exactly 16 lowercase hex digits.
[[nodiscard]] std::expected<std::uint64_t, WireError> parse_hex(std::string_view text);

/// Parses an id. An all-zero id is rejected, because 0 means "none" internally.
[[nodiscard]] std::expected<NodeId, WireError> parse_node_id(std::string_view text);

/// A node and its advertised address.
struct NodeAddress {
  NodeId id;
  std::string address;
};

/// Finds the nodes that an operator means by `word`. The first rule that matches wins:
/// 1. The node with this address. `port_default` can be omitted.
/// 2. The nodes on this host. The domain can be omitted, so `a` matches a.example:4002.
/// 3. The nodes whose id begins with `word`. This needs at least `id_digits_min` digits, because
///    otherwise `a` could mean any node.
[[nodiscard]] std::vector<NodeId> match_nodes(std::string_view word,
                                              const std::vector<NodeAddress>& nodes);
inline constexpr std::size_t id_digits_min = 4;

/// A cluster's name: 1 to 64 letters, digits, '.', '_' or '-'.
[[nodiscard]] std::expected<std::string, WireError> parse_cluster_name(std::string_view text);

}  // namespace duckduckgoose::wire
