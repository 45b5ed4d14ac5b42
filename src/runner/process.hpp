#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "net/loop.hpp"
#include "node/engine/keeper_line.hpp"
#include "node/log/log.hpp"
#include "node/self/failure.hpp"
#include "node/work/worker.hpp"
#include "runner/program_line.hpp"
#include "runner/runner_permit.hpp"
#include "runner/settings.hpp"
#include "runner/start_socket.hpp"
#include "store/directory.hpp"
#include "store/system_files.hpp"

namespace duckduckgoose::runner {

/// One runner: the page on which its parts are connected. RunnerPermit knows whether this machine
/// may run the command, and node::Worker runs it then.
class Process {
 public:
  /// `on_end` is called once, from the loop.
  Process(net::Loop& loop, const Settings& settings, std::function<void(node::Failure why)> on_end);

  void start();

  /// Ends the command, gives the name back, and ends the process.
  void stop() { stop(ReleaseReason::stopped, exit_with_); }

 private:
  [[nodiscard]] std::unique_ptr<RunnerPermit> make_permit();
  void take_notes();
  void wait_for_notes();
  void begin();
  [[nodiscard]] bool may_start_unit() const;
  void update_warnings();
  void changed();
  void tell_what_can_wait();
  void say_state();
  [[nodiscard]] std::string state() const;
  [[nodiscard]] std::string trouble() const;
  [[nodiscard]] bool waits_for_library() const { return program_ && !program_->has_program(); }
  [[nodiscard]] node::WorkWords words() const;
  [[nodiscard]] std::vector<std::string> environment() const;
  void keeper_is_silent();
  void keeper_is_dead();
  void stop(ReleaseReason why, int exit_code, std::string sentence = {});
  void go_on_stopping();
  void end(node::Failure why);

  net::Loop& loop_;
  Settings settings_;
  std::function<void(node::Failure)> on_end_;
  Instant began_;
  node::Log log_;
  node::KeeperLine keeper_;
  std::unique_ptr<RunnerPermit> permit_;
  store::SystemFiles files_;
  std::optional<store::Directory> notes_;
  std::optional<ProgramLine> program_;  ///< Set if the command uses the library under --warm.
  std::optional<node::Worker> work_;    ///< Set as soon as there are `notes_`.
  std::optional<StartSocket> start_socket_;
  std::vector<std::string> warnings_;  ///< The last Settings::present_warnings.
  std::string holder_;  ///< Why there are no `notes_` yet: another runner of this name has them.
  std::string said_;    ///< The last state() in the log.
  bool is_stopping_ = false;
  bool has_ended_ = false;
  int exit_with_;         ///< The exit code after a stop.
  std::string end_text_;  ///< The sentence after a stop.
  Instant last_words_until_;
  Duration notes_pause_ = std::chrono::milliseconds{50};
  net::Timer timer_;
  net::Timer warnings_timer_;
  net::Timer later_;  ///< For tell_what_can_wait().
};

}  // namespace duckduckgoose::runner
