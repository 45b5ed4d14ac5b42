#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/types.hpp"
#include "wire/duration.hpp"

/// Leader election through an external store. One record in the store determines which machine runs
/// the command for `duckduckgoose run --elector`. The store only has to support read and
/// compare-and-swap.
/// - LeaseRecord: the record and its text encoding.
/// - LeaseElector: the rules, as a value type. Each runner has one.
/// - Store: reads and replaces the record. Script does this through a user-supplied script, and
///   kubernetes::LeaseStore through a Lease.
namespace duckduckgoose::elector {

/// The record in the store, encoded like this:
///
///     holder=mail-1.4f1e9a20,token=1798030987246611,wait_ms=60000,nonce=9f3c1a7be204d856
///
/// Each runner process has a unique name; see runner_name().
struct LeaseRecord {
  /// The runner process that holds the lease (see runner_name()). Empty: nobody holds it.
  std::string holder{};
  /// The fencing token of the current or most recent holder.
  Token token{};
  /// The lease duration: another machine can take over once it has seen the record unchanged for
  /// this long. 0: the record is free.
  Duration ttl{0};
  /// A fresh random number for each write, so that no two records are identical.
  std::uint64_t nonce = 0;
  /// A request for a handover: the name of the machine that should take over, `any_machine` or
  /// `unfailed_machine`.
  /// Empty: no handover is requested.
  std::string handover_to{};
  /// The successor: the runner process (see runner_name()) that gets the record when the holder
  /// releases it. Its key in the record is `heir`. Empty: there is no successor.
  std::string successor{};
  /// Why the previous holder's lease ended, and who that was. A reason is a phrase such as
  /// "was-silent". Both can be empty, and neither affects which machine gets the lease. They are
  /// shown to users (describe_end()), and `duckduckgoose handover` exits with an error if
  /// `end_reason` shows that the previous holder did not confirm its stop.
  std::string end_reason{};
  std::string previous_holder{};
  /// When a runner wrote the record, in Unix milliseconds by its own clock. It only saves `status`
  /// a wait, and no lease depends on it. 0: the writer did not say.
  std::uint64_t written_ms = 0;
  bool operator==(const LeaseRecord&) const = default;
};

inline constexpr std::string_view any_machine = "any";
/// Asks for any machine on which the work has not recently failed.
inline constexpr std::string_view unfailed_machine = "any-unfailed";
/// The LeaseRecord::end_reason after a takeover: the previous holder did not release the record,
/// and its lease expired.
inline constexpr std::string_view reason_expired = "was-silent";
/// The LeaseRecord::end_reason after the previous holder's on-duck hook has failed. Such a holder
/// does not release the record early, but lets its lease expire.
inline constexpr std::string_view reason_stop_failed = "has-not-undone-its-work";

/// Encodes the record using only letters, digits and `. _ - = ,`, so that it needs no escaping in a
/// shell, SQL or JSON.
[[nodiscard]] std::string to_text(const LeaseRecord& record);
/// Parses a record, ignoring unknown keys. None: the text is not a valid record.
[[nodiscard]] std::optional<LeaseRecord> parse_record(std::string_view text);

/// The maximum length of an encoded record. A store can add its own key, such as `version=`.
inline constexpr std::size_t record_bytes_max = 500;
/// The maximum token: 2^53, up to which a double represents every integer exactly.
inline constexpr Token token_max{std::uint64_t{1} << 53U};
/// The maximum accepted LeaseRecord::ttl. It is far above the limit for --lease, so that a holder
/// running a newer version with longer leases is still respected.
inline constexpr Duration record_ttl_max = std::chrono::hours{24};

/// Sanitises text, such as a machine's name, for use in a record: disallowed characters become `-`,
/// and the result is truncated to 64 bytes.
[[nodiscard]] std::string sanitised(std::string_view text);

/// Tells users why the previous holder's lease ended: "mail-3 stopped responding". Empty: the
/// record gives no reason.
[[nodiscard]] std::string describe_end(const LeaseRecord& record);
/// The user-facing text for a LeaseRecord::end_reason whose dashes have been replaced with spaces.
[[nodiscard]] std::string_view display_text(std::string_view end_reason);

/// The name of one runner process, such as "mail-1.4f1e9a20": the machine's name and the first 8
/// digits of DUCK_RUN_ID.
[[nodiscard]] std::string runner_name(std::string_view machine, std::string_view run_id);
[[nodiscard]] std::string_view machine_of(std::string_view runner);

/// When the holder acquired the lease. A token is at least the wall-clock time of acquisition, in
/// microseconds.
[[nodiscard]] inline wire::WallTime acquired_at(const LeaseRecord& record) {
  return wire::WallTime{std::chrono::milliseconds{record.token.value / 1000}};
}

}  // namespace duckduckgoose::elector
