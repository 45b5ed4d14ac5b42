#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace duckduckgoose::os {

/// The directory under /run through which a service's runner, its keeper, its hooks, its systemd
/// units and the node communicate. It lasts until the next boot. The names and formats of its files
/// cannot change, because these processes might be running different releases.
class RunDirectory {
 public:
  /// Contains the directory of each service. It is the parent of the runners' RuntimeDirectory=.
  static constexpr std::string_view parent = "/run/duckduckgoose-names";

  /// The service's wire::UnitRecord.
  static constexpr std::string_view unit_record = "unit.json";
  /// The control groups of the service's units, one per line, last unit first.
  static constexpr std::string_view cgroups_file = "group";
  /// The takeover delay, the stop timeout and the longest wait for dpkg, in microseconds.
  static constexpr std::string_view timeouts_file = "times";
  /// Exists from when the service's units start until they have completely stopped.
  static constexpr std::string_view started_file = "started";
  /// Names a oneshot unit that did not stop cleanly, and says how to fix that. The file outlives
  /// the runner, so that `status` can keep warning that the unit's work might be running.
  static constexpr std::string_view failed_stop = "failed-stop";
  /// Exists if the on-duck hook failed the last time it ran. It outlives the runner too.
  static constexpr std::string_view failed_hook = "failed-hook";
  /// The note about the latest unit that was stopped while the service was meant to keep running.
  static constexpr std::string_view outside_stop = "outside-stop";
  /// The files of systemd::UpgradeWait.
  static constexpr std::string_view clean_stop = "clean-stop";
  static constexpr std::string_view wait_end = "wait-end";
  /// A clause on how a unit failed in the service's last run. Missing: no unit has failed.
  static constexpr std::string_view unit_failure = "unit-failure";
  /// The subdirectory with the markers of oneshot units.
  static constexpr std::string_view oneshots = "oneshot";
  /// The subdirectory with a file for each unit whose drop-in must have GuessMainPID=yes.
  static constexpr std::string_view daemons = "daemon";
  /// The socket on which the runner tells the guard whether its units can start.
  static constexpr std::string_view start_socket = "start.sock";
  /// The socket on which the runner learns whether all its units are active.
  static constexpr std::string_view active_socket = "active.sock";
  /// The socket on which it learns of `unit_failure` while the unit is still being stopped.
  static constexpr std::string_view failure_socket = "failed.sock";

  /// The error names the file and the cause.
  using Result = std::expected<void, std::string>;

  explicit RunDirectory(std::string_view service);
  /// The services whose runners have started since boot.
  [[nodiscard]] static std::vector<std::string> services();

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] std::string path(std::string_view file) const;
  [[nodiscard]] bool has(std::string_view file) const;
  /// Empty: the file is empty, missing or unreadable.
  [[nodiscard]] std::string read(std::string_view file) const;
  [[nodiscard]] std::vector<std::string> list(std::string_view subdirectory) const;

  /// Replaces the file atomically, unless it already has this text. The file is world-readable,
  /// because the node runs as a separate user. On failure, the old file remains.
  [[nodiscard]] Result write(std::string_view file, std::string_view text) const;
  /// Like write(), but removes the old file on failure, for a file that must never be outdated.
  [[nodiscard]] Result write_or_remove(std::string_view file, std::string_view text) const;
  /// Adds a line in a single write, so that the lines of several processes do not mix.
  [[nodiscard]] Result append(std::string_view file, const std::string& line) const;
  /// Works even if /run is full. Does nothing if `from` is missing.
  [[nodiscard]] Result rename(std::string_view from, std::string_view to) const;
  /// Does nothing if the file is missing.
  [[nodiscard]] Result remove(std::string_view file) const;

 private:
  std::string path_;
};

}  // namespace duckduckgoose::os
