#pragma once

#include <cstddef>
#include <expected>
#include <string>
#include <string_view>

#include "raft/record.hpp"

namespace duckduckgoose::store {

/// The number of the record format that this version of the program writes. This version also reads
/// format 1. Raise the number only if older versions must refuse the new records, not for a new
/// field that they may ignore.
inline constexpr int record_format = 2;

/// The size of the hot part of a record: its first bytes, which hold the fields that change at
/// elections. The hot part can be overwritten in place, because a disk writes a sector of 512 bytes
/// completely or not at all. The rest of the file, the cold part, is never changed in place.
/// Source: PostgreSQL relies on atomic sector writes for pg_control (PG_CONTROL_MAX_SAFE_SIZE).
inline constexpr std::size_t hot_bytes = 512;

/// The maximum size of a record file. A longer file is neither read nor written. A record of five
/// voters has about 1 kB.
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
/// the program, which is written into the text.
[[nodiscard]] std::string to_text(const Record& record, std::string_view version);

/// Makes the text of a whole record from its two parts. The hot part (the first `hot_bytes` bytes)
/// consists of the lines `head`, padding, and a trailer. The trailer is the same in every format,
/// and has the length and the checksum of both parts. The text `cold` follows. If `head` is too
/// long, the result cannot be read.
[[nodiscard]] std::string sealed(std::string_view head, std::string_view cold);

/// Parses `text` as a record, or says why it is unreadable. Lengths, checksums and a strict grammar
/// detect flipped bits, truncation, extra bytes, and a first sector (the hot part) that does not
/// belong to the rest of the file.
[[nodiscard]] std::expected<Record, Unreadable> from_text(std::string_view text);

/// Parses only the first `hot_bytes` bytes of `text`, which takes half the time of from_text().
/// `cold` supplies the other fields. It must have been parsed from a text whose remaining bytes
/// (the cold part) are identical to those of `text`.
[[nodiscard]] std::expected<Record, Unreadable> from_hot_part(std::string_view text, Record cold);

}  // namespace duckduckgoose::store
