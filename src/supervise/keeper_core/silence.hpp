#pragma once

#include <optional>

#include "base/process_sample.hpp"
#include "base/types.hpp"

namespace duckduckgoose::keeper {

/// The silence of a process: how long it lasts, and how much of it counts towards a timeout.
///
/// Only time in which the process could have sent something counts:
/// - While the process is stopped or sleeps, all time counts.
/// - While the process waits for a core or for a disk, no time counts.
/// - While the process runs, its processor time counts, multiplied by `rivals`. A healthy process
///   sends as soon as it has a core, so a process that runs and stays silent is in an endless loop.
class Silence {
 public:
  /// Starts a silence at `now`. To be used at each sign of life of the process, and also after the
  /// measuring process was stalled itself, because the time of that stall proves nothing.
  explicit Silence(Instant now) : began_{now}, seen_at_{now} {}

  /// The process was silent until `now`. Without a `sample` all of that time counts.
  void advance(Instant now, const std::optional<ProcessSample>& sample);

  /// The earliest time at which the counted part of the silence can reach `timeout`. A result in
  /// the future is at least `delay_min` ahead. Once the silence has lasted for `longest`, all of it
  /// counts.
  [[nodiscard]] Instant counts_at(Duration timeout) const;

  /// The factor by which the processor time of a silent process is multiplied. If at most this
  /// number of processes share a core, an endless loop is detected as fast as on an idle machine.
  static constexpr int rivals = 8;
  /// The shortest time between two samples of a process that waits for a core.
  static constexpr Duration delay_min = std::chrono::milliseconds{1};
  /// The longest silence that is tolerated, even if the process waits for a core or a disk.
  static constexpr Duration longest = std::chrono::minutes{1};

 private:
  Instant began_;    ///< When the silence began.
  Instant seen_at_;  ///< The time of the last advance().
  /// The processor time of the process in its last sample. None: there was no sample.
  std::optional<Duration> on_core_;
  Duration counted_{0};  ///< The part of the silence that counts so far.
};

}  // namespace duckduckgoose::keeper
