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

/// The lines that `status` prints: who the goose is, why, and a row for each member, with `*` at
/// the node that answered.
[[nodiscard]] std::vector<std::string> status_lines(const wire::Status& status,
                                                    const Colorizer& paint);

/// The table of members with its heading. The row of `self` has a `*`.
[[nodiscard]] std::vector<std::string> member_lines(const std::vector<wire::MemberStatus>& members,
                                                    NodeId self, const Colorizer& paint);

/// The address of a node, or its short id if nobody knows the address.
template <class Node>
[[nodiscard]] std::string place_of(const Node& node) {
  return node.address.value_or(wire::short_text(node.id));
}

/// The role of the node as a word, if the role is unusual: observer, witness, waiting, joining,
/// restarting or removed. Empty: the node is an ordinary goose or duck.
[[nodiscard]] std::string_view special_role(const wire::Status& status);

/// Converts milliseconds that a node has sent. The result is at most a hundred years, because a
/// faulty node may send a number that would overflow.
[[nodiscard]] std::chrono::milliseconds span_of(std::uint64_t ms);

/// Formats milliseconds that a node has sent, as wire::format_duration() does.
[[nodiscard]] std::string time_text(std::uint64_t ms);

/// A number of failures in words: "2 failures", or "no failure".
[[nodiscard]] std::string failures_text(std::uint64_t number);

/// A summary such as "3 of 3 voters, survives 1 failure". Empty: the node knows no voters.
[[nodiscard]] std::string voters_text(const wire::Status& status);

/// Formats a time in the local time zone, because people compare it with their clocks.
[[nodiscard]] std::string local_text(wire::WallTime time);

}  // namespace duckduckgoose::cli
