#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/process_exit.hpp"
#include "log/log.hpp"
#include "net/loop.hpp"
#include "runner/library_channel.hpp"
#include "runner/runner_lease_source.hpp"
#include "runner/settings.hpp"
#include "runner/start_socket.hpp"
#include "store/directory.hpp"
#include "store/system_files.hpp"
#include "supervise/driver/keeper_channel.hpp"
#include "supervise/driver/supervisor_driver.hpp"

namespace duckduckgoose::runner {

/// One runner: the page on which its parts are connected. RunnerLeaseSource knows whether this
/// machine may run the command, and supervise::SupervisorDriver runs it then.
class RunnerProcess {
 public:
  /// `on_end` is called once, from the loop.
  RunnerProcess(net::Loop& loop, const Settings& settings,
                std::function<void(ProcessExit why)> on_end);

  void start();

  /// Ends the command, gives the name back, and ends the process.
  void stop() { stop(ReleaseReason::stopped, exit_with_); }

 private:
  [[nodiscard]] std::unique_ptr<RunnerLeaseSource> make_lease_source();
  void lock_directory();
  void wait_for_lock();
  void begin();
  [[nodiscard]] bool may_start_unit() const;
  void update_warnings();
  void changed();
  void publish_state();
  void report_state();
  [[nodiscard]] std::string state() const;
  [[nodiscard]] std::string trouble() const;
  [[nodiscard]] bool waits_for_library() const { return program_ && !program_->has_program(); }
  [[nodiscard]] supervise::LogVocabulary words() const;
  [[nodiscard]] std::vector<std::string> environment() const;
  void on_keeper_silent();
  void on_keeper_dead();
  void stop(ReleaseReason why, int exit_code, std::string message = {});
  void resume_stopping();
  void end(ProcessExit why);

  net::Loop& loop_;
  Settings settings_;
  std::function<void(ProcessExit)> on_end_;
  Instant began_;
  Log log_;
  supervise::KeeperChannel keeper_;
  std::unique_ptr<RunnerLeaseSource> lease_source_;
  store::SystemFiles files_;
  std::optional<store::Directory> directory_;
  std::optional<LibraryChannel> program_;  ///< Set if the command uses the library under --warm.
  std::optional<supervise::SupervisorDriver> work_;  ///< Set as soon as there are `directory_`.
  std::optional<StartSocket> start_socket_;
  std::vector<std::string> warnings_;  ///< The last Settings::present_warnings.
  std::string
      lock_trouble_;  ///< Why there are no `directory_` yet: another runner of this name has them.
  std::string reported_state_;  ///< The last state() in the log.
  bool is_stopping_ = false;
  bool has_ended_ = false;
  int exit_with_;         ///< The exit code after a stop.
  std::string end_text_;  ///< The sentence after a stop.
  Instant release_deadline_;
  Duration lock_backoff_ = std::chrono::milliseconds{50};
  net::Timer timer_;
  net::Timer warnings_timer_;
  net::Timer later_;  ///< For publish_state().
};

}  // namespace duckduckgoose::runner
