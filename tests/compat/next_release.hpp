#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "wire/frame.hpp"

/// The differences between the node of a future release and the present one. next_release.py puts
/// them into the sources. The environment says which release it is:
///
///   NEXT_PROTOCOL=2-3   the protocol versions that it speaks (2-3)
///   NEXT_GOSSIP=all     sends frames of version 3 also to nodes that do not speak it
///   NEXT_FORMAT=3       the format in which it writes its record (2)
///
/// The test reads in the log how nodes handled gossip.
namespace duckduckgoose::next {

inline constexpr std::string_view version = "next";

/// The same frame, with unknown fields in each of its objects.
[[nodiscard]] std::string with_unknown_fields(const std::string& frame);

/// A frame of a new type for the other side of a link, after some frames have come from there.
[[nodiscard]] std::optional<std::string> gossip_after(const wire::Hello& theirs,
                                                      const wire::Frame& frame);
/// Handles the frame if it is gossip. True: it was.
[[nodiscard]] bool is_gossip(const wire::Hello& theirs, const wire::Frame& frame);

/// Lines of the record that older releases do not know.
inline constexpr std::string_view fields_of_record =
    "next.field 7 \"words\"\nnext.list id=1 address=\"localhost:1\"\n";
[[nodiscard]] int record_format();

}  // namespace duckduckgoose::next
