#pragma once

#include <sys/types.h>

#include <array>
#include <atomic>
#include <csignal>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/types.hpp"
#include "os/process/cgroup.hpp"
#include "os/process/process_tree.hpp"
#include "os/process/processes.hpp"
#include "os/process/program.hpp"
#include "os/process/terminator.hpp"

namespace duckduckgoose::os {

/// The mechanisms for killing all processes of the goose's command (docs/internals/safety.md), from
/// the least reliable to the most reliable.
enum class ContainLevel {
  sweep,  ///< This process kills its descendants repeatedly until none is left.
  /// Like `sweep`, but this process is PID 1 of its PID namespace. If this process dies, the kernel
  /// kills all other processes of the namespace.
  pid1,
  cgroup,  ///< A single call kills every process in a control group.
  /// Each program runs in its own PID namespace. The kernel kills all of its processes when this
  /// process dies, even if the node and the keeper die together.
  pidns,
};
[[nodiscard]] std::string_view to_text(ContainLevel level);
[[nodiscard]] std::optional<ContainLevel> parse_level(std::string_view word);

/// False if `process` started before a run's keeper, and so cannot belong to that run. `began` is
/// the keeper's start time, in the unit of Process::start_ticks.
[[nodiscard]] bool may_belong_to_run(pid_t process, std::uint64_t began);

/// True if `process` exists and we are allowed to kill it, but its /proc entry is unreadable
/// because we have run out of file descriptors.
[[nodiscard]] bool is_unreadable(pid_t process);

/// True if `process` or one of its ancestors was started by the Containment with this run id. The
/// id is inherited in two places: the environment and the otherwise unused RLIMIT_LOCKS. A process
/// that changes both, as `su` does, is not recognised.
[[nodiscard]] bool belongs_to_run(pid_t process, const std::string& run_id);

/// Like belongs_to_run(), but reads the process only once for any number of runs.
class RunMarks {
 public:
  explicit RunMarks(pid_t process) : process_{process}, lock_limit_{file_lock_limit(process)} {}
  [[nodiscard]] bool has(const std::string& run_id);

 private:
  pid_t process_;
  std::optional<std::uint64_t> lock_limit_;
  std::optional<std::string> environment_;  ///< Read only if needed, because that can block.
};

/// Starts programs in such a way that they and all their descendants can be found and killed. The
/// process that calls choose() and starts the programs is called the chooser; it is usually the
/// keeper. If the chooser dies or hangs, its child (the node) can kill the programs instead.
class Containment {
 public:
  /// A placeholder for freshly parsed settings. Replace it with the result of choose().
  Containment() = default;
  /// Creates a containment at level `wanted`, or by default at the best available level out of
  /// cgroup, pid1 and sweep. Started processes get `run_id` as DUCK_RUN_ID. Fails if `wanted` is
  /// not available.
  [[nodiscard]] static std::expected<Containment, std::string> choose(
      std::optional<ContainLevel> wanted, std::string run_id);

  [[nodiscard]] ContainLevel level() const { return level_; }
  [[nodiscard]] const std::string& run_id() const { return run_id_; }
  /// Extends kill() to `group`, the cgroup of a systemd unit that one of our programs starts and
  /// stops. Groups are killed in the reverse of the order in which they were added.
  void add_unit_cgroup(Cgroup group) {
    unit_cgroups_.insert(unit_cgroups_.begin(), std::move(group));
  }
  /// Exempts a child of the caller from kill() and has_orphans().
  void spare(pid_t child) {
    if (const auto it = find_process(child)) spared_children_.push_back(*it);
  }
  /// The path of the containment's control group. Empty: it has none.
  [[nodiscard]] std::string cgroup_path() const { return cgroup_ ? cgroup_->path() : ""; }

  /// Returns the chooser's PID, or 0 if it is dead or exiting. Call only from the chooser's child.
  [[nodiscard]] pid_t living_chooser() const;

  /// Starts `program` as a child of the calling process, and returns its PID. The caller should be
  /// a subreaper: see adopt_orphans(). The error names the system call that failed.
  ///
  /// `before_exec` runs in the caller, once the program's process group exists, and the program
  /// waits for it. With ContainLevel::pidns, that group is unknown, so it is not called.
  [[nodiscard]] std::expected<pid_t, std::string> start(
      const Program& program, const std::function<void(pid_t group)>& before_exec = {}) const;

  /// Signals the process group of a program from start(). SIGKILL is also sent directly to the main
  /// process, in case it has left the group.
  static void signal(pid_t program, int number);
  /// Sends SIGTERM to the program's group, and to others as Terminator::begin() does.
  void terminate_groups(pid_t program);
  /// Calls Terminator::terminate_orphans() with the caller's children that are not in `known`.
  [[nodiscard]] bool terminate_orphans(const std::vector<pid_t>& known);
  /// Sends a kill notice (kill_notice.hpp) to the program's main process.
  static void send_kill_notice(pid_t program, Instant kill_at);
  /// Kills a running program, its group, and the descendants that have left the group, as those of
  /// timeout(1) and su(1) do.
  static void kill_tree(pid_t program);

