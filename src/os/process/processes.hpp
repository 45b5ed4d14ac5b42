#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "os/descriptor.hpp"

/// Finds processes, and reads their state. Source: proc(5), pidfd_open(2).
namespace duckduckgoose::os {

/// One process, alive or a zombie.
struct Process {
  pid_t id = 0;
  pid_t parent = 0;
  /// The start time in clock ticks since the boot. It tells the process from an earlier one with
  /// the same id.
  std::uint64_t started = 0;
  bool is_ending = false;  ///< The process is ending or has ended, so it adopts no more orphans.
  bool has_ended = false;  ///< The process is a zombie: its parent has not reaped it yet.
};

/// The fields of /proc/PID/stat that this program uses.
struct Stat {
  char state = '?';  ///< The state as a letter: see proc(5).
  pid_t parent = 0;
  std::uint32_t flags = 0;       ///< PF_* of the kernel's sched.h.
  std::uint64_t pages_read = 0;  ///< Major faults: pages that had to be read from a disk.
  unsigned threads = 0;
  std::uint64_t started = 0;
};
/// Parses the content of /proc/PID/stat. None: `text` has another form.
[[nodiscard]] std::optional<Stat> read_stat(std::string_view text);

/// The id that this process has in /proc. That is another one than getpid() gives, if this /proc
/// belongs to another PID namespace. 0: there is no /proc, or it does not show this process.
[[nodiscard]] pid_t own_id_in_proc();

/// True if /proc shows this process under its own id. False: there is no /proc, or it belongs to
/// another PID namespace, where the same id means another process.
[[nodiscard]] bool proc_shows_us();

/// Reads the state of a process. None: the process is dead and reaped, or this user may not see it.
[[nodiscard]] std::optional<Process> find_process(pid_t id);

/// True if the process lives. False also for a process that is just ending.
[[nodiscard]] bool is_alive(pid_t id);

/// The ids of all processes that can be seen, with zombies. One that starts or ends meanwhile may
/// be missing.
[[nodiscard]] std::vector<pid_t> all_processes();
/// Like all_processes(). None: the system has no more files or memory, so the list cannot be read.
[[nodiscard]] std::optional<std::vector<pid_t>> try_all_processes();

/// The children of a process without threads, with zombies. If that process adopts orphans and this
/// list is empty, then it has no descendants: the kernel puts an orphan on the list before it takes
/// the orphan's parent off. So a process that kills and reaps its children until there are none has
/// killed all its descendants. It may kill them by their ids, because the kernel does not reuse the
/// id of a zombie.
[[nodiscard]] std::vector<pid_t> children_of(pid_t parent);
/// Like children_of(). None: the system has no more files or memory, so the list cannot be read.
[[nodiscard]] std::optional<std::vector<pid_t>> try_children_of(pid_t parent);

/// True if this very process still exists. False: it was reaped, and its id may belong to another
/// process now.
[[nodiscard]] bool is_still(const Process& process);

/// True if the process began with this entry in its environment: "NAME=value". False: it did not,
/// or this user may not see it.
[[nodiscard]] bool has_in_environment(pid_t process, std::string_view entry);

/// The soft limit of file locks (RLIMIT_LOCKS) of a living process. None: it has no limit.
[[nodiscard]] std::optional<std::uint64_t> limit_of_locks(pid_t process);

/// A descriptor for this process. It never means a later process with the same id, and it is
/// readable once the process has ended. Not open: there is no such process (errno is ESRCH), there
/// are no descriptors left, or the kernel is too old. Source: pidfd_open(2).
[[nodiscard]] Descriptor descriptor_of(pid_t process);

/// True if all threads of the process behind this pidfd have ended.
[[nodiscard]] bool has_ended(const Descriptor& process);

/// Sends SIGKILL to the process of descriptor_of(). If that process still lives, everything that
/// was read by its id since then is about this process, because no other one can have had the id.
void kill_process(const Descriptor& process);

/// Makes this process the parent of every descendant that loses its own parent. Source: prctl(2),
/// PR_SET_CHILD_SUBREAPER.
void adopt_orphans();

/// Returns "/proc/PID/NAME".
[[nodiscard]] std::string proc_path(pid_t process, std::string_view name);
/// Reads a small file of the kernel. Empty: it cannot be read.
[[nodiscard]] std::string contents_of(const std::string& path);
/// Writes a file of the kernel in one call. False: the kernel refused; errno says why.
[[nodiscard]] bool write_to(const std::string& path, std::string_view text);

}  // namespace duckduckgoose::os
