#pragma once

#include <cstddef>
#include <expected>
#include <string>
#include <string_view>
#include <variant>

#include "names/runner_protocol.hpp"
#include "wire/error.hpp"

/// The protocol between a runner and the node of its machine, as bytes: one JSON object a line.
/// docs/protocol.md says it in full. Any bytes give a value or an error, and an error ends the
/// connection.
namespace duckduckgoose::wire {

/// The longest line, without its end.
inline constexpr std::size_t line_bytes_max = 4096;

/// A line of a type that this program does not know. It is ignored.
struct UnknownMessage {
  std::string type{};
  bool operator==(const UnknownMessage&) const = default;
};

using RunnerMessage =
    std::variant<names::RunnerHello, names::RunnerRequest, names::Report, UnknownMessage>;
using NodeMessage =
    std::variant<names::NodeHello, names::RunnerResponse, names::RunnerWakeup, UnknownMessage>;

[[nodiscard]] std::expected<RunnerMessage, WireError> decode_runner_message(std::string_view text);
[[nodiscard]] std::expected<NodeMessage, WireError> decode_node_message(std::string_view text);

/// Writes a line with its end.
[[nodiscard]] std::string encode_line(const names::RunnerHello& hello);
[[nodiscard]] std::string encode_line(const names::RunnerRequest& request);
/// Leaves out the last notes if the line would be too long, because the node would cut it.
[[nodiscard]] std::string encode_line(names::Report report);
[[nodiscard]] std::string encode_line(const names::NodeHello& hello);
[[nodiscard]] std::string encode_line(const names::RunnerResponse& response);
[[nodiscard]] std::string encode_line(const names::RunnerWakeup& wakeup);

}  // namespace duckduckgoose::wire