  /// True if a program's process group still has members after the program itself has been reaped.
  [[nodiscard]] static bool has_group(pid_t program);

  /// Reaps the program and returns its shell-style exit code. None: it is still running.
  [[nodiscard]] static std::optional<int> reap(pid_t program);

  /// True if a program has left an orphan behind: a live child of the caller that is not in `known`
  /// and did not exist before choose(), or a process that is about to become one.
  [[nodiscard]] bool has_orphans(const std::vector<pid_t>& known) const;
  /// True if `program` left processes running when it exited. The kernel has since killed them.
  /// Only ContainLevel::pidns reports this.
  [[nodiscard]] bool left_orphans(pid_t program) const;
  /// Names the processes that has_orphans() or left_orphans() has just reported.
  [[nodiscard]] std::string orphan_names(const std::vector<pid_t>& known) const;

  /// Remembers the programs' current processes, so that kill() finds them after the chooser's death
  /// even if belongs_to_run() does not recognise them. A child of the chooser calls this regularly.
  /// For `searches_threads`, see ProcessSet::add_trees().
  void track_processes(bool searches_threads) const;
  /// Exempts one child of the chooser from track_processes(). Call it before the first start().
  void never_track(pid_t child) const { shared_->untracked = child; }

  /// Prevents `starter` from starting programs, so that no new ones appear while the existing ones
  /// are being killed: any child that it forks from now on exits immediately. The flag is in shared
  /// memory, visible to every process forked after choose().
  void forbid_starts(pid_t starter) const;
  void permit_starts() const;  ///< Undoes forbid_starts().
  [[nodiscard]] bool is_forbidden(pid_t starter) const;

  /// Sends one SIGKILL to every currently visible process of the containment other than `except`.
  /// `starter` is the process that started the programs and adopts their orphans, so its children
  /// are the targets. If that process is dead, pass 0 to find the processes by environment or
  /// cgroup instead. Returns true if there was anything to kill; repeat until it returns false.
  [[nodiscard]] bool kill(pid_t starter, pid_t except) const;

  /// Repeats kill() for up to `limit`, and returns true once no process is left. If the caller is
  /// `starter`, also reaps its dead children.
  [[nodiscard]] bool kill_all(pid_t starter, pid_t except, Duration limit) const;

  /// Like kill_all(), but for the node to call when the keeper (the chooser) is dead or must not
  /// start any more programs.
  [[nodiscard]] bool kill_all_as_child(Duration limit) const;

  /// Removes the control group. Call it once all processes are dead.
  void remove() const;

 private:
  Containment(ContainLevel level, std::string run_id);
  [[nodiscard]] bool kill_if_ours(pid_t id, pid_t starter) const;
  [[nodiscard]] bool kill_own_children(pid_t except) const;
  [[nodiscard]] std::vector<pid_t> other_children(pid_t parent,
                                                  const std::vector<pid_t>& known) const;
  [[nodiscard]] bool is_spared(pid_t child) const;

  ContainLevel level_ = ContainLevel::sweep;
  std::string run_id_;
  pid_t chooser_ = 0;  ///< The process that called choose().
  /// The chooser's start time, in the same unit as Process::start_ticks.
  std::uint64_t chooser_start_ticks_ = 0;
  /// Children that the chooser had before choose(), or passed to spare(). They are never killed.
  std::vector<Process> spared_children_;
  std::optional<Cgroup> cgroup_;
  std::vector<Cgroup> unit_cgroups_;  ///< From add_unit_cgroup(), most recent first.
  Terminator terminator_;
  /// Shared between the chooser and every process that it forks.
  struct Shared {
    std::atomic<pid_t> forbidden_pid = 0;  ///< The process barred from starting programs. 0: none.
    std::atomic<pid_t> left_orphans = 0;   ///< The last program that left processes behind.
    /// The names of those processes, terminated by a null byte.
    std::array<char, process_names_bytes_max + 1> orphan_names{};
    std::atomic<bool> has_started = false;  ///< start() has been called.
    std::atomic<bool> is_tracking = false;  ///< track_processes() has been called.
    std::atomic<pid_t> untracked = 0;       ///< The process from never_track().
    ProcessSet tracked;
  };
  std::shared_ptr<Shared> shared_;
  /// The chooser's signal mask at the time of choose(). Programs start with this mask.
  sigset_t signal_mask_{};
};

}  // namespace duckduckgoose::os
