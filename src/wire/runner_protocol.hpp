#pragma once

#include <cstddef>
#include <expected>
#include <string>
#include <string_view>
#include <variant>

#include "jobs/job_table.hpp"
#include "names/runner_protocol.hpp"
#include "wire/error.hpp"

/// Encodes the protocol between a runner (a `run --name` process) and its local node: one JSON
/// object per line, as specified in docs/protocol.md. Decoding is safe for arbitrary input. After
/// an error, the caller closes the connection.
namespace duckduckgoose::wire {

/// The longest line, without its newline.
inline constexpr std::size_t line_bytes_max = 4096;

/// A message of an unknown type, which is ignored.
struct UnknownMessage {
  std::string type{};
  bool operator==(const UnknownMessage&) const = default;
};

using RunnerMessage =
    std::variant<names::RunnerHello, names::RunnerRequest, names::Report, jobs::JobRequest,
                 names::HoldRequest, names::Problem, UnknownMessage>;
using NodeMessage =
    std::variant<names::NodeHello, names::RunnerResponse, names::RunnerWakeup, jobs::JobResponse,
                 names::RunnerNotice, names::HoldResponse, UnknownMessage>;

[[nodiscard]] std::expected<RunnerMessage, WireError> decode_runner_message(std::string_view text);
[[nodiscard]] std::expected<NodeMessage, WireError> decode_node_message(std::string_view text);

/// Encodes a message as one line, with its newline.
[[nodiscard]] std::string encode_line(const names::RunnerHello& hello);
[[nodiscard]] std::string encode_line(const names::RunnerRequest& request);
/// Encodes a Report as one line. Its texts and lists are shortened, beginning with the notes, until
/// it fits in `line_bytes_max`, because the node would otherwise close the connection.
[[nodiscard]] std::string encode_line(names::Report report);
[[nodiscard]] std::string encode_line(const names::Problem& problem);
[[nodiscard]] std::string encode_line(const names::NodeHello& hello);
[[nodiscard]] std::string encode_line(const names::RunnerResponse& response);
[[nodiscard]] std::string encode_line(const names::RunnerWakeup& wakeup);
[[nodiscard]] std::string encode_line(const names::RunnerNotice& notice);
[[nodiscard]] std::string encode_line(const jobs::JobRequest& request);
[[nodiscard]] std::string encode_line(const jobs::JobResponse& response);
[[nodiscard]] std::string encode_line(const names::HoldRequest& request);
[[nodiscard]] std::string encode_line(const names::HoldResponse& response);

}  // namespace duckduckgoose::wire
