#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/chaos.hpp"

namespace duckduckgoose::sim {

/// Aggregates the results of many runs into a summary of one or two lines.
class Report {
 public:
  explicit Report(std::string_view name);

  void add(const ChaosResult& result);
  void add(const Counts& counts, Duration simulated, std::size_t elections, bool violated);

  /// Periodically prints the number of completed runs to stderr.
  void progress(std::uint64_t done, std::uint64_t all);

  /// The last line: "chaos: 20000 seeds, 83 h simulated, 50534961 events (565026/s), ..., 0
  /// violations".
  [[nodiscard]] std::string closing(std::string_view unit, std::uint64_t runs) const;

  /// How quickly a goose emerged after the faults stopped, and how often it stayed. Empty if no run
  /// qualifies.
  [[nodiscard]] std::string liveness();

  /// True if the limits in docs/internals/testing.md are met: a goose within 3 promises at the
  /// median and within 6 in 99.9% of runs, and no further change of goose in 99.9% of runs. Always
  /// true if there are too few runs.
  [[nodiscard]] bool is_lively();

  [[nodiscard]] std::uint64_t violations() const { return violations_; }

 private:
  /// The `share` quantile of the wait for a goose, in promises.
  [[nodiscard]] double waited(double share);
  [[nodiscard]] double stayed() const;  ///< The fraction of runs in which the goose stayed.
  [[nodiscard]] double seconds() const;

  std::string name_;
  std::chrono::steady_clock::time_point began_;
  std::chrono::steady_clock::time_point said_;
  Counts counts_;
  Duration simulated_{0};
  std::uint64_t elections_ = 0;
  std::uint64_t changes_ = 0;
  std::uint64_t violations_ = 0;
  std::uint64_t digest_ = 0;
  std::uint64_t clean_ = 0;
  std::uint64_t stayed_ = 0;
  std::vector<double> waits_;
};

}  // namespace duckduckgoose::sim
