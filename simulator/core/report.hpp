#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/chaos.hpp"

namespace duckduckgoose::sim {

/// Adds up the results of many runs, and prints them in a line or two.
class Report {
 public:
  explicit Report(std::string_view name);

  void add(const ChaosResult& result);
  void add(const Counts& counts, Duration simulated, std::size_t elections, bool violated);

  /// Prints to stderr now and then, on long runs, how many runs are done.
  void progress(std::uint64_t done, std::uint64_t all);

  /// The last line: "chaos: 20000 seeds, 83 h simulated, 50534961 events (565026/s), ..., 0
  /// violations".
  [[nodiscard]] std::string closing(std::string_view unit, std::uint64_t runs) const;

  /// How soon there was a goose after the faults had stopped, and how often it stayed. Empty if no
  /// run counts for that.
  [[nodiscard]] std::string liveness();

  /// True if the limits in docs/testing.md are kept: a goose within 3 promises at the median and
  /// within 6 in 99.9 % of the runs, and then no other goose in 99.9 %. Always true if there are
  /// too few runs.
  [[nodiscard]] bool is_lively();

  [[nodiscard]] std::uint64_t violations() const { return violations_; }

 private:
  /// The wait for a goose, in promises, that this share of the runs kept.
  [[nodiscard]] double waited(double share);
  [[nodiscard]] double stayed() const;  ///< The share of the runs in which the goose stayed.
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
