#pragma once

#include <poll.h>
#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <span>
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
  /// The start time in clock ticks since boot, which distinguishes processes that share a PID.
  std::uint64_t start_ticks = 0;
  bool is_exiting = false;  ///< It is exiting or has exited, so it no longer adopts orphans.
  bool has_ended = false;   ///< The process is a zombie: its parent has not reaped it yet.
};

/// The fields of /proc/PID/stat that this program uses.
struct Stat {
  char state = '?';  ///< The state as a letter: see proc(5).
  pid_t parent = 0;
  std::uint32_t flags = 0;         ///< PF_* of the kernel's sched.h.
  std::uint64_t major_faults = 0;  ///< Pages that had to be read from a disk.
  unsigned threads = 0;
  std::uint64_t start_ticks = 0;
};
/// Parses the contents of /proc/PID/stat. None: `text` is malformed.
[[nodiscard]] std::optional<Stat> parse_stat(std::string_view text);

/// Returns the PID under which /proc shows this process. That PID differs from getpid() if /proc
/// belongs to another PID namespace. 0: /proc is not mounted, or does not show this process.
[[nodiscard]] pid_t own_pid_in_proc();

/// True if /proc shows this process under its own PID. False: /proc is missing, or belongs to
/// another PID namespace, where the same PID refers to a different process.
[[nodiscard]] bool is_visible_in_proc();

/// Reads a process's state. None: it has been reaped, or is not visible to this user.
[[nodiscard]] std::optional<Process> find_process(pid_t id);

/// True if the process exists and has not started to exit.
[[nodiscard]] bool is_alive(pid_t id);

/// Returns the PIDs of all visible processes, including zombies. It can miss a process that starts
/// or exits during the call.
[[nodiscard]] std::vector<pid_t> all_processes();
/// Like all_processes(), but returns none if we have run out of file descriptors or memory.
[[nodiscard]] std::optional<std::vector<pid_t>> try_all_processes();

/// Returns the children of a single-threaded process, including zombies.
///
/// If `parent` is a subreaper, an empty list means that it has no descendants at all, because the
/// kernel adds an orphan to the list before removing the orphan's parent. A subreaper that kills
/// and reaps children until none is left has therefore killed all its descendants. Killing children
/// by PID is safe, because the kernel does not reuse a zombie's PID.
[[nodiscard]] std::vector<pid_t> children_of(pid_t parent);
/// Like children_of(), but returns none if we have run out of file descriptors or memory.
[[nodiscard]] std::optional<std::vector<pid_t>> try_children_of(pid_t parent);
/// Reads the kernel's own list of a thread's children. None: the thread has exited, this kernel
/// does not provide the list, or file descriptors have run out.
[[nodiscard]] std::optional<std::vector<pid_t>> listed_children(pid_t thread);

/// True if a process with the same PID and start time still exists. False: it has been reaped, and
/// its PID might have been reused.
[[nodiscard]] bool still_exists(const Process& process);

/// The environment that `process` was started with, with a NUL before and after each entry. It has
/// no entries if we lack permission to read it.
[[nodiscard]] std::string environment_of(pid_t process);
/// True if a result of environment_of() contains `entry` ("NAME=value").
[[nodiscard]] bool has_entry(std::string_view environment, std::string_view entry);

/// A live process's soft RLIMIT_LOCKS. None: unlimited.
[[nodiscard]] std::optional<std::uint64_t> file_lock_limit(pid_t process);

/// Opens a handle that is immune to PID reuse: a pidfd or, if the kernel has none, /proc/PID/stat.
/// Only a pidfd works with poll(2), so wait with await_exit(). The result is not open if there is
/// no such process, or if file descriptors have run out. Source: pidfd_open(2).
[[nodiscard]] Descriptor open_process(pid_t process);

/// True if all threads of a process from open_process() have exited.
[[nodiscard]] bool has_ended(const Descriptor& process);

/// Like poll(2) on `others`, but also returns when `process` has exited. Returns has_ended().
bool await_exit(const Descriptor& process, int timeout_ms, std::span<pollfd> others = {});

/// Sends SIGKILL to a process from open_process(). To guard against PID reuse, open the descriptor
/// first, then inspect the process by PID, then call this. If the process is still alive, its PID
/// cannot have been reused in between.
void kill_process(const Descriptor& process);

/// Makes this process adopt its orphaned descendants. Source: prctl(2), PR_SET_CHILD_SUBREAPER.
void adopt_orphans();

/// Returns "/proc/PID/NAME".
[[nodiscard]] std::string proc_path(pid_t process, std::string_view name);
/// Reads a small pseudo-file, as in /proc. Empty: it cannot be read.
[[nodiscard]] std::string read_pseudo_file(const std::string& path);
/// Writes a pseudo-file in a single call. On failure, returns false and sets errno.
[[nodiscard]] bool write_pseudo_file(const std::string& path, std::string_view text);

/// The IDs of the threads of a process. Empty: it has exited.
[[nodiscard]] std::vector<pid_t> threads_of(pid_t process);

}  // namespace duckduckgoose::os
