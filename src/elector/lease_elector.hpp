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

/// The default lease duration (`--lease`). A machine can take over a record after seeing the same
/// version of it for this long.
inline constexpr Duration lease_ttl_default = std::chrono::seconds{60};
inline constexpr Duration lease_ttl_min = std::chrono::seconds{5};
inline constexpr Duration lease_ttl_max = std::chrono::minutes{10};
/// The timeout for one script invocation, given the lease duration `ttl`.
[[nodiscard]] constexpr Duration script_timeout(Duration ttl) {
  constexpr Duration shortest = std::chrono::seconds{1};
  return std::max<Duration>(ttl / 10, shortest);
}
/// The timeout for a Kubernetes request. A slow response is still valid, because rule E2 measures
/// from the send time. Enough of the lease remains to retry on a new connection.
[[nodiscard]] constexpr Duration api_timeout(Duration ttl) { return ttl / 5; }
/// The longest hold (rule E9), given the lease duration `ttl`. A stop can take this much longer.
[[nodiscard]] constexpr Duration hold_max(Duration ttl) {
  return std::min<Duration>(ttl / 4, std::chrono::seconds{5});
}
/// How long a released record is reserved for the holder's chosen successor
/// (LeaseRecord::successor).
inline constexpr Duration successor_timeout = std::chrono::seconds{5};

/// The rules by which machines share one record. They determine whether this machine has the turn,
/// and until when. A turn lasts from acquiring the record until all the command's processes are
/// dead, and turns never overlap. Below, a "start" is one runner process, the "wait" (`ttl`) is the
/// lease duration, and the "heir" is the successor in a handover (LeaseRecord::successor).
///
/// - E1: A write replaces exactly the version that was last read. It has a fresh nonce and is sent
///   only once.
/// - E2: Only reads are trusted, never the response to a write. When a read shows the nonce of the
///   holder's last write, the turn lasts for minus_clock_drift(wait) from just before that write
///   was sent.
/// - E3: A machine on which nothing is running can acquire the record in any of these cases: it is
///   free; it names this start or this machine's previous start; it has no holder and names this
///   start as the heir; or this machine has seen the same version for the record's wait, measured
///   from the first response that showed that version.
/// - E4: A new turn's token is higher than every token read so far, and no lower than the wall
///   clock, so it increases even if the record was deleted.
/// - E5: The holder releases the record once all of the turn's processes are dead, and retries
///   until the record no longer names it. If the runner is dead, its keeper does this.
/// - E6: Nobody acquires a record that is missing, unreadable or older than one already read (it
///   has a lower token). It is first replaced with an empty record that has this machine's wait,
///   and then E3 applies. The holder does the same, and then restores itself as the holder.
/// - E7: The holder asks for an heir. A candidate adds its name and changes nothing else. The
///   holder then stops its command and releases the record to the heir.
/// - E8: A holder ends its turn immediately if it reads that another machine has, or has since had,
///   a turn. Only a manual edit or another elector can cause this.
/// - E9: The record is not released during a hold, even if the turn has ended. A hold never
///   outlasts the lease under which it was granted, so no other machine's turn begins during it.
///
/// How a runner uses it, with one request at a time:
///
///     LeaseElector elector{{.own_name = name, .previous_name = last, .ttl = lease}};
///     // 1. Read. If there is no response, continue with step 2.
///     elector.on_read(now, read_result);
///     //    until() might have been set or extended. Start the command, or extend its deadline.
///     // 2. Ask for a write. Send it immediately, and return to step 1 as soon as it completes.
///     const std::optional<CompareAndSwap> swap = elector.take_write(now, wall_clock, random);
///     // 3. If there is no write, return to step 1 at next_read_at(). Return immediately on a
///     //    reported change, and after set_wants_lease(), seek_successor() and end_turn().
///
/// To stop, a runner calls set_wants_lease(false) and repeats these steps until may_hold() is
/// false. If a runner dies, its keeper kills the runner's processes and then releases the record
/// with its own elector, setting `own_name` to the dead runner's name and immediately calling
/// set_wants_lease(false) and end_turn().
class LeaseElector {
 public:
  /// Fixed for the lifetime of the runner.
  struct Settings {
    /// This runner process's name in the record, such as "mail-1.4f1e9a20". See runner_name().
    std::string own_name{};
    /// The name of this machine's previous runner process. All its processes are dead, so a record
    /// that it holds can be taken over immediately.
    std::string previous_name{};
    Duration ttl = lease_ttl_default;  ///< The lease duration (`--lease`).
  };
  explicit LeaseElector(Settings settings) : settings_{std::move(settings)} {}

  /// Sets whether this machine tries to acquire the lease. Pass false if the runner is temporarily
  /// unable to do the work, or is about to stop. This does not give up a lease that is already
  /// held.
  void set_wants_lease(bool wants) { wants_lease_ = wants; }
  [[nodiscard]] bool wants_lease() const { return wants_lease_; }
  /// Sets whether this machine responds when the holder asks for `any_machine` as its successor.
  void set_volunteers(bool volunteers) { volunteers_ = volunteers; }
  /// Sets whether this machine ignores a request for an `unfailed_machine`.
  void set_has_failed(bool has_failed) { has_failed_ = has_failed; }
  /// Requests a successor to hand the lease over to. `who` is `any_machine` or a machine's name. An
  /// empty `who` withdraws the request.
  void seek_successor(std::string_view who) { sought_successor_ = sanitised(who); }
  /// Reports that all the command's processes are dead, so the next write releases the record.
  /// `end_reason` is the reason to store in LeaseRecord::end_reason, such as "was stopped" or
  /// `reason_stop_failed`.
  void end_turn(std::string_view end_reason);

