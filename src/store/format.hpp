#pragma once

#include <cstddef>
#include <expected>
#include <string>
#include <string_view>

#include "raft/record.hpp"

namespace duckduckgoose::store {

/// The format that this version writes. It reads format 1, too. The number is raised when older
/// versions must not read what a newer one writes. A new field that may be ignored does not raise
/// it.
inline constexpr int record_format = 2;

/// The first bytes of a record, its hot part, hold what changes at elections. They can be written
/// over in place, because a disk writes a sector of 512 bytes completely or not at all. The rest of
/// the file, the cold part, never changes. Source: PostgreSQL relies on the same for pg_control
/// (PG_CONTROL_MAX_SAFE_SIZE).
inline constexpr std::size_t hot_bytes = 512;

/// A longer file is refused, and never written. A record of five voters has about 1 kB.
inline constexpr std::size_t record_bytes_max = std::size_t{256} * 1024;

/// Why this version of the program cannot read a text as a record. `detail` ends a sentence that
/// begins with the path of the file.
struct Unreadable {
  enum class Why { damaged, unknown_format };
  Why why = Why::damaged;
  std::string detail;
  bool operator==(const Unreadable&) const = default;
};

/// The bytes of a record, which people can read, too (docs/record.md). `version` is the version of
/// the program.
[[nodiscard]] std::string to_text(const Record& record, std::string_view version);

/// Makes the text of a whole record from the lines of `head` and the text `cold`. The hot part is
/// `head`, then padding, then the lines that end a hot part in every format, with the length and
/// the checksum of both parts. If `head` is too long, the result cannot be read.
[[nodiscard]] std::string sealed(std::string_view head, std::string_view cold);

/// The record in `text`, or the reason why there is none. Lengths, checksums and a strict grammar
/// reveal each flipped bit, each cut, each byte too much, and a hot part that belongs to another
/// cold part.
[[nodiscard]] std::expected<Record, Unreadable> from_text(std::string_view text);

/// Like from_text(), but in half the time, for a text whose cold part was read before. `cold` is
/// the record that was read with that cold part, which must be the same to the byte.
[[nodiscard]] std::expected<Record, Unreadable> from_hot_part(std::string_view text, Record cold);

}  // namespace duckduckgoose::store
