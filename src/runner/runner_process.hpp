#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/process_exit.hpp"
#include "datadir/directory.hpp"
#include "datadir/system_files.hpp"
#include "log/log.hpp"
#include "net/loop.hpp"
#include "runner/active_socket.hpp"
#include "runner/change_notifier.hpp"
#include "runner/failed_start.hpp"
#include "runner/file_watch.hpp"
#include "runner/library_channel.hpp"
#include "runner/probe_server.hpp"
#include "runner/ready_check.hpp"
#include "runner/runner_lease_source.hpp"
#include "runner/runner_report.hpp"
#include "runner/scheduled_job.hpp"
#include "runner/settings.hpp"
#include "runner/start_socket.hpp"
#include "runner/status_line.hpp"
#include "supervise/driver/keeper_channel.hpp"
#include "supervise/driver/supervisor_driver.hpp"

namespace duckduckgoose::runner {

/// Wires up a runner: a RunnerLeaseSource determines whether this machine can run the command, and
/// a supervise::SupervisorDriver runs it.
class RunnerProcess {
 public:
  /// `on_end` is called once, from the loop.
  RunnerProcess(net::Loop& loop, const Settings& settings,
                std::function<void(ProcessExit why)> on_end);

  /// Locks the name's directory, retrying if necessary, and then requests the lease.
  void start();

  /// Stops the command, releases the name and exits.
  void stop() {
    if (!job_ || job_->abandon()) stop(ReleaseReason::stopped, pending_exit_);
  }

 private:
  [[nodiscard]] std::unique_ptr<RunnerLeaseSource> make_lease_source();
  void on_workload_message(const keeper::FromKeeper& message);
  void lock_directory();
  void wait_for_lock();
  void warn_if_failed(const os::RunDirectory::Result& result);
  void start_components();
  [[nodiscard]] bool may_start_unit() const;
  void poll_unit();
  void report_spare() const;
  void update_readiness();
  void on_ready_changed(bool had_failed);
  void save_unconfirmed_stop(bool has_unconfirmed_stop);
  void inherit_unconfirmed_stop();
  [[nodiscard]] bool is_stop_confirmed() const;
  void on_lease_changed();
  void on_workload_changed();
  void publish_soon();
  void on_state_changed();
  void update_request();
  void report_state();
  void run_change_hook();
  [[nodiscard]] RunnerFacts facts() const;
  [[nodiscard]] ProbeState probe_state() const;
  void log_readiness();
  [[nodiscard]] std::vector<std::string> environment() const;
  void on_keeper_silent();
  void on_keeper_dead();
  void stop(ReleaseReason why, ProcessExit exit);
  void resume_stopping();
  void exit_with(ProcessExit why);

  net::Loop& loop_;
  Settings settings_;
  std::function<void(ProcessExit)> on_end_;
  Instant started_at_;  ///< When this process started.
  Log log_;
  supervise::KeeperChannel keeper_;
  std::unique_ptr<RunnerLeaseSource> lease_source_;
  StatusLine status_line_;
  datadir::SystemFiles files_;
  /// The locked directory that holds the os::RunMarker, which lets the next runner find leftover
  /// processes. None: this runner is still waiting for the lock.
  std::optional<datadir::Directory> directory_;
  std::optional<LibraryChannel> library_;  ///< Set if the command uses the library under --warm.
  std::optional<supervise::SupervisorDriver> driver_;  ///< None until `directory_` is locked.
  std::optional<StartSocket> start_socket_;            ///< Set if the command is a systemd unit.
  std::optional<UnitNews> unit_news_;                  ///< Set if the command is a systemd unit.
  std::optional<ReadyCheck> ready_check_;              ///< Set if the service has --ready.
  std::optional<ProbeServer> probes_;                  ///< Set if the runner has --probe-port.
  std::optional<ScheduledJob> job_;                    ///< Set for `only --job`.
  ChangeNotifier notifier_;
  FailedStart failed_start_;
  FileWatch file_watch_;
  UnitProblems unit_problems_;  ///< The last result of Settings::unit_problems.
  std::string grace_warning_;   ///< The last result of grace_warning().
  bool is_stopping_ = false;    ///< stop() was called.
  bool has_ended_ = false;      ///< `on_end_` has been scheduled or called.
  ProcessExit pending_exit_;    ///< The exit code and message to use after a stop.
  /// Identifies the start of the warm command whose stop this runner has yet to confirm. 0: the
  /// command belonged to the earlier run.
  std::uint64_t start_to_confirm_ = 0;
  /// The delay before the next attempt to lock the directory.
  Duration lock_backoff_ = std::chrono::milliseconds{50};
  net::Timer ready_timer_;    ///< Warns if the readiness check is still failing after startup.
  net::Timer timer_;          ///< Retries the lock, resumes the stop, or calls `on_end_`.
  net::Timer unit_timer_;     ///< Calls poll_unit().
  net::Timer publish_timer_;  ///< See publish_soon().
  net::Timer block_timer_;    ///< Blocks the service if the earlier run's warm command survives.
};

}  // namespace duckduckgoose::runner
