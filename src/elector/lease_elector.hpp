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

/// The default lease duration (`--lease`). A machine may take over a record that it has seen
/// unchanged for this time.
inline constexpr Duration wait_default = std::chrono::seconds{60};
inline constexpr Duration wait_min = std::chrono::seconds{5};
inline constexpr Duration wait_max = std::chrono::minutes{10};
/// The timeout of a call of the script, for the lease duration `wait`.
[[nodiscard]] constexpr Duration request_time(Duration wait) {
  constexpr Duration shortest = std::chrono::seconds{1};
  return std::max<Duration>(wait / 10, shortest);
}
/// The timeout of a request to Kubernetes. A late answer still counts, because rule E2 counts from
/// the sending. The rest of the lease is enough for another try over a new connection.
[[nodiscard]] constexpr Duration api_request_time(Duration wait) { return wait / 5; }
/// The time for which a released record is reserved for the successor that its holder has chosen
/// (LeaseRecord::heir).
inline constexpr Duration heirs_time = std::chrono::seconds{5};

/// The rules by which machines share one record: whether this machine has the turn, and until when.
/// A turn lasts from taking the record to the death of all processes of the command. No two
/// machines have a turn at the same time. Below, a "start" is one runner process, the "wait" is the
/// duration of the lease, and the "heir" is the successor in a handover.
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
///     LeaseElector elector{{.me = name_of_start(machine, run_id), .former = last, .wait = lease}};
///     // 1. Read. Without an answer, go on with 2.
///     elector.read(now, read_result);
///     //    until() may have begun or moved. Start the command, or put off its end.
///     // 2. Ask for a write. It must leave at once. When it has ended, go back to 1 at once.
///     const std::optional<CompareAndSwap> swap = elector.write(now, wall_clock, random);
///     // 3. Without a write, go back to 1 at read_at(). Do it at once if the store reports a
///     //    change, and after wants(), seeks_heir() and turn_is_over().
///
/// A runner that stops calls wants(false), and goes on with these steps until may_hold() is false.
/// If a runner dies, its keeper first kills the runner's processes. Then the keeper frees the
/// record with an elector of its own: `me` is the dead runner's name, and wants(false) and
/// turn_is_over() are called at once.
class LeaseElector {
 public:
  /// The settings of a LeaseElector. They do not change while the runner runs.
  struct Settings {
    /// The name of this runner process in the record, such as "mail-1.4f1e9a20": see
    /// name_of_start().
    std::string me{};
    /// The name that the previous runner process on this machine had in the record. All processes
    /// of that runner are dead, so its record may be taken at once.
    std::string former{};
    Duration wait = wait_default;  ///< The duration of the lease (`--lease`).
  };
  explicit LeaseElector(Settings settings) : settings_{std::move(settings)} {}

  /// Sets whether this machine tries to acquire the lease. Pass false if the runner cannot do the
  /// work for now, or is about to stop. A lease that the machine holds already is not ended by this
  /// call.
  void wants(bool wants) { wants_ = wants; }
  [[nodiscard]] bool wants() const { return wants_; }
  /// Asks for a successor to which this machine can hand the lease over. `who` is `anybody`, or the
  /// name of a machine. An empty `who` withdraws the request.
  void seeks_heir(std::string_view who) { sought_heir_ = word_of(who); }
  /// Reports that all processes of the command are dead, so the elector releases the record with
  /// its next write. `why` says why the lease ends, such as "was stopped" or `not_undone`. The
  /// released record has it as LeaseRecord::why.
  void turn_is_over(std::string_view why);

  /// Takes in the result of a read from the store. `now` is the time at which the response arrived.
  void read(Instant now, const ReadResult& read_result);

  /// Returns the write that is due. The caller must send the write to the store at once. None:
  /// there is nothing to write. `wall_clock`: microseconds since 1970. `nonce`: 64 random bits.
  [[nodiscard]] std::optional<CompareAndSwap> write(Instant now, Token wall_clock,
                                                    std::uint64_t nonce);

  /// When to read the record again if nothing happens before. Call it when a request has ended and
  /// no write is due.
  [[nodiscard]] Instant read_at(Instant now, bool is_watched) const;

  /// When this machine's lease expires. All processes of the command must be dead by this time.
  /// None: this machine does not hold the lease.
  [[nodiscard]] std::optional<Instant> until() const { return until_; }
  /// The fencing token under which this machine holds the lease, or last held it.
  [[nodiscard]] Token token() const { return turn_.token; }
  /// The successor that the holder asks for: `anybody`, a machine, or empty for none. An operator
  /// may have written the request into the record.
  [[nodiscard]] const std::string& sought_heir() const { return sought_heir_; }
  /// True if a successor has answered this holder's request for a handover, so the command must
  /// stop.
  [[nodiscard]] bool has_heir() const;
  /// True if the previous holder timed out instead of releasing the record. That holder's machine
  /// may then still have what its command set up, for example an IP address.
  [[nodiscard]] bool is_late() const { return is_late_; }
  /// True if the record names this machine as its holder, or may still do so because of a write in
  /// flight. Also true before the first read.
  [[nodiscard]] bool may_hold(Instant now) const;
  /// The result of the last read that the store has answered. None: no read was answered yet.
  [[nodiscard]] const std::optional<ReadResult>& seen() const { return seen_; }

  /// All members that determine the elector's future behaviour.
  [[nodiscard]] auto state() const {
    return std::tie(settings_.me, settings_.former, wants_, sought_heir_, asked_, must_free_, why_,
                    seen_, since_, top_, write_, until_, turn_, is_late_);
  }

  /// The last write of this machine. It is kept until a read shows it, or shows that another write
  /// came first.
  struct Write {
    enum class Gives : std::uint8_t { nothing, turn, time };
    LeaseRecord record{};
    std::string replaces{};  ///< The version of the record that the write replaces.
    Instant sent{};
    /// The effect of the write once a read has confirmed it: this machine gets the lease (`turn`),
    /// its lease is renewed (`time`), or neither (`nothing`).
    Gives gives{};
  };

 private:
  void arrived(Instant now, const Write& write);
  [[nodiscard]] bool is_mine() const;
  [[nodiscard]] bool is_trusted() const;
  [[nodiscard]] bool may_take(Instant now) const;
  [[nodiscard]] bool must_renew(Instant now) const;
  /// When the last write that a read has confirmed was sent. A lost write does not count, so the
  /// holder retries at once. Call this only while this machine holds the lease.
  [[nodiscard]] Instant written_at() const { return *until_ - minus_clock_drift(settings_.wait); }
  [[nodiscard]] std::optional<Write> next_write(Instant now, Token wall_clock);
  [[nodiscard]] Write taking(Token wall_clock);
  [[nodiscard]] Write renewal() const;
  [[nodiscard]] LeaseRecord freed() const;

  Settings settings_;
  bool wants_ = true;
  std::string sought_heir_;
  /// The nonce of the last write by which this machine asked for a successor.
  std::uint64_t asked_ = 0;
  /// True: the command has ended, and the record still has to be released.
  bool must_free_ = false;
  /// Why this machine last gave up the lease: the argument of turn_is_over().
  std::string why_;
  std::optional<ReadResult> seen_;  ///< The result of the last read.
  /// When the version in `seen_` was first read.
  Instant since_;
  Token top_;  ///< The highest token that was read.
  std::optional<Write> write_;
  std::optional<Instant> until_;
  /// The record that this machine wrote when it last acquired the lease.
  LeaseRecord turn_;
  bool is_late_ = false;
};

}  // namespace duckduckgoose::elector
