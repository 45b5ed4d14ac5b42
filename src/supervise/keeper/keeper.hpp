#pragma once

#include <sys/types.h>

#include <array>
#include <csignal>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "os/process/inspector.hpp"
#include "os/process/kill_timer.hpp"
#include "supervise/keeper/host.hpp"
#include "supervise/keeper/service_manager.hpp"
#include "supervise/keeper/vip_holder.hpp"
#include "supervise/keeper/workload_processes.hpp"
#include "supervise/keeper_core/keeper_core.hpp"
#include "supervise/keeper_core/messages.hpp"

namespace duckduckgoose::keeper {

/// The keeper's log phrases that differ between a node and a runner.
struct LogPhrases {
  std::string child = "the node";   ///< The process that the keeper watches.
  std::string owner = "the goose";  ///< The owner of the programs.
  std::string notified_phrase = "other voters were notified";    ///< The Release was accepted.
  std::string not_notified_phrase = "no other voter responded";  ///< The Release reached nobody.
};

/// A Keeper's progress in cleaning up the processes that its programs leave behind.
struct CleanupStates {
  enum class State { watching, draining, killing };
  using enum State;
  static constexpr std::string_view machine = "cleanup";
  static constexpr auto table = std::to_array<StateRow<State>>({
      // Nothing has to be killed, until a program exits or the core orders SIGKILL.
      {watching, "watching", {draining, killing}},
      // The command has exited after SIGTERM or in the foreground, and its children have time to
      // finish.
      {draining, "draining", {killing}},
      // All processes of the workload are killed repeatedly. When none is left, the exit is
      // reported.
      {killing, "killing", {watching}},
  });
};

/// The keeper of one node. KeeperCore decides when the node and the work must stop, and this class
/// carries out those decisions through a Host. This class also decides what to kill when a program
/// exits, and when to report the exit. The simulator runs it on fake machines.
class Keeper {
 public:
  /// The signals that the keeper forwards to the command. Without a command, SIGHUP and SIGQUIT
  /// stop the node.
  static constexpr std::array command_signals{SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGWINCH};

  /// How long processes can outlive a foreground command, such as the `tee` that writes its log.
  static constexpr Duration leftovers_timeout = std::chrono::seconds{2};

  /// With at least this much time until SIGKILL, systemd stops a service's units itself.
  static constexpr Duration kill_notice_max = std::chrono::seconds{1};

  /// `workload` defines the programs that the node can start while it is the goose, if any.
  Keeper(Host& host, pid_t node, std::optional<os::Workload> workload, LogPhrases phrases = {});

  /// Does everything that is due. Call it after any event, and at the time last passed to
  /// Host::wake_at().
  void run_once();

  /// True if the keeper has nothing left to do and can exit. It normally waits for the warm command
  /// to exit and for connections to the virtual IPs to be reset. A second stop signal (SIGINT)
  /// skips both waits.
  [[nodiscard]] bool has_ended() const {
    const bool is_releasing = vip_holder_ && vip_holder_->is_releasing();
    const bool ends_standby =
        workload_processes_ && workload_processes_->is_warm() &&
        (workload_processes_->has_standby() || !cleanup_.is(Cleanup::watching)) &&
        !unkillable_sent_at_;
    return ended_at_ && ((!is_releasing && !ends_standby) || forced_by_signal_);
  }

  /// Call this last. Returns the exit code for this process.
  [[nodiscard]] int finish();

 private:
  using Cleanup = CleanupStates::State;

