#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "os/process/containment.hpp"
#include "os/process/processes.hpp"

namespace duckduckgoose::os {

/// Identifies the processes of one run of a node. The marker is kept on disk, so that if the node
/// and its keeper are killed together, the next run can find the processes that they left behind.
struct RunMarker {
  std::string run_id;  ///< The DUCK_RUN_ID of all processes that the node starts.
  /// Identifies the boot and the PID namespace in which this marker's PIDs are valid.
  std::string boot_and_namespace;
  Process node;
  /// The keeper's process. Its id is 0 if the keeper was dead when the marker was written.
  Process keeper;
  /// The path of the run's control group. Empty: the run had none, or the path is unknown.
  std::string cgroup;
  /// The user whose runner sent this marker over the node's local socket. Any user can start a
  /// runner, so such a marker is untrusted: OrphanReaper spares the keeper and, unless the user is
  /// root, kills only that user's processes. None: the marker comes from the node's own disk.
  std::optional<uid_t> sender{};
};

/// The marker of the calling process, which must be a node whose parent is the keeper.
[[nodiscard]] RunMarker current_run_marker(const Containment& containment);

/// Encodes the marker as text, with one line for each value: "run_id 9f3c1a7be204d856".
[[nodiscard]] std::string to_text(const RunMarker& marker);

/// Parses the marker of an earlier run. Returns none if there is nothing to clean up:
/// - The marker is incomplete.
/// - The machine or container has since restarted, so none of that run's processes is alive.
/// - The marker's node is still running. This data directory must then be a copy, and the processes
///   belong to that other node.
[[nodiscard]] std::optional<RunMarker> parse_earlier_marker(std::string_view text);

/// Returns the run id from the marker `text` if that run is known to be over: its node is dead and
/// the marker is from the current boot (restarting a container is not a reboot). Otherwise returns
/// an empty string, because a marker from another boot might have been copied from another machine.
[[nodiscard]] std::string finished_run_id(std::string_view text);

/// Kills the processes left behind by an earlier run of the node. It works in a thread, because
/// reading another process's /proc entry can block for a long time.
///
/// The earlier run's keeper might still be killing those processes itself, so the reaper waits up
/// to `timeout` for the keeper to exit before killing it. Any other process is killed only if it
/// has that run's DUCK_RUN_ID or is in its cgroup. This process and its ancestors are never killed.
/// If the reaper lacks permission to kill a process, it waits for the process to exit.
class OrphanReaper {
 public:
  static constexpr Duration timeout = std::chrono::seconds{10};

  explicit OrphanReaper(const RunMarker& marker);
  OrphanReaper(const RunMarker& marker, Duration keeper_timeout);

  /// Returns the killed processes by name and PID: "worker (4711)". A long list is truncated and
  /// ends with "others". None: some processes are still alive.
  [[nodiscard]] std::optional<std::vector<std::string>> killed() const;
  /// The processes found so far, whether dead or alive.
  [[nodiscard]] std::vector<std::string> found() const;

 private:
  struct Progress;
  std::shared_ptr<Progress> progress_;  ///< Shared with the thread, which can outlive this object.
};

}  // namespace duckduckgoose::os
