#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "elector/lease_elector.hpp"
#include "explore/record_programs.hpp"

namespace duckduckgoose::sim {

/// How many more times each event can happen in a RecordWorld.
struct RecordTally {
  /// A runner crashes, and its command survives until its lease expires.
  std::uint8_t crashes = 0;
  std::uint8_t handovers = 0;  ///< The holder starts or stops seeking a successor.
  std::uint8_t requests = 0;   ///< An operator requests a handover through the record.
  std::uint8_t stops = 0;      ///< A machine stops or resumes competing for the record.
  std::uint8_t deletions = 0;
  std::uint8_t backups = 0;  ///< An earlier record is restored.
  std::uint8_t edits = 0;    ///< Someone clears the holder.
  /// The holder grants the longest possible hold to an application that survives its runner.
  std::uint8_t holds = 0;
  std::uint8_t dampenings = 0;  ///< A machine stops or resumes volunteering as a successor.
  std::uint8_t misses = 0;      ///< A program disconnects before it has read a response.
  /// The work fails on a machine. If the world allows this, a holder first asks for an unfailed
  /// one.
  std::uint8_t failures = 0;
};

/// A few machines that share one record, and the bounds of an exhaustive search over them. Their
/// clocks drift by the maximum allowed, in every combination. Time is unbounded.
struct RecordWorld {
  std::string_view name{};
  /// The wait (--lease) of each machine, in multiples of `holder_promise`.
  std::vector<int> waits{1, 1};
  std::size_t writes_max = 2;  ///< The maximum number of writes in flight.
  RecordTally limits{};
  bool shows_old = false;  ///< A read can return the previous record.
  bool repeats = false;    ///< A write can be applied, then duplicated later.
  /// The runners have no command, so a turn ends when its runner dies. The search starts after n1
  /// has granted the first hold, because a short search would otherwise not reach the next turn.
  bool has_sidecars = false;
  /// The runners are sidecars that serve the library, and n1 has this many programs. The search
  /// starts after the first program has begun to work.
  std::size_t programs = 0;
  /// n1 competes for the record only while its granter wants the lease (rule L3).
  bool stands_aside = false;
};
[[nodiscard]] const std::vector<RecordWorld>& record_worlds();

/// A machine whose runner uses the real election rules.
struct RecordMachine {
  /// The runner's elector. None: the runner is dead.
  std::optional<elector::LeaseElector> claim{};
  std::uint8_t starts = 0;
  bool is_fast = false;
  bool volunteers = true;           ///< The runner responds to a request for any successor.
  bool has_inherited_hold = false;  ///< The runner has assumed that its predecessor granted a hold.
  Instant orphan_until{};           ///< A dead runner's command can survive until then.
  Instant held_until{};             ///< The application relies on a hold until then.
  /// The end of the last hold that each dead runner reported to its keeper, by the runner's name.
  std::map<std::string, Instant> keeper_holds{};
  RecordPrograms programs{};
};

/// A write on its way to the store.
struct RecordWrite {
  elector::CompareAndSwap swap{};
  std::uint8_t from = 0;  ///< The machine that sent the write.
};

/// A snapshot of a world.
struct RecordState {
  std::vector<RecordMachine> machines{};
  elector::ReadResult store{};
  /// The store's previous content, which a stale read can return.
  elector::ReadResult before{};
  std::optional<elector::ReadResult> backup{};
  std::vector<RecordWrite> writes{};
  RecordTally left{};
  std::uint32_t step = 0;
  std::uint64_t nonce = 0;  ///< The nonce of the last write. All wall clocks show this number too.
  Token token{};            ///< The highest token with which a command has run.

  [[nodiscard]] Instant now(std::size_t place) const;
  /// True if a command might be alive on this machine.
  [[nodiscard]] bool runs(std::size_t place) const;
  /// True if the store has this version or might have it again, so that a write based on this
  /// version can still succeed.
  [[nodiscard]] bool may_have(const std::string& version) const;
};

/// A hash that is equal for two states with the same possible futures. Times are relative to now,
/// and only the order of tokens matters.
[[nodiscard]] std::uint64_t print_of(const RecordState& state);

}  // namespace duckduckgoose::sim
