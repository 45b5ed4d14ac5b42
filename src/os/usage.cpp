#include "os/usage.hpp"

#include <sys/resource.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <filesystem>
#include <sstream>

#include "os/process/processes.hpp"

namespace duckduckgoose::os {

namespace {

Duration duration_of(const timeval& time) {
  return std::chrono::seconds{time.tv_sec} + std::chrono::microseconds{time.tv_usec};
}

std::uint64_t count_open_files() {
  std::error_code ignored;
  const std::filesystem::directory_iterator files{"/proc/self/fd", ignored};
  const auto count = std::distance(begin(files), end(files));
  return count > 0 ? static_cast<std::uint64_t>(count) - 1
                   : 0;  // excluding the iterator's own descriptor
}

}  // namespace

Usage usage() {
  rusage used{};
  getrusage(RUSAGE_SELF, &used);
  std::istringstream pages{read_pseudo_file("/proc/self/statm")};
  std::uint64_t all = 0;
  std::uint64_t resident = 0;
  pages >> all >> resident;
  const auto page_bytes = static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
  return {.cpu_time = duration_of(used.ru_utime) + duration_of(used.ru_stime),
          .resident_bytes = resident * page_bytes,
          .virtual_bytes = all * page_bytes,
          .open_files = count_open_files()};
}

/// Some file systems report no block count or no inode count.
bool is_disk_full(const std::string& path) {
  constexpr std::uint64_t bytes_min = std::uint64_t{64} * 1024;
  struct statvfs disk{};
  if (statvfs(path.c_str(), &disk) != 0) return false;
  const bool lacks_bytes =
      disk.f_blocks > 0 && std::uint64_t{disk.f_bavail} * disk.f_frsize < bytes_min;
  return lacks_bytes || (disk.f_files > 0 && disk.f_favail == 0);
}

}  // namespace duckduckgoose::os
