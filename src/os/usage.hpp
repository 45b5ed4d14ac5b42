#pragma once

#include <cstdint>
#include <string>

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

/// True if this process can make no new file of a usual size in the file system of `path`.
[[nodiscard]] bool is_disk_full(const std::string& path);

}  // namespace duckduckgoose::os