  /// Delays any release of the record until this time.
  void hold_until(Instant until) { held_until_ = std::max(held_until_, until); }
  [[nodiscard]] Instant held_until() const { return held_until_; }
  /// Until this time, the record is neither released nor acquired again. Unlike a hold, a grant to
  /// a program (LibraryGranter) can be shortened.
  void set_granted_until(Instant until) { granted_until_ = until; }

  /// Processes the result of a read. `now` is when the response arrived.
  void on_read(Instant now, const ReadResult& read_result);

  /// Returns the write that is due, which the caller must send immediately. None: there is nothing
  /// to write. `wall_clock` is in microseconds since 1970, and `nonce` is 64 random bits.
  [[nodiscard]] std::optional<CompareAndSwap> take_write(Instant now, Token wall_clock,
                                                         std::uint64_t nonce);

  /// When to poll the record next, unless something happens first. Call it when a request has
  /// completed and no write is due.
  [[nodiscard]] Instant next_read_at(Instant now, bool is_watched) const;

  /// When this machine's lease expires. All the command's processes must be dead by then. None:
  /// this machine does not hold the lease.
  [[nodiscard]] std::optional<Instant> until() const { return until_; }
  /// The fencing token under which this machine holds the lease, or last held it.
  [[nodiscard]] Token token() const { return turn_record_.token; }
  /// The requested successor: `any_machine`, a machine, or empty for none. The request can also
  /// come from an operator, who writes it into the record.
  [[nodiscard]] const std::string& sought_successor() const { return sought_successor_; }
  /// True if a successor has accepted this holder's handover request, so the command must stop.
  [[nodiscard]] bool has_successor() const;
  /// True if the last read shows that another machine has had a turn since token() (rule E8).
  [[nodiscard]] bool is_superseded() const;
  /// True if the previous holder timed out instead of releasing the record. Its machine might then
  /// still have whatever its command set up, such as an IP address.
  [[nodiscard]] bool took_over_expired() const { return took_over_expired_; }
  /// True if the record names this machine as its holder, or might once an in-flight write is
  /// applied. Also true before the first read.
  [[nodiscard]] bool may_hold(Instant now) const;
  /// True if the record names this machine's previous runner as its holder.
  [[nodiscard]] bool is_held_by_previous_runner() const;
  /// The result of the last successful read. None: no read has succeeded yet.
  [[nodiscard]] const std::optional<ReadResult>& last_read() const { return last_read_; }

  /// All members that determine the elector's future behaviour.
  [[nodiscard]] auto state() const {
    return std::tie(settings_.own_name, settings_.previous_name, wants_lease_, sought_successor_,
                    handover_nonce_, must_release_, end_reason_, last_read_, version_since_,
                    highest_token_, pending_write_, until_, turn_record_, took_over_expired_,
                    held_until_, volunteers_, granted_until_, has_failed_);
  }

  /// This machine's last write. It is kept until a read confirms it or shows that another write
  /// won.
  struct Write {
    enum class Effect : std::uint8_t { nothing, acquire, renew };
    LeaseRecord record{};
    std::string old_version{};  ///< The version of the record that the write replaces.
    Instant sent_at{};
    /// The effect of the write once a read has confirmed it: this machine gets the lease
    /// (`acquire`), its lease is renewed (`renew`), or neither (`nothing`).
    Effect effect{};
  };

 private:
  void on_confirmed(Instant now, const Write& write);
  [[nodiscard]] bool is_own_record() const;
  [[nodiscard]] bool is_record_current() const;
  [[nodiscard]] bool may_acquire(Instant now) const;
  [[nodiscard]] bool must_renew(Instant now) const;
  /// The send time of the last write that a read has confirmed. Lost writes are ignored, so the
  /// holder retries immediately. Call this only while this machine holds the lease.
  [[nodiscard]] Instant written_at() const { return *until_ - minus_clock_drift(settings_.ttl); }
  [[nodiscard]] std::optional<Write> next_write(Instant now, Token wall_clock);
  [[nodiscard]] Write acquisition(Token wall_clock);
  [[nodiscard]] Write renewal() const;
  [[nodiscard]] LeaseRecord released_record() const;

  Settings settings_;
  bool wants_lease_ = true;
  bool volunteers_ = true;
  bool has_failed_ = false;
  std::string sought_successor_;
  /// The nonce of the last write by which this machine asked for a successor.
  std::uint64_t handover_nonce_ = 0;
  /// The command has exited, but the record has not been released yet.
  bool must_release_ = false;
  /// Why this machine last gave up the lease: the argument of end_turn().
  std::string end_reason_;
  std::optional<ReadResult> last_read_;  ///< The result of the last read.
  /// When the version in `last_read_` was first read.
  Instant version_since_;
  Token highest_token_;  ///< The highest token read so far.
  std::optional<Write> pending_write_;
  std::optional<Instant> until_;
  /// The record that this machine wrote when it last acquired the lease.
  LeaseRecord turn_record_;
  bool took_over_expired_ = false;
  Instant held_until_;     ///< The end of the latest hold.
  Instant granted_until_;  ///< The end of the latest grant to a program.
};

}  // namespace duckduckgoose::elector
