#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "net/loop.hpp"
#include "net/packets.hpp"
#include "runner/settings.hpp"
#include "supervise/supervisor/check.hpp"

namespace duckduckgoose::runner {

/// Runs the check of --ready again and again while this machine does not have the service. An
/// os::SideProcess runs the command, because the keeper starts programs only under a lease.
class ReadyCheck {
 public:
  struct Listener {
    /// verdict() or last_line() has changed. `had_failed`: the check before has failed.
    std::function<void(bool had_failed)> on_change;
    std::function<void()> on_dead;  ///< The process that runs the checks has ended.
    std::function<void(std::string_view output)> on_output;  ///< A check has ended.
  };
  ReadyCheck(net::Loop& loop, const ReadySettings& settings, Listener listener);

  /// Begins the checks, unless they run.
  void start();
  /// Ends the checks, and forgets their result. The result would be hours old when this machine
  /// gives the service up, and could bring the service back to a machine that is not fit for it.
  void stop();

  [[nodiscard]] bool is_ready() const { return verdict_ == ""; }
  /// The result of the last check since start(). Empty: the check has succeeded. Otherwise how it
  /// has failed: "exit code 1". None: no check has ended yet.
  [[nodiscard]] const std::optional<std::string>& verdict() const { return verdict_; }
  /// The last line of output of the last check, if that check failed.
  [[nodiscard]] const std::string& last_line() const { return last_line_; }

 private:
  void run();
  void on_report(std::string_view packet);
  void set_verdict(const std::string& verdict, const std::string& line = {});

  net::Loop& loop_;
  ReadySettings settings_;
  Listener listener_;
  net::Packets channel_;
  bool is_started_ = false;
  std::uint64_t number_ = 0;  ///< The number of the only check whose report counts.
  supervise::CheckSchedule schedule_;
  std::optional<std::string> verdict_;
  std::string last_line_;
  net::Timer timer_;  ///< Starts the next check, or gives up waiting for a report.
};

}  // namespace duckduckgoose::runner
