#pragma once

#include <sys/types.h>

#include <array>
#include <expected>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "os/process/interrupt_detector.hpp"
#include "os/workload.hpp"
#include "supervise/keeper_core/messages.hpp"

namespace duckduckgoose::keeper {

/// The processes that a keeper has started for a workload: the command, the hooks and the health
/// check.
class WorkloadProcesses {
 public:
  explicit WorkloadProcesses(os::Workload workload) : workload_{std::move(workload)} {}

  [[nodiscard]] bool has_command() const { return !workload_.command.empty(); }

  // The standby is the warm command (--warm), which keeps running when there is no work. Only
  // kill_standby() and stop_standby() stop it; terminate_all(), kill_all() and is_any_running()
  // ignore it.
  [[nodiscard]] bool is_warm() const { return workload_.warm_stop_timeout.has_value(); }
  [[nodiscard]] bool has_standby() const { return is_warm() && is_running(ProgramKind::command); }
  [[nodiscard]] std::expected<void, std::string> start_standby(
      std::vector<std::string> environment);
  /// Sends SIGTERM to the standby, and returns how long it has to exit.
  Duration stop_standby();
  /// Makes kill_all() kill the standby too, until a new standby starts.
  void kill_standby() { kills_standby_ = true; }

  /// Sets the environment entries for programs that are started from now on.
  void set_environment(std::vector<std::string> entries) { environment_ = std::move(entries); }
  void set_variable(const std::string& name, const std::string& value) {
    os::set_variable(environment_, name, value);
  }

  /// Starts a program unless it is already running. The error says why it could not be started.
  [[nodiscard]] std::expected<void, std::string> start(ProgramKind kind);
  /// Sends SIGKILL to the program, its group and its descendants.
  void kill_program(ProgramKind kind) const;

  /// Sends SIGTERM to all running programs, according to their os::KillMode.
  void terminate_all();
  /// True if the command is running, and send_kill_notice() can tell it something.
  [[nodiscard]] bool takes_kill_notice() const {
    return workload_.takes_kill_notice && is_running(ProgramKind::command);
  }
  void send_kill_notice(Instant kill_at) const {
    os::Containment::send_kill_notice(process(ProgramKind::command), kill_at);
  }
  /// Sends a signal to the command's main process only.
  void signal(int number) const;
  [[nodiscard]] bool is_foreground() const { return workload_.is_foreground; }
  /// Forwards a signal to a foreground command. Returns false if the signal should stop the runner
  /// instead. SIGINT and SIGQUIT go to all of the command's processes.
  [[nodiscard]] bool forward_signal(int number);
  /// True if the last foreground command received SIGINT from an operator.
  [[nodiscard]] bool was_cancelled() const { return was_cancelled_; }

  /// Records that a child has exited, and returns which program it was. None: it was not one of the
  /// workload's programs.
  [[nodiscard]] std::optional<ProgramKind> on_reaped(pid_t child);
  [[nodiscard]] bool is_running(ProgramKind kind) const { return process(kind) != 0; }
  [[nodiscard]] bool is_any_running() const;
  /// Call it repeatedly once a stopping command has exited. Returns true while its other processes
  /// are still shutting down, and sends SIGTERM to those whose turn has come. Always false with
  /// os::KillMode::mixed, where those processes are not sent SIGTERM.
  [[nodiscard]] bool drain(pid_t node);

  /// True if the last program to exit (see on_reaped()) left processes running. The workload's
  /// other programs and the process `node` are ignored.
  [[nodiscard]] bool has_orphans(pid_t node) const;
  /// True if a foreground command has left processes that can still finish. With
  /// os::ContainLevel::pidns, the kernel has already killed them.
  [[nodiscard]] bool has_draining_orphans(pid_t node) const;
  /// Names the processes that a foreground command has left running.
  [[nodiscard]] std::string orphan_names(pid_t node) const {
    return workload_.containment.orphan_names({node});
  }
  /// Kills whatever the last program to exit left in its process group, and returns true if there
  /// was anything. Call it after a health check, or after a hook while a warm command is running,
  /// because in those cases kill_all() is not called until much later.
  [[nodiscard]] bool kill_group(pid_t node) const;

  /// Sends SIGKILL to all processes that the goose has started, but not to `node`. Returns true if
  /// none is left and no new ones can appear. Otherwise call it again shortly.
  [[nodiscard]] bool kill_all(pid_t node);

  /// Removes the containment, such as the control group. Call it once all programs are dead.
  void remove_containment() const { workload_.containment.remove(); }

 private:
  void terminate(pid_t program);
  [[nodiscard]] bool terminates_other_groups() const {
    return workload_.kill_mode == os::KillMode::group && !workload_.is_foreground;
  }
  /// The keeper's children that are not orphans.
  [[nodiscard]] std::vector<pid_t> known_children(pid_t node) const;
  [[nodiscard]] bool has_command_group() const;
  [[nodiscard]] std::vector<std::string> argv_of(ProgramKind kind) const;
  [[nodiscard]] pid_t& process(ProgramKind kind) { return processes_.at(std::size_t(kind)); }
  [[nodiscard]] pid_t process(ProgramKind kind) const { return processes_.at(std::size_t(kind)); }
  /// The PID of the warm command, which terminate_all() and kill_all() leave running. 0: nothing is
  /// spared.
  [[nodiscard]] pid_t spared_pid() const {
    return has_standby() && !kills_standby_ ? process(ProgramKind::command) : 0;
  }

  os::Workload workload_;
  std::vector<std::string> environment_;
  /// The PID of each ProgramKind. 0: that program is not running.
  std::array<pid_t, program_kinds> processes_{};
  /// The PID of the last command, which is also its process group ID. It is kept after the command
  /// exits, so that kill_all() can kill the rest of the group. 0: there is no such group.
  pid_t last_command_ = 0;
  pid_t last_reaped_ = 0;       ///< The PID of the program that on_reaped() last returned.
  bool kills_standby_ = false;  ///< kill_standby() was called since the standby started.
  std::optional<os::InterruptDetector> detector_;  ///< Set while a foreground command is running.
  bool was_cancelled_ = false;
};

}  // namespace duckduckgoose::keeper
