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

/// The names in the log of the child of a keeper, and of those who hear of its death.
struct LogNames {
  std::string child = "the node";
  std::string owner = "the goose";  ///< To whom the processes belong.
  std::string told = "other voters were told";
  std::string not_told = "no other voter was reached";
};

/// One keeper, from the start to the end of its node. keeper::KeeperCore decides, and this class
/// does what it orders. The simulator runs it on pretended machines.
class Keeper {
 public:
  /// Signals that go on to the command. Without a command the first two stop the node.
  static constexpr std::array signals_of_the_command{SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGWINCH};

  /// `job`: what the node may start while it is the goose.
  Keeper(Host& host, pid_t node, std::optional<os::Job> job, LogNames words = {});

  /// Does all that is due. To be called when something has happened, and when Host::wake_at() says.
  void run_once();

  /// Nothing is left to do. An operator who does not want to wait leaves the connections to the
  /// goose's addresses as they are.
  [[nodiscard]] bool has_ended() const {
    const bool are_leaving = addresses_ && addresses_->are_leaving();
    const bool ends_standby = job_processes_ && job_processes_->is_warm() &&
                              (job_processes_->has_standby() || is_clearing_ || over_) &&
                              !said_that_it_lives_at_;
    return ended_at_ && ((!are_leaving && !ends_standby) || forced_by_signal_);
  }

  /// To be called last. Returns the exit code of this process.
  [[nodiscard]] int end();

 private:
  void read_signals();
  [[nodiscard]] std::optional<Instant> read_liveness();
  void read_messages();
  void reap();
  void on(const keeper::Beat& beat);
  void on(keeper::Proof& proof);
  void on(keeper::StopWork& end);
  void on(keeper::StatusText& says);
  void on(const keeper::BeginWork& begin);
  void on(const keeper::TakeAddresses& take);
  void on(const keeper::StartProgram& start);
  void on(keeper::StartWarmCommand& standby) { standby_due_ = std::move(standby); }
  void on(const keeper::KillProgram& halt);
  void on(const auto& message) { step(message); }
  /// Nothing is started for a dead node, or when the work has to end.
  [[nodiscard]] bool may_start() const {
    return node_ != 0 && core_.has_work() && !core_.ends_work();
  }
  void deliver();
  void keep_addresses();
  void start_what_is_due();
  void start(keeper::ProgramKind part);
  void start_standby();
  void end_standby();
  void ended(keeper::ProgramKind part, int exit_code);
  void clear_up();
  void say_that_it_lives();
  void step(const keeper::Event& event);
  void kill_node();
  void set_alarm(std::optional<Instant> at);
  void say_how_it_ended();

  Host& host_;
  LogNames words_;
  pid_t node_;  ///< 0 if it is dead.
  bool node_was_over_ = false;
  std::optional<JobProcesses> job_processes_;
  std::optional<VipHolder> addresses_;  ///< Set if job_processes_ is.
  std::optional<keeper::Beat> last_beat_;
  Instant liveness_at_;  ///< The time of the last word of a goose.
  std::vector<keeper::ProgramKind> due_;
  std::optional<keeper::StartWarmCommand> standby_due_;
  std::optional<Instant> standby_killed_at_;  ///< The node is dead, so the standby has to end.
  std::string why_it_ends_;                   ///< The node's reason.
  std::optional<Duration> hook_time_;         ///< For the last hook.
  bool is_clearing_ = false;                  ///< The processes that are left are being killed.
  std::optional<Instant> clears_since_;       ///< When this killing began.
  std::optional<os::KillTimer> kill_timer_;   ///< Kills this process.
  std::optional<Instant> said_that_it_lives_at_;
  std::optional<keeper::ProgramExited> over_;  ///< The node is told this when the processes that
                                               ///< are left are dead.
  os::ProcessInspector inspector_;             ///< Of the node.
  keeper::KeeperCore core_;
  ServiceManager service_manager_;
  std::optional<Instant> released_at_;
  std::optional<int> signal_;  ///< The signal that killed the node.
  std::optional<int> forced_by_signal_;
  bool is_told_to_stop_ = false;
  int exit_code_ = 0;
  std::size_t answers_ = 0;
  bool hung_ = false;
  std::optional<Instant> ended_at_;  ///< When the guard had nothing left to do.
};

}  // namespace duckduckgoose::keeper
