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

/// The ways to kill all processes of the goose's command (docs/safety.md), from the least sure to
/// the surest.
enum class Level {
  sweep,  ///< Kills descendants until none is left.
  /// Like `sweep`, but this is the first process of its PID namespace: if it dies, the kernel kills
  /// all others.
  pid1,
  cgroup,  ///< One call kills all processes of a control group.
  /// Processes run in a PID namespace: the kernel kills them when this process dies, also if others
  /// die with it.
  pidns,
};
[[nodiscard]] std::string_view to_text(Level level);
[[nodiscard]] std::optional<Level> parse_level(std::string_view word);

/// False if the process is too old to belong to the run whose keeper started at `began` (see
/// Process::started).
[[nodiscard]] bool may_be_of_run(pid_t process, std::uint64_t began);

/// True if the caller may kill `process`, but cannot inspect it now, because the system has no more
/// files.
[[nodiscard]] bool is_hidden(pid_t process);

/// True if the process was started in the containment with this run id, or by a process that was.
/// False if the process has changed both its environment and its limit of file locks, as `su` does.
[[nodiscard]] bool is_of_run(pid_t process, const std::string& run_id);

/// Starts processes so that they can be found and killed, with all that they have started. The
/// process that called choose(), the chooser, starts them. If it is dead or does not answer, its
/// child can kill them as well.
class Containment {
 public:
  /// Chooses `wanted`, or else the best of cgroup, pid1 and sweep. `run_id` becomes DUCK_RUN_ID in
  /// the environment of all processes that are started. Error: why `wanted` is not possible here.
  [[nodiscard]] static std::expected<Containment, std::string> choose(std::optional<Level> wanted,
                                                                      std::string run_id);

  [[nodiscard]] Level level() const { return level_; }
  [[nodiscard]] const std::string& run_id() const { return run_id_; }
  /// From now on kill() also kills this service of systemd, which a program of this containment
  /// starts and stops.
  void add_service(Cgroup group) { service_ = std::move(group); }
  /// The path of the containment's control group. Empty: it has none.
  [[nodiscard]] std::string cgroup_path() const { return cgroup_ ? cgroup_->path() : ""; }

  /// The id of the chooser, or 0 if the chooser is dead or dying. Only the chooser's child may call
  /// this.
  [[nodiscard]] pid_t living_chooser() const;

  /// Starts a child of the calling process. That process should adopt orphans. Error: the call that
  /// failed.
  [[nodiscard]] std::expected<pid_t, std::string> start(const Program& program) const;

  /// Sends a signal to a program that start() has started, and to its process group. SIGKILL always
  /// reaches its first process too, which may have left the group.
  static void signal(pid_t program, int number);

  /// True if the process group of a program of start() still has a process, although the program
  /// itself has ended and was reaped.
  [[nodiscard]] static bool has_group(pid_t program);

  /// Reaps a program of start() if it has ended, and returns its exit code, as in a shell. None:
  /// the program still runs.
  [[nodiscard]] static std::optional<int> reap(pid_t program);

  /// True if the caller has a living child that is not in `known`, and that it did not have before
  /// choose(). It is an orphan of a program that has ended.
  [[nodiscard]] bool has_others(const std::vector<pid_t>& known) const;
  /// True if the program left living processes behind when it ended, which the kernel has killed
  /// since. Only Level::pidns reports this.
  [[nodiscard]] bool left_others(pid_t program) const;

  /// Forbids `starter` to start programs: a process that it forks after this call ends at once. So
  /// all processes that have to be killed exist already. All processes that were forked after
  /// choose() see this.
  void forbid(pid_t starter) const;
  void permit_all() const;  ///< Undoes forbid().
  [[nodiscard]] bool forbids(pid_t starter) const;

  /// Sends SIGKILL to the processes of the containment that can be seen now. These are the children
  /// of `starter`, which adopts the orphans, but not the process `except`. If `starter` is 0, the
  /// starter is dead, and its processes are found by their environment or their control group.
  /// True: there was a process to kill. Call it again until it returns false.
  [[nodiscard]] bool kill(pid_t starter, pid_t except) const;

  /// Calls kill() until no process is left, for `limit` at most. True: none is left. If `starter`
  /// is the caller, it also reaps its dead children.
  [[nodiscard]] bool kill_all(pid_t starter, pid_t except, Duration limit) const;

  /// Like kill_all(), but to be called by the chooser's child when the chooser is dead or must
  /// start nothing more.
  [[nodiscard]] bool kill_all_as_child(Duration limit) const;

  /// Removes the control group. Call it when all processes are dead.
  void end() const;

 private:
  Containment(Level level, std::string run_id);
  [[nodiscard]] bool kill_if_ours(pid_t id, pid_t starter) const;
  [[nodiscard]] bool kill_own(pid_t except) const;
  [[nodiscard]] bool is_spared(pid_t child) const;

  Level level_;
  std::string run_id_;
  pid_t chooser_;                ///< The process that has called choose().
  std::uint64_t began_ = 0;      ///< When the chooser started, as Process::started.
  std::vector<Process> spared_;  ///< Children that the chooser had before. They are never killed.
  std::optional<Cgroup> cgroup_;
  std::optional<Cgroup> service_;  ///< The control group of add_service().
  /// The state that the chooser shares with all processes that it forks.
  struct Shared {
    std::atomic<pid_t> forbidden = 0;    ///< The process that must start no programs. 0: none.
    std::atomic<pid_t> left_others = 0;  ///< The last program that has left processes behind.
  };
  std::shared_ptr<Shared> shared_;
  /// The chooser's signal mask at the time of choose(). Programs start with this mask.
  sigset_t mask_{};
};

}  // namespace duckduckgoose::os
