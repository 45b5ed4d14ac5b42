#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "wire/frame.hpp"

/// The ways in which a simulated future release differs from the current one. next_release.py
/// patches these functions into the sources. Environment variables select the release:
///
///   NEXT_PROTOCOL=2-3   the protocol versions that it speaks (default: 2-3)
///   NEXT_GOSSIP=all     sends version 3 frames even to nodes that do not support them
///   NEXT_FORMAT=3       the format of the state file that it writes (default: 2)
///
/// The simulated release adds a frame type, "gossip". The tests read the log to see how the nodes
/// handled it.
namespace duckduckgoose::next {

inline constexpr std::string_view version = "next";

/// Returns the frame with unknown fields added to each of its objects.
[[nodiscard]] std::string with_unknown_fields(const std::string& frame);

/// Returns a frame of a new type to send to the peer after receiving `frame`, if one is due.
[[nodiscard]] std::optional<std::string> gossip_after(const wire::Hello& theirs,
                                                      const wire::Frame& frame);
/// Handles the frame and returns true if it is gossip.
[[nodiscard]] bool is_gossip(const wire::Hello& theirs, const wire::Frame& frame);

/// Extra lines for the state file, which the current release does not recognise.
inline constexpr std::string_view fields_of_record =
    "next.field 7 \"words\"\nnext.list id=1 address=\"localhost:1\"\n";
[[nodiscard]] int record_format();

}  // namespace duckduckgoose::next
