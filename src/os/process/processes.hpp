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
  /// The start time in clock ticks since boot. It distinguishes this process from an earlier
  /// process with the same id.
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

/// Returns the PID under which /proc shows this process. That PID differs from getpid() if /proc
/// belongs to another PID namespace. 0: /proc is not mounted, or does not show this process.
[[nodiscard]] pid_t own_id_in_proc();

/// True if /proc shows this process under its own id. False: there is no /proc, or it belongs to
/// another PID namespace, where the same id means another process.
[[nodiscard]] bool proc_shows_us();

/// Reads the state of a process. None: the process is dead and reaped, or this user may not see it.
[[nodiscard]] std::optional<Process> find_process(pid_t id);

/// True if the process lives. False also for a process that is just ending.
[[nodiscard]] bool is_alive(pid_t id);

/// Returns the PIDs of all visible processes, including zombies. A process that starts or ends
/// during the call may be missing.
[[nodiscard]] std::vector<pid_t> all_processes();
/// Like all_processes(), but returns none if the list cannot be read because file descriptors or
/// memory have run out.
[[nodiscard]] std::optional<std::vector<pid_t>> try_all_processes();

/// Returns the children of a single-threaded process, including zombies.
///
/// If `parent` is a subreaper and the list is empty, `parent` has no descendants at all. The
/// reason: the kernel adds an orphan to the list before it removes the orphan's parent. So a
/// subreaper that kills and reaps its children until none is left has killed all its descendants.
/// Killing children by PID is safe, because the kernel does not reuse the PID of a zombie.
[[nodiscard]] std::vector<pid_t> children_of(pid_t parent);
/// Like children_of(), but returns none if the list cannot be read because file descriptors or
/// memory have run out.
[[nodiscard]] std::optional<std::vector<pid_t>> try_children_of(pid_t parent);

/// True if a process with the PID and the start time of `process` still exists. False: the process
/// was reaped, and its PID may belong to another process now.
[[nodiscard]] bool is_still(const Process& process);

/// True if `process` was started with `entry` ("NAME=value") in its environment. Also false if this
/// user may not read the environment of the process.
[[nodiscard]] bool has_in_environment(pid_t process, std::string_view entry);

/// The soft limit of file locks (RLIMIT_LOCKS) of a living process. None: it has no limit.
[[nodiscard]] std::optional<std::uint64_t> limit_of_locks(pid_t process);

/// Opens a pidfd for `process`. A pidfd never refers to a later process with the same PID, and
/// becomes readable when the process has ended. The result is not open if there is no such process
/// (errno is ESRCH), if file descriptors have run out, or if the kernel is too old. Source:
/// pidfd_open(2).
[[nodiscard]] Descriptor descriptor_of(pid_t process);

/// True if all threads of the process behind this pidfd have ended.
[[nodiscard]] bool has_ended(const Descriptor& process);

/// Sends SIGKILL through a pidfd from descriptor_of(). To be safe from PID reuse, open the pidfd
/// first, then inspect the process by its PID, then call this. If the process is still alive, no
/// other process can have had its PID in between.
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
