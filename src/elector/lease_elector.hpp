#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "base/types.hpp"
#include "elector/store.hpp"
#include "raft/lease.hpp"

namespace duckduckgoose::elector {

/// The time for which a machine must see the same record before it may take it (`--lease`).
inline constexpr Duration wait_default = std::chrono::seconds{60};
inline constexpr Duration wait_min = std::chrono::seconds{5};
inline constexpr Duration wait_max = std::chrono::minutes{10};
/// A request to the store is killed after this time.
[[nodiscard]] constexpr Duration request_time(Duration wait) {
  constexpr Duration shortest = std::chrono::seconds{1};
  return std::max<Duration>(wait / 10, shortest);
}
/// For so long only the heir may take a record that was freed for it.
inline constexpr Duration heirs_time = std::chrono::seconds{5};

/// The rules by which machines share one record: whether this machine has the turn, and until when.
/// A turn lasts from taking the record to the death of all processes of the command. No two
/// machines have one at the same time.
///
/// - E1: A write replaces exactly the version that was read last. It has a new nonce, and it leaves
///   once.
/// - E2: Only a read counts, never the answer to a write. When a read shows the nonce of the
///   holder's last write, the turn lasts for minus_clock_drift(wait) from the time just before that
///   write left.
/// - E3: A machine on which nothing runs may take the record if one of these is true: the record is
///   free; it names this start, or the last start on this machine; it has no holder, and names this
///   start as the heir; or this machine has seen the same version for the wait in the record,
///   counted from the answer that showed the version first.
/// - E4: The token of a new turn is higher than all that were read, and at least the wall clock. So
///   it also grows when the record was deleted.
/// - E5: The holder frees the record when all processes of the turn are dead. It reads and writes
///   until the record does not name it any more. If the runner is dead, its keeper does this.
/// - E6: Nobody takes a record that is missing, unreadable or older than one that was read (its
///   token is lower). First an empty record replaces it, with the wait of this machine. Then E3
///   holds. The holder does the same, and then writes itself in again.
/// - E7: The holder asks for an heir. A candidate adds itself and changes nothing else. Then the
///   holder ends its command and frees the record for the heir.
/// - E8: A holder ends its turn at once when it reads that another machine has had a turn since, or
///   has one. Only an edit by hand or another elector can cause this.
///
/// How a runner uses it, with one request at a time:
///
///     Claim claim{{.me = name_of_start(machine, run_id), .former = from_note, .wait = lease}};
///     // 1. Read. Without an answer, go on with 2.
///     claim.read(now, sight);
///     //    until() may have begun or moved. Start the command, or put off its end.
///     // 2. Ask for a write. It must leave at once. When it has ended, go back to 1 at once.
///     const std::optional<CompareAndSwap> swap = claim.write(now, wall_clock, random);
///     // 3. Without a write, go back to 1 at read_at(). Do it at once if the store reports a
///     //    change, and after wants(), seeks_heir() and turn_is_over().
///
/// A runner that stops calls wants(false), and goes on until may_hold() is false. The keeper of a
/// dead runner frees its record in the same way, when all that it had started is dead: with `me` =
/// the dead start, wants(false) and turn_is_over().
class LeaseElector {
 public:
  /// All that stays the same from the start of a runner to its end.
  struct Settings {
    std::string me{};      ///< This start of the runner: see name_of_start().
    std::string former{};  ///< The last start on this machine. All that it had started is dead.
    Duration wait = wait_default;
  };
  explicit LeaseElector(Settings settings) : settings_{std::move(settings)} {}

  /// False: this machine stands aside, or is about to stop. A turn that it has goes on.
  void wants(bool wants) { wants_ = wants; }
  [[nodiscard]] bool wants() const { return wants_; }
  /// Another machine is to take over, if it waits: `anybody`, or a machine. Empty: no more.
  void seeks_heir(std::string_view who) { sought_heir_ = word_of(who); }
  /// All processes of the turn are dead, so the record is to be freed. `why` is for people,
  /// as in LeaseRecord.
  void turn_is_over(std::string_view why);

  /// Takes in what the store has shown. `now` is the time at which the answer came.
  void read(Instant now, const ReadResult& read_result);

  /// The write that is due. It must leave at once. None: there is nothing to write.
  /// `wall_clock`: microseconds since 1970. `nonce`: 64 random bits.
  [[nodiscard]] std::optional<CompareAndSwap> write(Instant now, Token wall_clock,
                                                    std::uint64_t nonce);

  /// A request has ended, and no write is due. If nothing happens before, read again at this time.
  [[nodiscard]] Instant read_at(Instant now, bool is_watched) const;

  /// The turn lasts until then, and all its processes must be dead. None: there is no turn.
  [[nodiscard]] std::optional<Instant> until() const { return until_; }
  [[nodiscard]] Token token() const { return turn_.token; }  ///< Of the last turn.
  /// For whom the holder looks. An operator may have written this into the record.
  [[nodiscard]] const std::string& sought_heir() const { return sought_heir_; }
  /// The machine for which the holder looks is there, so the command is to end.
  [[nodiscard]] bool has_heir() const;
  /// The last holder fell silent, so its machine may still have what its turn has set up, for
  /// example an address.
  [[nodiscard]] bool is_late() const { return is_late_; }
  /// The record names this machine, or a write may still bring that about.
  [[nodiscard]] bool may_hold(Instant now) const;
  /// The result of the last read, for people.
  [[nodiscard]] const std::optional<ReadResult>& seen() const { return seen_; }

  /// All state on which the next steps depend.
  [[nodiscard]] auto state() const {
    return std::tie(settings_.me, settings_.former, wants_, sought_heir_, asked_, must_free_, why_,
                    seen_, since_, top_, write_, until_, turn_, is_late_);
  }

  /// The last write, until a read shows it, or shows that another one was earlier.
  struct Write {
    enum class Gives : std::uint8_t { nothing, turn, time };
    LeaseRecord record{};
    std::string replaces{};  ///< The version.
    Instant sent{};
    Gives gives{};  ///< To this machine, when a read shows the write.
  };

 private:
  void arrived(Instant now, const Write& write);
  [[nodiscard]] bool is_mine() const;
  [[nodiscard]] bool is_trusted() const;
  [[nodiscard]] bool may_take(Instant now) const;
  [[nodiscard]] bool must_renew(Instant now) const;
  /// When the last write left that a read has shown. A write that was lost does not count, so the
  /// holder writes again at once. Only for a turn.
  [[nodiscard]] Instant written_at() const { return *until_ - minus_clock_drift(settings_.wait); }
  [[nodiscard]] std::optional<Write> next_write(Instant now, Token wall_clock);
  [[nodiscard]] Write taking(Token wall_clock);
  [[nodiscard]] Write renewal() const;
  [[nodiscard]] LeaseRecord freed() const;

  Settings settings_;
  bool wants_ = true;
  std::string sought_heir_;
  std::uint64_t asked_ = 0;  ///< The nonce of the last write by which this machine looked.
  bool must_free_ = false;
  std::string why_;  ///< Why the last turn has ended.
  std::optional<ReadResult> seen_;
  Instant since_;  ///< The first time that `seen_` was read.
  Token top_;      ///< The highest token that was read.
  std::optional<Write> write_;
  std::optional<Instant> until_;
  LeaseRecord turn_;  ///< The record by which the last turn began.
  bool is_late_ = false;
};

}  // namespace duckduckgoose::elector
