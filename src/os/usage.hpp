#pragma once

#include <cstdint>
#include <string>

#include "base/types.hpp"

namespace duckduckgoose::os {

/// The resource usage of this process. Source: getrusage(2), proc(5).
struct Usage {
  Duration cpu_time{0};  ///< User and system CPU time of all threads.
  std::uint64_t resident_bytes = 0;
  std::uint64_t virtual_bytes = 0;
  std::uint64_t open_files = 0;
};

/// Measures the current usage, which takes a few microseconds per open file.
[[nodiscard]] Usage usage();

/// True if the file system containing `path` has no room for a new file of typical size.
[[nodiscard]] bool is_disk_full(const std::string& path);

}  // namespace duckduckgoose::os
