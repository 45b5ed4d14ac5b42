#pragma once

#include <sys/types.h>

#include <cstdint>
#include <ctime>
#include <optional>
#include <string>

#include "base/process_sample.hpp"
#include "os/descriptor.hpp"

namespace duckduckgoose::os {

/// Samples another process's scheduler state, to tell whether an unresponsive process had a chance
/// to respond. Never blocks. Source: proc(5), /proc/PID/stat; clock_getcpuclockid(3).
class ProcessInspector {
 public:
  explicit ProcessInspector(pid_t process);

  /// Takes a sample. None: the process is gone, or /proc does not show it.
  [[nodiscard]] std::optional<ProcessSample> sample();

  /// Call this instead of sample() if no sample is needed. The next one becomes the baseline.
  std::nullopt_t skip_sample() {
    is_stale_ = true;
    return std::nullopt;
  }

  /// Makes the last sample the baseline from which describe() counts CPU time and page faults.
  void set_baseline() { baseline_ = last_; }

  /// Describes the last sample in words: "it was stopped (state T, in do_signal_stop); since it
  /// last responded, it used 0 ms of CPU time and read 0 memory pages from disk".
  [[nodiscard]] std::string describe() const;

 private:
  struct Sample {
    char state = '?';  ///< The process state, as a letter such as R, S or T: see proc(5).
    Duration cpu_time{0};
    std::uint64_t major_faults = 0;
  };

  pid_t process_;
  Descriptor stat_;
  clockid_t cpu_clock_{};
  Sample last_;            ///< The last sample.
  Sample baseline_;        ///< The baseline for describe(), set by set_baseline().
  bool is_stale_ = false;  ///< skip_sample() has been called since the last sample.
};

}  // namespace duckduckgoose::os
