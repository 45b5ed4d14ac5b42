#pragma once

#include <cstddef>
#include <expected>
#include <string>
#include <string_view>

#include "raft/record.hpp"

namespace duckduckgoose::datadir {

/// The record format that this version writes. It also reads format 1. Increment this only if older
/// versions must reject the new records, not for a new field that they can ignore.
inline constexpr int record_format = 2;

/// The size of a record's hot part: its first bytes, which hold the fields that change during
/// elections. It can be overwritten in place, because disks write a 512-byte sector atomically. The
/// rest of the file, the cold part, is never modified in place.
/// Source: PostgreSQL relies on atomic sector writes for pg_control (PG_CONTROL_MAX_SAFE_SIZE).
inline constexpr std::size_t hot_bytes = 512;

/// Larger state files are neither read nor written. A record with five voters is about 1 kB.
inline constexpr std::size_t record_bytes_max = std::size_t{256} * 1024;

/// Why this version cannot parse a record. `detail` completes a sentence that starts with the
/// file's path.
struct FormatError {
  enum class Kind { damaged, unknown_format };
  Kind kind = Kind::damaged;
  std::string detail;
  bool operator==(const FormatError&) const = default;
};

/// Serialises a record as human-readable text (docs/internals/state-file.md), stamped with the
/// program `version`.
[[nodiscard]] std::string to_text(const Record& record, std::string_view version);

/// Assembles a record from its two parts. The hot part (the first `hot_bytes` bytes) consists of
/// `head`, padding and a trailer, and `cold` follows it. The trailer is the same in every format
/// and holds the length and checksum of each part. If `head` is too long, the result is unreadable.
[[nodiscard]] std::string seal(std::string_view head, std::string_view cold);

/// Parses `text` as a record, or says why it is unreadable. Lengths, checksums and a strict grammar
/// detect flipped bits, truncation, extra bytes, and a first sector (the hot part) that does not
/// belong to the rest of the file.
[[nodiscard]] std::expected<Record, FormatError> from_text(std::string_view text);

/// Parses only the first `hot_bytes` bytes of `text`, which takes half the time of from_text().
/// `cold` supplies the other fields, and must have been parsed from a text whose remaining bytes
/// (the cold part) are identical to those of `text`.
[[nodiscard]] std::expected<Record, FormatError> from_hot_part(std::string_view text, Record cold);

}  // namespace duckduckgoose::datadir
