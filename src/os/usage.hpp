#pragma once

#include <cstdint>

#include "base/types.hpp"

namespace duckduckgoose::os {

/// The resources that this process uses. Source: getrusage(2), proc(5).
struct Usage {
  Duration processor_time{0};  ///< The CPU time of all threads, in user space and in the kernel.
  std::uint64_t resident_bytes = 0;
  std::uint64_t virtual_bytes = 0;
  std::uint64_t open_files = 0;
};

/// Measures the usage now. That takes some microseconds for each open file.
[[nodiscard]] Usage usage();

}  // namespace duckduckgoose::os
