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
#include "supervise/keeper/job_processes.hpp"
#include "supervise/keeper/service_manager.hpp"
#include "supervise/keeper/vip_holder.hpp"
#include "supervise/keeper_core/keeper_core.hpp"
#include "supervise/keeper_core/messages.hpp"

namespace duckduckgoose::keeper {

/// The words of the keeper's log that differ between a node and a runner.
struct LogNames {
  std::string child = "the node";                     ///< The process that the keeper watches.
  std::string owner = "the goose";                    ///< The owner of the programs.
  std::string told = "other voters were notified";    ///< The Release was accepted.
  std::string not_told = "no other voter responded";  ///< The Release has reached nobody.
};

/// How far a Keeper is with the processes that its programs leave behind.
struct CleanupStates {
  enum class State { watching, draining, killing };
  using enum State;
  static constexpr std::string_view machine = "cleanup";
  static constexpr auto table = std::to_array<StateRow<State>>({
      // Nothing has to be killed, until a program exits or the core orders SIGKILL.
      {watching, "watching", {draining, killing}},
      // The command has exited after SIGTERM, and its children have time to finish.
      {draining, "draining", {killing}},
      // All processes of the job are killed repeatedly. When none is left, the exit is reported.
      {killing, "killing", {watching}},
  });
};

/// One keeper, from the start to the end of its node. KeeperCore decides when the node and the work
/// must stop, and this class carries that out through a Host. This class decides what to kill when
/// a program exits, and when to report the exit. The simulator runs it on fake machines.
class Keeper {
 public:
  /// The signals that the keeper forwards to the command. Without a command, SIGHUP and SIGQUIT
  /// stop the node.
  static constexpr std::array signals_of_the_command{SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGWINCH};

  /// `job` has the programs that the node may start while it is the goose. None: it starts none.
  Keeper(Host& host, pid_t node, std::optional<os::Job> job, LogNames words = {});

  /// Does all that is due. To be called when something has happened, and at the time of the last
  /// Host::wake_at().
  void run_once();

  /// True if the keeper has nothing left to do, and may exit. Normally the keeper first waits until
  /// a command of --warm has ended, and until the connections to the addresses of --vip are reset.
  /// A second signal to stop (SIGINT) ends both waits.
  [[nodiscard]] bool has_ended() const {
    const bool are_leaving = addresses_ && addresses_->are_leaving();
    const bool ends_standby = job_processes_ && job_processes_->is_warm() &&
                              (job_processes_->has_standby() || !cleanup_.is(Cleanup::watching)) &&
                              !unkillable_sent_at_;
    return ended_at_ && ((!are_leaving && !ends_standby) || forced_by_signal_);
  }

  /// To be called last. Returns the exit code of this process.
  [[nodiscard]] int end();

 private:
  using Cleanup = CleanupStates::State;

  void set_cleanup(Cleanup to);
  [[nodiscard]] bool is_killing() const { return cleanup_.is(Cleanup::killing); }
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
  void on(StartWarmCommand& standby) { standby_due_ = std::move(standby); }
  void on(const KillProgram& request);
  void on(const auto& message) { step(message); }
  /// True if a program may start now: the node lives, and the work does not have to end.
  [[nodiscard]] bool may_start() const { return node_ != 0 && core_.may_start(host_.now()); }
  void poll_release();
  void keep_addresses();
  void start_what_is_due();
  void start(ProgramKind part);
  void start_standby();
  void end_standby();
  void on_program_exit(ProgramKind part, int exit_code);
  void kill_leftovers();
  void report_unkillable();
  void step(const Event& event);
  void kill_node();
  void schedule_wakeup(std::optional<Instant> at);
  void log_exit();

  Host& host_;
  LogNames words_;
  pid_t node_;                                 ///< The process of the node. 0: the node is dead.
  bool node_was_over_ = false;                 ///< The core has got NodeEnded.
  std::optional<JobProcesses> job_processes_;  ///< None: the node has no job.
  /// Holds the addresses of --vip. None: the node has no job.
  std::optional<VipHolder> addresses_;
  std::optional<Beat> last_beat_;  ///< None: the node has not sent a Beat yet.
  /// The time of the goose's last sign of life, as last read from the shared memory.
  Instant liveness_at_;
  std::vector<ProgramKind> due_;  ///< The programs that start when all waiting messages are read.
  /// A pending start of the --warm command, which waits until all processes of the previous one are
  /// dead. None: no start is pending.
  std::optional<StartWarmCommand> standby_due_;
  /// When the warm command gets SIGKILL. Set when it gets SIGTERM because the node is dead.
  std::optional<Instant> standby_killed_at_;
  std::string why_it_ends_;  ///< DUCK_CAUSE of the last hook, from BeginWork or StopWork.
  /// The time limit of the last hook. None: there is no such hook.
  std::optional<Duration> hook_time_;
  StateMachine<CleanupStates> cleanup_;
  std::optional<Instant> clears_since_;  ///< When the present killing began. None: there is none.
  /// Makes the kernel kill the keeper at Effects::dead_by, and all programs with it. Set only with
  /// --contain pidns.
  std::optional<os::KillTimer> kill_timer_;
  /// When WorkUnkillable was sent last. None: the present killing has not exceeded kill_timeout.
  std::optional<Instant> unkillable_sent_at_;
  /// The exit of a program that is not reported to the node yet. The report waits until all
  /// processes that the program has left behind are dead. None: no report waits.
  std::optional<ProgramExited> pending_exit_;
  os::ProcessInspector inspector_;  ///< Samples the process of the node.
  KeeperCore core_;
  ServiceManager service_manager_;
  /// When the keeper began to send the Release. None: not yet.
  std::optional<Instant> released_at_;
  /// The signal that killed the node. None: the node lives, or has exited.
  std::optional<int> node_signal_;
  /// The second signal to stop (SIGINT), which kills everything at once. None: none has come.
  std::optional<int> forced_by_signal_;
  bool stop_requested_ = false;      ///< A signal to stop has come.
  int exit_code_ = 0;                ///< The exit code of the node, as in a shell.
  std::size_t acks_ = 0;             ///< The number of voters that have accepted the Release.
  bool hung_ = false;                ///< The keeper has killed the node because it did not answer.
  std::optional<Instant> ended_at_;  ///< When the core gave Effects::end. None: not yet.
};

}  // namespace duckduckgoose::keeper
