#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/types.hpp"
#include "wire/duration.hpp"

/// Leader election through a store that the user already runs. One record in the store says which
/// machine runs the command of `duckduckgoose run --elector`. The store only needs read and
/// compare-and-swap.
/// - LeaseRecord: the record in the store, and its text.
/// - LeaseElector: the rules, as a value. Each runner has one.
/// - Store: reads and replaces the record. Script does this with a script of the user, and
///   kubernetes::LeaseStore in a Lease.
namespace duckduckgoose::elector {

/// The content of the store. Its text:
///
///     holder=mail-1.4f1e9a20,token=1798030987246611,wait_ms=60000,nonce=9f3c1a7be204d856
///
/// Each start of a runner has a name of its own, see name_of_start().
struct LeaseRecord {
  /// The runner process that holds the lease, as name_of_start() names it. Empty: nobody holds the
  /// lease.
  std::string holder{};
  /// The fencing token of the present or last holder.
  Token token{};
  /// The lease duration: another machine may take the record after it has seen the record unchanged
  /// for this time. 0: the record is free.
  Duration wait{0};
  /// A random number that is new in each write, so no two records are alike.
  std::uint64_t nonce = 0;
  /// A request for a handover: the name of the machine that should take over, or `anybody`. Empty:
  /// no handover is requested.
  std::string asks{};
  /// The successor: the runner process (see name_of_start()) that gets the record when the holder
  /// releases it. Empty: there is no successor.
  std::string heir{};
  /// `from` is the previous holder, and `why` says why that holder's lease ended: "was-silent".
  /// Both may be empty. They do not decide which machine gets the lease. They are shown to people
  /// (cause_of()), and `duckduckgoose handover` exits with an error if `why` shows that the
  /// previous holder has not confirmed its stop.
  std::string why{};
  std::string from{};
  bool operator==(const LeaseRecord&) const = default;
};

inline constexpr std::string_view anybody = "any";
/// The LeaseRecord::why after a takeover: the previous holder did not release the record, and its
/// lease expired.
inline constexpr std::string_view was_silent = "was-silent";
/// The LeaseRecord::why after the previous holder's on-duck hook has failed. Such a holder does not
/// release the record early, but lets its lease expire.
inline constexpr std::string_view not_undone = "has-not-undone-its-work";

/// The record as text, which has only letters, digits and `. _ - = ,`. So it needs no quotes in a
/// shell, in SQL or in JSON.
[[nodiscard]] std::string to_text(const LeaseRecord& record);
/// Reads the text of a record, and ignores unknown keys. None: the text is no record.
[[nodiscard]] std::optional<LeaseRecord> parse_record(std::string_view text);

/// The longest text of a record. A store may add a key of its own, such as `version=`.
inline constexpr std::size_t record_bytes_max = 500;
/// The highest token that a record may have: 2^53, up to which a double holds every integer
/// exactly.
inline constexpr Token token_max{std::uint64_t{1} << 53U};
/// The largest LeaseRecord::wait that is accepted. It is far above the limit of --lease, so that
/// this program still respects a holder whose newer version allows longer leases.
inline constexpr Duration record_wait_max = std::chrono::hours{24};

/// Turns a text, such as the name of a machine, into a value that may stand in a record. Characters
/// that a record must not have become `-`, and the text is cut after 64.
[[nodiscard]] std::string word_of(std::string_view text);

/// Why the previous holder's lease ended, for people: "mail-3 was silent". Empty: the record has no
/// reason.
[[nodiscard]] std::string cause_of(const LeaseRecord& record);
/// The text that users see for a reason that is stored in LeaseRecord::why, given without dashes.
[[nodiscard]] std::string_view displayed(std::string_view why);

/// The name of one start of a runner, such as "mail-1.4f1e9a20": the machine, and the first 8
/// digits of DUCK_RUN_ID.
[[nodiscard]] std::string name_of_start(std::string_view machine, std::string_view run_id);
[[nodiscard]] std::string_view machine_of(std::string_view start);

/// When the holder got the lease. A token is at least the wall clock at that time, in microseconds.
[[nodiscard]] inline wire::WallTime acquired_at(const LeaseRecord& record) {
  return wire::WallTime{std::chrono::milliseconds{record.token.value / 1000}};
}

}  // namespace duckduckgoose::elector
