#pragma once

#include <optional>

#include "base/process_sample.hpp"
#include "base/types.hpp"

namespace duckduckgoose::keeper {

/// Measures how long a process has been silent, and how much of that time counts towards a timeout.
///
/// Only time in which the process could have sent something counts:
/// - While it is stopped or sleeping, all time counts.
/// - While it is waiting for a CPU or a disk, no time counts.
/// - While it is running, its CPU time counts, multiplied by `cpu_time_factor`. A healthy process
///   sends as soon as it is scheduled, so one that stays silent is stuck in an infinite loop.
class Silence {
 public:
  /// Starts measuring at `now`. Create a new Silence on each sign of life, and also after the
  /// measuring process has stalled, because silence during that stall proves nothing.
  explicit Silence(Instant now) : started_at_{now}, sampled_at_{now} {}

  /// Records that the process was silent until `now`. Without a `sample`, all of that time counts.
  void advance(Instant now, const std::optional<ProcessSample>& sample);

  /// The earliest time at which the counted part of the silence can reach `timeout`. A result in
  /// the future is at least `delay_min` ahead. Once the silence has lasted for `silence_max`, all
  /// of it counts.
  [[nodiscard]] Instant timeout_at(Duration timeout) const;

  [[nodiscard]] Instant started_at() const { return started_at_; }

  /// The multiplier for a silent process's CPU time. If at most this many processes share a core,
  /// an infinite loop is detected as quickly as on an idle machine.
  static constexpr int cpu_time_factor = 8;
  /// The minimum interval between samples of a process that is waiting for a CPU.
  static constexpr Duration delay_min = std::chrono::milliseconds{1};
  /// The longest tolerated silence, even if the process is waiting for a CPU or a disk.
  static constexpr Duration silence_max = std::chrono::minutes{1};

 private:
  Instant started_at_;  ///< When the silence began.
  Instant sampled_at_;  ///< The time of the last advance().
  /// The process's CPU time in the last sample. None: there has been no sample.
  std::optional<Duration> cpu_time_;
  Duration counted_time_{0};  ///< The part of the silence that counts so far.
};

}  // namespace duckduckgoose::keeper
