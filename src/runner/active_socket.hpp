#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "net/local.hpp"
#include "os/descriptor.hpp"
#include "runner/settings.hpp"
#include "supervise/driver/supervisor_driver.hpp"

namespace duckduckgoose::runner {

/// Tells a runner whether all units in UNIT= are active. The runner's command watches the units and
/// stays connected to this socket while they are active, so they cannot appear active after that
/// command has exited.
class ActiveSocket {
 public:
  ActiveSocket(net::Loop& loop, std::string path, std::function<void()> on_change)
      : loop_{loop}, path_{std::move(path)}, on_change_{std::move(on_change)} {}

  /// Returns an error message, or an empty string on success.
  [[nodiscard]] std::string listen();
  [[nodiscard]] bool is_active() const { return connection_ != nullptr; }

 private:
  net::Loop& loop_;
  std::string path_;
  std::function<void()> on_change_;
  std::unique_ptr<net::LocalServer> server_;
  std::unique_ptr<net::LocalConnection> connection_;  ///< Null: the unit is not active.
};

/// What a runner's command has announced about its units. If a socket cannot be created, the runner
/// relies on the command's exit alone.
class UnitNews {
 public:
  /// `driver` must have a value by the time the loop runs.
  UnitNews(net::Loop& loop, const Settings& settings,
           std::optional<supervise::SupervisorDriver>& driver,
           const std::function<void()>& on_change);

  /// True if not all units are active.
  [[nodiscard]] bool is_waiting() const { return is_listening_ && !active_.is_active(); }
  /// How a unit has failed in the command's latest run, as a clause. Empty: none has. This outlasts
  /// the connection, which closes a moment before the command's exit is known.
  [[nodiscard]] std::string failure() const { return failed_run_ == start_count() ? failure_ : ""; }

 private:
  [[nodiscard]] std::uint64_t start_count() const;

  std::optional<supervise::SupervisorDriver>& driver_;
  ActiveSocket active_;
  ActiveSocket failed_;  ///< Connected while a failed unit is being stopped.
  bool is_listening_;
  std::string failure_;
  std::uint64_t failed_run_ = 0;
};

/// Tells the runner at `path` that its unit is active, for as long as the returned descriptor stays
/// open. The descriptor is invalid if no runner is listening.
[[nodiscard]] Descriptor announce_active(const std::string& path);

}  // namespace duckduckgoose::runner
