#pragma once

#include <string>
#include <vector>

#include "raft/message.hpp"
#include "wire/frame.hpp"

/// Example frames of every type, with and without each optional part.
namespace duckduckgoose::wire {

inline constexpr NodeId node_a{0x9f3c1a7be204d856};
inline constexpr NodeId node_b{0xb1b2c3d4e5f60718};
inline constexpr NodeId node_c{0xc1b2c3d4e5f60718};
inline constexpr ClusterId cluster_id{0x5b0e4c1d77aa9e20};
inline constexpr Incarnation life_a{node_a,
                                    3,
                                    {0x63, 0x0d, 0xcd, 0x29, 0x66, 0xc4, 0x33, 0x66, 0x91, 0x12,
                                     0x54, 0x48, 0xbb, 0xb2, 0x5b, 0x4f}};
inline constexpr Incarnation life_b{node_b, 1, {0xff}};
/// The two ends of a connection on which `node_a` sends to `node_b`.
inline constexpr LinkEnds a_to_b{cluster_id, life_a, node_b};

[[nodiscard]] Configuration example_config();
[[nodiscard]] Hello example_hello();
[[nodiscard]] Founding example_founding();
[[nodiscard]] Welcome example_welcome();

/// A message from `node_a` to `node_b`.
[[nodiscard]] Message message_with(Body body, bool with_config = false);

/// Messages that cover every alternative of Body, with and without its optional parts, and every
/// value of its enums.
[[nodiscard]] std::vector<Message> example_messages();

/// Requests and responses that cover every claim state, with and without each optional part.
[[nodiscard]] std::vector<names::RenewRequest> example_questions();
[[nodiscard]] std::vector<names::RenewResponse> example_answers();

/// Frames as JSON: all messages from example_messages(), plus all other frame types.
[[nodiscard]] std::vector<std::string> example_frames();

}  // namespace duckduckgoose::wire
