#pragma once

#include <optional>

#include "base/process_sample.hpp"
#include "base/types.hpp"

namespace duckduckgoose::keeper {

/// The silence of a process: how long it lasts, and how much of it counts.
///
/// Only time in which the process could have spoken counts. A stopped or sleeping process could:
/// nothing held it up. A process that waits for a core or for a disk could not. An endless loop has
/// a core now and then, and says nothing, while a healthy process speaks as soon as it has one.
class Silence {
 public:
  /// Begins when the process has spoken, or when the keeper was held up and cannot know whether it
  /// has.
  explicit Silence(Instant now) : began_{now}, seen_at_{now} {}

  /// The process has said nothing until `now`. Without a `sample` all of that time counts.
  void advance(Instant now, const std::optional<ProcessSample>& sample);

  /// The earliest time at which `timeout` of the silence can have counted. If that time has not
  /// come yet, it is at least `delay_min` ahead. After `longest` all of the silence counts.
  [[nodiscard]] Instant counts_at(Duration timeout) const;

  /// If up to so many processes share a core, an endless loop among them is found as fast as on an
  /// idle machine.
  static constexpr int rivals = 8;
  /// A process that waits for a core is not looked at more often than this.
  static constexpr Duration delay_min = std::chrono::milliseconds{1};
  static constexpr Duration longest = std::chrono::minutes{1};

 private:
  Instant began_;
  Instant seen_at_;
  std::optional<Duration> on_core_;  ///< At `seen_at_`.
  Duration counted_{0};
};

}  // namespace duckduckgoose::keeper
