#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/types.hpp"

/// One record in a store that the user has already says which machine runs the command of
/// `duckduckgoose run --elector`. The store only compares and swaps.
///
/// - LeaseRecord: what the store holds, and its text.
/// - LeaseElector: the rules, as a value. Each runner has one.
/// - Store: reads and replaces the record. Script does this with a script of the user.
namespace duckduckgoose::elector {

/// The content of the store. Its text:
///
///     holder=mail-1.4f1e9a20,token=1798030987246611,wait_ms=60000,nonce=9f3c1a7be204d856
///
/// Each start of a runner has a name of its own, see name_of_start().
struct LeaseRecord {
  std::string holder{};  ///< The start of a runner whose command may run. Empty: nobody.
  Token token{};         ///< The fencing token of the present or last turn.
  /// Another machine may take the record after it has seen the same record for this time. 0: the
  /// record is free.
  Duration wait{0};
  /// A random number that is new in each write, so no two records are alike.
  std::uint64_t nonce = 0;
  /// The successor that the holder asks for: `anybody`, or a machine. Empty: it asks for none.
  std::string asks{};
  /// The start of a runner that gets the record when the holder frees it. Empty: none.
  std::string heir{};
  /// `why` says why the last turn ended, and `from` whose turn it was. Both are only for people,
  /// and may be empty. See cause_of().
  std::string why{};
  std::string from{};
  bool operator==(const LeaseRecord&) const = default;
};

inline constexpr std::string_view anybody = "any";
/// The `why` of a record that was taken because its time was over, and not because it was free.
inline constexpr std::string_view was_silent = "was-silent";
/// The `why` of a record whose holder has let its time run out, because its on-duck hook had
/// failed.
inline constexpr std::string_view not_undone = "has-not-undone-its-work";

/// The record as text, which has only letters, digits and `. _ - = ,`. So it needs no quotes in a
/// shell, in SQL or in JSON.
[[nodiscard]] std::string to_text(const LeaseRecord& record);
/// Reads the text of a record, and ignores unknown keys. None: the text is no record.
[[nodiscard]] std::optional<LeaseRecord> parse_record(std::string_view text);

/// The longest text of a record. A store may add a key of its own, such as `version=`.
inline constexpr std::size_t record_bytes_max = 500;
/// The highest token of a record: see Strong.
inline constexpr Token token_max{std::uint64_t{1} << 53U};
/// The longest wait that a record may have. It is far longer than --lease may be, so an earlier
/// release also waits for the holder of a later one.
inline constexpr Duration record_wait_max = std::chrono::hours{24};

/// Turns a text, such as the name of a machine, into a value that may stand in a record. Characters
/// that a record must not have become `-`, and the text is cut after 64.
[[nodiscard]] std::string word_of(std::string_view text);

/// Why the last turn ended: "mail-3 was silent". Empty: the record does not say it.
[[nodiscard]] std::string cause_of(const LeaseRecord& record);

/// The name of one start of a runner, such as "mail-1.4f1e9a20": the machine, and the first 8
/// digits of DUCK_RUN_ID.
[[nodiscard]] std::string name_of_start(std::string_view machine, std::string_view run_id);
[[nodiscard]] std::string_view machine_of(std::string_view start);

}  // namespace duckduckgoose::elector