  void set_cleanup(Cleanup to);
  [[nodiscard]] bool is_killing() const { return cleanup_.is(Cleanup::killing); }
  [[nodiscard]] bool is_runner_on_time();
  void read_signals();
  [[nodiscard]] std::optional<Instant> read_liveness();
  void read_messages();
  void reap();
  void on(const Beat& beat);
  void on(Proof& proof);
  void on(StopWork& stop);
  void on(StatusText& status);
  void on(const BeginWork& begin);
  void on(const TakeAddresses& request);
  void on(const StartProgram& start);
  void on(StartWarmCommand& standby) { pending_standby_ = std::move(standby); }
  void on(const KillProgram& request);
  void on(const auto& message) { step(message); }
  /// True if a program can start now: the node is alive, and the work is not due to stop.
  [[nodiscard]] bool may_start() const { return node_ != 0 && core_.may_start(host_.now()); }
  void poll_release();
  void maintain_vips();
  void start_due_programs();
  void start(ProgramKind kind);
  void start_standby();
  void stop_standby();
  void on_program_exit(ProgramKind kind, int exit_code);
  void kill_leftovers();
  void report_unkillable();
  void step(const Event& event);
  [[nodiscard]] bool awaits_lease_loss() const;
  void send_kill_notice();
  void kill_node();
  void schedule_wakeup(std::optional<Instant> at);
  void log_exit();

  Host& host_;
  LogPhrases phrases_;
  pid_t node_;                      ///< The node's PID. 0: the node is dead.
  bool node_end_reported_ = false;  ///< NodeEnded has been delivered to the core.
  std::optional<WorkloadProcesses> workload_processes_;  ///< None: the node has no workload.
  /// Holds the virtual IPs. None: the node has no workload.
  std::optional<VipHolder> vip_holder_;
  std::optional<Beat> last_beat_;  ///< None: the node has not sent a Beat yet.
  /// The time of the goose's last sign of life, as last read from the shared memory.
  Instant last_alive_at_;
  /// Programs to start once all pending messages have been read.
  std::vector<ProgramKind> pending_starts_;
  /// A pending start of the --warm command, which waits until all processes of the previous one are
  /// dead. None: no start is pending.
  std::optional<StartWarmCommand> pending_standby_;
  /// When to send SIGKILL to the warm command. Set when the node has died and the command has been
  /// sent SIGTERM.
  std::optional<Instant> standby_kill_at_;
  std::string end_cause_;  ///< DUCK_CAUSE for the last hook, from BeginWork or StopWork.
  /// The time limit of the last hook. None: there is no such hook.
  std::optional<Duration> hook_timeout_;
  bool has_lost_lease_ = false;  ///< send_kill_notice() has dealt with the current work.
  StateMachine<CleanupStates> cleanup_;
  /// When to kill the processes that have outlived a foreground command. None: there are none.
  std::optional<Instant> leftovers_until_;
  std::optional<Instant> killing_since_;  ///< When Cleanup::killing began. None: not in that state.
  unsigned failed_kills_ = 0;  ///< The number of attempts since then that have left something.
  /// Makes the kernel kill the keeper, and with it all programs, at Effects::dead_by. Set only with
  /// --contain pidns.
  std::optional<os::KillTimer> kill_timer_;
  /// There is a kill timer or a virtual IP. The kernel's deadline for either moves only when the
  /// keeper reads a renewal, so the keeper of a runner must poll as often as that of a goose.
  bool has_kernel_deadline_ = false;
  /// When WorkUnkillable was last sent. None: the current cleanup has not exceeded kill_timeout.
  std::optional<Instant> unkillable_sent_at_;
  /// A program exit that has not been reported to the node yet, because the program's leftover
  /// processes must die first.
  std::optional<ProgramExited> pending_exit_;
  os::ProcessInspector inspector_;  ///< Samples the node's process.
  KeeperCore core_;
  ServiceManager service_manager_;
  /// When the keeper started sending the Release. None: not yet.
  std::optional<Instant> released_at_;
  /// The signal that killed the node. None: the node is alive, or exited normally.
  std::optional<int> node_signal_;
  /// The second stop signal (SIGINT), which kills everything immediately. None: not received.
  std::optional<int> forced_by_signal_;
  bool stop_requested_ = false;      ///< A stop signal has been received.
  int exit_code_ = 0;                ///< The node's exit code, as a shell would report it.
  std::size_t acks_ = 0;             ///< The number of voters that have accepted the Release.
  bool was_node_hung_ = false;       ///< The keeper killed the node for not responding.
  std::optional<Instant> ended_at_;  ///< When the core issued Effects::exit. None: not yet.
};

}  // namespace duckduckgoose::keeper
