#pragma once

#include <chrono>
#include <cstddef>
#include <vector>

#include "base/types.hpp"
#include "wire/metrics.hpp"

namespace duckduckgoose::node {

/// The latest writes to the data directory, by which `status --all` judges the disk.
class RecentWrites {
 public:
  /// Writes that overlap count as one, the longest, because a single stall delays them all.
  void add(Instant began, Instant ended);
  /// Adds the writes to another file.
  void merge(const RecentWrites& other);

  /// How long the last `writes_max` writes took, omitting any that are older than `age_max`.
  [[nodiscard]] wire::Histogram latency(Instant now) const;

  static constexpr std::size_t writes_max = 8;
  static constexpr Duration age_max = std::chrono::hours{1};

 private:
  struct Write {
    Instant began;
    Instant ended;
    [[nodiscard]] Duration took() const { return ended - began; }
  };
  std::vector<Write> writes_;  ///< The writes, oldest first.
};

}  // namespace duckduckgoose::node
