#pragma once

#include <cstdint>

#include "base/types.hpp"

namespace duckduckgoose::os {

/// The resources that this process uses. Source: getrusage(2), proc(5).
struct Usage {
  Duration processor_time{0};  ///< Of all threads, in the program and in the kernel.
  std::uint64_t resident_bytes = 0;
  std::uint64_t virtual_bytes = 0;
  std::uint64_t open_files = 0;
};

/// Needs some microseconds for each open file.
[[nodiscard]] Usage usage();

}  // namespace duckduckgoose::os
