#pragma once

#include <sys/types.h>

#include <atomic>
#include <csignal>
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/types.hpp"
#include "os/process/cgroup.hpp"
#include "os/process/processes.hpp"
#include "os/process/program.hpp"

namespace duckduckgoose::os {

/// The mechanisms for killing all processes of the goose's command (docs/safety.md), from the least
/// reliable to the most reliable.
enum class Level {
  sweep,  ///< This process kills its descendants, again and again until none is left.
  /// Like `sweep`, but this process is PID 1 of its PID namespace. If this process dies, the kernel
  /// kills all other processes of the namespace.
  pid1,
  cgroup,  ///< One call kills all processes of a control group.
  /// Each program runs in a PID namespace of its own. The kernel kills all its processes when this
  /// process dies, even if the node and the keeper die together.
  pidns,
};
[[nodiscard]] std::string_view to_text(Level level);
[[nodiscard]] std::optional<Level> parse_level(std::string_view word);

/// False if `process` started before a run's keeper, and so cannot belong to that run. `began` is
/// the keeper's start time, in the unit of Process::started.
[[nodiscard]] bool may_be_of_run(pid_t process, std::uint64_t began);

/// True if `process` exists and the caller may kill it, but its entry in /proc cannot be read now,
/// because file descriptors have run out.
[[nodiscard]] bool is_hidden(pid_t process);

/// True if `process` was started by the Containment with this run id, or descends from such a
/// process. A process inherits the run id in two places: in its environment, and encoded in the
/// otherwise unused RLIMIT_LOCKS. The result is false if the process has changed both, as `su`
/// does.
[[nodiscard]] bool is_of_run(pid_t process, const std::string& run_id);

/// Starts programs so that they and all their descendants can be found and killed. The process that
/// has called choose() is named the chooser, and starts the programs. Usually the chooser is the
/// keeper. If the chooser dies or hangs, its child (the node) can kill the programs too.
class Containment {
 public:
  /// A placeholder in settings that have only been read. Replace it with the result of choose().
  Containment() = default;
  /// Creates a containment with the level `wanted`. If `wanted` is none, the level is the best
  /// available of cgroup, pid1 and sweep. `run_id` becomes DUCK_RUN_ID in the environment of all
  /// started processes. The error says why `wanted` is not available.
  [[nodiscard]] static std::expected<Containment, std::string> choose(std::optional<Level> wanted,
                                                                      std::string run_id);

  [[nodiscard]] Level level() const { return level_; }
  [[nodiscard]] const std::string& run_id() const { return run_id_; }
  /// Makes kill() also kill the processes in `group`. `group` is the cgroup of a systemd service
  /// that a program of this containment starts and stops. Each call adds one group. They are killed
  /// in the reverse order of the calls.
  void add_service(Cgroup group) { services_.insert(services_.begin(), std::move(group)); }
  /// The path of the containment's control group. Empty: it has none.
  [[nodiscard]] std::string cgroup_path() const { return cgroup_ ? cgroup_->path() : ""; }

  /// Returns the PID of the chooser, the process that has called choose(). 0: the chooser is dead
  /// or exiting. Only the chooser's child may call this.
  [[nodiscard]] pid_t living_chooser() const;

  /// Starts `program` as a child of the calling process, and returns its PID. The caller should be
  /// a subreaper: see adopt_orphans(). The error names the system call that failed.
  [[nodiscard]] std::expected<pid_t, std::string> start(const Program& program) const;

  /// Sends signal `number` to the process group of a program that start() has started. SIGKILL also
  /// goes to the program's main process directly, because that process may have left the group.
  static void signal(pid_t program, int number);

  /// True if the process group of a program of start() still has a process, although the program
  /// itself has ended and was reaped.
  [[nodiscard]] static bool has_group(pid_t program);

  /// Reaps a program of start() if it has ended, and returns its exit code, as in a shell. None:
  /// the program still runs.
  [[nodiscard]] static std::optional<int> reap(pid_t program);

  /// True if a program has left an orphan behind. An orphan is a living child of the caller that is
  /// not in `known`, and that did not exist before choose().
  [[nodiscard]] bool has_others(const std::vector<pid_t>& known) const;
  /// True if `program` left living processes behind when it ended. The kernel has killed those
  /// processes since. Only Level::pidns reports this.
  [[nodiscard]] bool left_others(pid_t program) const;

  /// Forbids the process `starter` to start programs: a child that `starter` forks after this call
  /// exits at once. So no new program can appear while the existing ones are killed. The ban is in
  /// shared memory, and all processes that were forked after choose() see it.
  void forbid(pid_t starter) const;
  void permit_all() const;  ///< Undoes forbid().
  [[nodiscard]] bool forbids(pid_t starter) const;

  /// Sends SIGKILL once to all processes of the containment that are visible now, but not to
  /// `except`. `starter` is the process that started the programs and adopts their orphans, so its
  /// children are killed. Pass 0 if the starter is dead: the processes are then found by their
  /// environment or their cgroup. Returns true if there was a process to kill. Call it again until
  /// it returns false.
  [[nodiscard]] bool kill(pid_t starter, pid_t except) const;

  /// Calls kill() until no process is left, for `limit` at most. True: none is left. If `starter`
  /// is the caller, it also reaps its dead children.
  [[nodiscard]] bool kill_all(pid_t starter, pid_t except, Duration limit) const;

  /// Like kill_all(), but called by the node instead of the keeper (the process that has called
  /// choose()). The node calls this when the keeper is dead, or must start no more programs.
  [[nodiscard]] bool kill_all_as_child(Duration limit) const;

  /// Removes the control group. Call it when all processes are dead.
  void end() const;

 private:
  Containment(Level level, std::string run_id);
  [[nodiscard]] bool kill_if_ours(pid_t id, pid_t starter) const;
  [[nodiscard]] bool kill_own(pid_t except) const;
  [[nodiscard]] bool is_spared(pid_t child) const;

  Level level_ = Level::sweep;
  std::string run_id_;
  pid_t chooser_ = 0;  ///< The process that has called choose().
  /// The start time of the process `chooser_`, in the unit of Process::started.
  std::uint64_t began_ = 0;
  /// The children that the process `chooser_` had before choose(). They are never killed.
  std::vector<Process> spared_;
  std::optional<Cgroup> cgroup_;
  std::vector<Cgroup> services_;  ///< The control groups of add_service(), the last one first.
  /// The state in shared memory. The process that has called choose() shares it with all processes
  /// that it forks.
  struct Shared {
    std::atomic<pid_t> forbidden = 0;    ///< The process that must start no programs. 0: none.
    std::atomic<pid_t> left_others = 0;  ///< The last program that has left processes behind.
  };
  std::shared_ptr<Shared> shared_;
  /// The signal mask of the process `chooser_` at the time of choose(). Programs start with this
  /// mask.
  sigset_t mask_{};
};

}  // namespace duckduckgoose::os
