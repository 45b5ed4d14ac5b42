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

/// Runs the --ready check periodically while the service is not on this machine. It uses an
/// os::SideProcess, because the keeper starts programs only under a lease.
class ReadyCheck {
 public:
  struct Listener {
    /// verdict(), last_line() or keeps_failing() has changed. `had_failed`: the previous check
    /// failed.
    std::function<void(bool had_failed)> on_change;
    std::function<void()> on_dead;  ///< The process that runs the checks has exited.
    std::function<void(std::string_view output)> on_output;  ///< A check has finished.
  };
  /// `retries` is --health-retries, which affects only keeps_failing().
  ReadyCheck(net::Loop& loop, const ReadySettings& settings, int retries, Listener listener);

  /// Does nothing if the checks are already running.
  void start();
  /// Stops the checks and discards their result. The result could be hours old by the time this
  /// machine gives up the service, and relying on it could bring the service back to an unfit
  /// machine.
  void stop();

  [[nodiscard]] bool is_ready() const { return verdict_ == ""; }
  /// True if the check has failed `retries` times in a row, or its helper process is not
  /// responding.
  [[nodiscard]] bool keeps_failing() const { return keeps_failing_; }
  /// The result of the last check since start(), such as "exit code 1". Empty: it passed. None: no
  /// check has finished yet.
  [[nodiscard]] const std::optional<std::string>& verdict() const { return verdict_; }
  /// The last line of output of the last check, if that check failed.
  [[nodiscard]] const std::string& last_line() const { return last_line_; }

 private:
  void run();
  void on_report(std::string_view packet);
  void set_verdict(const std::string& verdict, bool keeps_failing, const std::string& line = {});

  net::Loop& loop_;
  ReadySettings settings_;
  int retries_;
  Listener listener_;
  net::PacketSocket channel_;
  bool is_started_ = false;
  std::uint64_t check_number_ = 0;  ///< The current check's number. Other reports are ignored.
  supervise::CheckSchedule schedule_;
  std::optional<std::string> verdict_;
  std::string last_line_;
  bool keeps_failing_ = false;
  net::Timer timer_;  ///< Starts the next check, or gives up waiting for a report.
};

}  // namespace duckduckgoose::runner
