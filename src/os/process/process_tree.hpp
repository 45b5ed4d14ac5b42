#pragma once

#include <sys/types.h>

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

/// Follows the links between parent and child processes.
namespace duckduckgoose::os {

inline constexpr std::size_t process_names_bytes_max = 64;

/// Bounds the time that with_descendants() takes.
struct WalkLimits {
  std::size_t processes = 0;  ///< The most processes to list.
  /// The most threads to search for children, apart from the main thread of each process.
  std::size_t other_threads = 256;
};

/// Lists each process before its children. The children of main threads come first.
[[nodiscard]] std::vector<pid_t> with_descendants(std::vector<pid_t> roots, WalkLimits limits);

/// The distinct names of the live processes among `roots` and their descendants, in printable
/// ASCII: "sh, pg_dump". A list that would exceed `process_names_bytes_max` ends in "...".
[[nodiscard]] std::string process_names(std::vector<pid_t> roots);

[[nodiscard]] std::vector<pid_t> self_and_ancestors();

/// True if this process or one of its ancestors was started with `entry` ("NAME=value") in its
/// environment. The ancestors matter because su(1) and sudo(8) clear the environment.
[[nodiscard]] bool has_inherited(const std::string& entry);

/// A set of processes that is immune to PID reuse. Several processes can use it at once in shared
/// memory. A full set ignores further processes.
class ProcessSet {
 public:
  /// Adds `roots` and their descendants. Without `searches_threads`, this follows only the children
  /// of main threads.
  void add_trees(std::vector<pid_t> roots, bool searches_threads);
  /// Adds the children of all of the process's threads.
  void add_children(pid_t parent);
  void remove_dead();
  /// False once the process has exited.
  [[nodiscard]] bool contains(pid_t process) const;

 private:
  void add(pid_t process);

  /// Each entry combines a PID with its start time. 0: the entry is free.
  std::array<std::atomic<std::uint64_t>, 500> entries_{};
};

}  // namespace duckduckgoose::os
