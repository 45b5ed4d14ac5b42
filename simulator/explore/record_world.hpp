#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "elector/lease_elector.hpp"

namespace duckduckgoose::sim {

/// How often each thing may still happen in a world of machines that share a record.
struct RecordTally {
  std::uint8_t crashes = 0;  ///< A runner crashes, and its command lives on until its time is over.
  std::uint8_t handovers = 0;  ///< The holder looks for an heir, or looks no more.
  std::uint8_t requests = 0;   ///< An operator asks for an heir, in the record.
  std::uint8_t stops = 0;      ///< A machine does not want the record any more, or wants it again.
  std::uint8_t deletions = 0;
  std::uint8_t backups = 0;  ///< An earlier record comes back.
  std::uint8_t edits = 0;    ///< Somebody clears the holder.
};

/// A few machines that share one record, and the limits of a search through all that can happen to
/// them. Their clocks are as wrong as the rules allow, in each combination. Time has no limit.
struct RecordWorld {
  std::string_view name{};
  /// The wait (--lease) of each machine, in multiples of `holder_promise`.
  std::vector<int> waits{1, 1};
  std::size_t writes_max = 2;  ///< The most writes that are under way at the same time.
  RecordTally limits{};
  bool shows_old = false;  ///< A read may show the record before the present one.
  bool repeats = false;    ///< A write may arrive, and come again later.
};
[[nodiscard]] const std::vector<RecordWorld>& record_worlds();

/// A machine, with the real rules that its runner follows.
struct RecordMachine {
  /// The runner's elector. None: the runner is dead.
  std::optional<elector::LeaseElector> claim{};
  std::uint8_t starts = 0;
  bool is_fast = false;    ///< The machine's clock runs fast.
  Instant orphan_until{};  ///< The command of a dead runner may live until then.
};

/// A write on its way to the store.
struct RecordWrite {
  elector::CompareAndSwap swap{};
  std::uint8_t from = 0;  ///< The machine that sent the write.
};

/// A world at one moment.
struct RecordState {
  std::vector<RecordMachine> machines{};
  elector::ReadResult store{};
  /// The previous content of the store, which a stale read may show.
  elector::ReadResult before{};
  std::optional<elector::ReadResult> backup{};
  std::vector<RecordWrite> writes{};
  RecordTally left{};
  std::uint32_t step = 0;
  std::uint64_t nonce = 0;  ///< The nonce of the last write. All wall clocks show this number too.
  Token token{};            ///< The highest token under which a command has run.

  [[nodiscard]] Instant now(std::size_t place) const;
  /// True if a command may live on this machine.
  [[nodiscard]] bool runs(std::size_t place) const;
  /// True if the store has this version, or may have it again, so that a write can still replace
  /// it.
  [[nodiscard]] bool may_have(const std::string& version) const;
};

/// A hash that is equal for two moments after which the same can happen. Times count from now on,
/// and tokens only by their order.
[[nodiscard]] std::uint64_t print_of(const RecordState& state);

}  // namespace duckduckgoose::sim
