#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cli/args/terminal.hpp"
#include "wire/ids.hpp"
#include "wire/status.hpp"

namespace duckduckgoose::cli {

/// A status for people: who the goose is, why, and a row for each member, with `*` at the node that
/// answered. One string for each line.
[[nodiscard]] std::vector<std::string> status_lines(const wire::Status& status,
                                                    const Colorizer& paint);

/// The rows of the members with their heading.
[[nodiscard]] std::vector<std::string> member_lines(const std::vector<wire::MemberStatus>& members,
                                                    NodeId self, const Colorizer& paint);

/// The address of a node, or its short id if nobody knows the address.
template <class Node>
[[nodiscard]] std::string place_of(const Node& node) {
  return node.address.value_or(wire::short_text(node.id));
}

/// The role, if it says more than "goose" or "duck". Otherwise empty.
[[nodiscard]] std::string_view special_role(const wire::Status& status);

/// "a:4001, b:4001, c:4001 and 2 more"
[[nodiscard]] std::string few_of(const std::vector<std::string>& names, std::size_t shown_max = 3);

/// A time that a node has told, a hundred years at most: a node that lies may tell any number.
[[nodiscard]] std::chrono::milliseconds span_of(std::uint64_t ms);

/// "2 failures", or "no failure".
[[nodiscard]] std::string failures_text(std::uint64_t number);

/// "3 of 3 voters, survives 1 failure". Empty: the node knows no voters.
[[nodiscard]] std::string voters_text(const wire::Status& status);

/// The time in the local time zone, because people compare it with their clocks.
[[nodiscard]] std::string local_text(wire::WallTime time);

}  // namespace duckduckgoose::cli
