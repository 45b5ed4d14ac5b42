#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "net/loop.hpp"
#include "net/packets.hpp"
#include "runner/settings.hpp"

namespace duckduckgoose::runner {

/// Runs the check of --ready again and again while this machine does not have the service. An
/// os::SideProcess runs the command, because the keeper starts programs only under a lease.
class ReadyCheck {
 public:
  struct Listener {
    /// The result of verdict() has changed. `had_failed`: the check before has failed.
    std::function<void(bool had_failed)> on_change;
    std::function<void()> on_dead;  ///< The process that runs the checks has ended.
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

 private:
  void run();
  void on_report(std::string_view packet);
  void set_verdict(const std::string& verdict);

  net::Loop& loop_;
  Duration timeout_;  ///< The side process kills a check that takes longer.
  Listener listener_;
  net::Packets channel_;
  bool is_started_ = false;
  std::uint64_t number_ = 0;  ///< The number of the only check whose report counts.
  Instant next_at_;           ///< The next check starts no earlier than this.
  std::optional<std::string> verdict_;
  net::Timer timer_;  ///< Starts the next check, or gives up waiting for a report.
};

}  // namespace duckduckgoose::runner
