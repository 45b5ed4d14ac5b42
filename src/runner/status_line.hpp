#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "log/log.hpp"
#include "net/loop.hpp"
#include "runner/runner_lease_source.hpp"
#include "supervise/driver/keeper_channel.hpp"

namespace duckduckgoose::runner {

/// Shows a runner's state in `systemctl status`, and logs each change of it.
class StatusLine {
 public:
  /// How long a runner waits for its node, or for its first successful readiness check, before it
  /// warns. A short wait for both is normal at boot, as is a short wait for the node whenever it
  /// restarts.
  static constexpr Duration warning_delay = std::chrono::seconds{10};

  /// The objects must outlive this one. `has_store`: the lease comes from an external store.
  StatusLine(net::Loop& loop, Log& log, supervise::KeeperChannel& keeper,
             const RunnerLeaseSource& lease_source, bool has_store)
      : loop_{loop},
        log_{log},
        keeper_{keeper},
        lease_source_{lease_source},
        has_store_{has_store} {}

  /// The first call tells the service manager that this service is ready. `detail` is not logged,
  /// because each failure already has its own log line.
  void show(const std::string& sentence, const std::string& detail = {});
  /// Shows and logs nothing more, because the runner is stopping.
  void close() { is_closed_ = true; }

 private:
  void log_trouble();

  net::Loop& loop_;
  Log& log_;
  supervise::KeeperChannel& keeper_;
  const RunnerLeaseSource& lease_source_;
  bool has_store_;
  bool is_closed_ = false;
  std::string logged_;  ///< The state as last logged.
  std::string shown_;   ///< The state as last shown in `systemctl status`.
  /// When the current problem with the node or the store escalates to a warning. None: there is no
  /// problem.
  std::optional<Instant> warn_at_;
  net::Timer timer_;  ///< Calls log_trouble() at `warn_at_`.
};

}  // namespace duckduckgoose::runner
