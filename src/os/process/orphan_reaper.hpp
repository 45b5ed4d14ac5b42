#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "os/process/containment.hpp"
#include "os/process/processes.hpp"

namespace duckduckgoose::os {

/// Identifies the processes of one run of a node. The node keeps its marker on the disk. So if node
/// and keeper are killed in the same instant, the next run finds the processes that they left
/// behind.
struct RunMarker {
  std::string run_id;  ///< The DUCK_RUN_ID of all processes that the node starts.
  /// Identifies the boot of the machine and the PID namespace. The process ids in this marker are
  /// valid only in that boot and that namespace.
  std::string world;
  Process node;
  /// The keeper's process. Its id is 0 if it was dead when the marker was written.
  Process keeper;
  /// The path of the run's control group. Empty: the run had none, or the path is unknown.
  std::string cgroup;
  /// The user whose runner has sent this marker over the node's local socket. Such a marker is not
  /// trusted, because any user may start a runner. So the OrphanReaper spares the keeper, and kills
  /// only processes of this user, unless the user is root. None: the marker comes from the node's
  /// own disk.
  std::optional<uid_t> teller{};
};

/// The marker of the calling process, which must be a node whose parent is the keeper.
[[nodiscard]] RunMarker marker_of_this_run(const Containment& containment);

/// Encodes the marker as text, with one line for each value: "run_id 9f3c1a7be204d856".
[[nodiscard]] std::string to_text(const RunMarker& marker);

/// Parses the marker of an earlier run. Returns none if there is nothing to clean up:
/// - The marker is incomplete.
/// - The machine or container has restarted since, so no process of that run lives.
/// - The node of the marker still runs. This data directory is then a copy, and the processes
///   belong to that other node.
[[nodiscard]] std::optional<RunMarker> marker_of_earlier_run(std::string_view text);

/// Returns the run id in the marker `text`, if that run is known to be over: its node is dead, and
/// the marker is from the present boot of this machine. A restart of a container is no new boot.
/// Otherwise the result is empty, because a marker from another boot may be a copy from another
/// machine.
[[nodiscard]] std::string last_run_in(std::string_view text);

/// Kills the processes that an earlier run of the node has left behind. The work runs in a thread,
/// because reading /proc of another process may block for a long time.
///
/// The keeper of the earlier run may still be killing these processes itself. So that keeper first
/// gets `timeout` to exit, and is killed after that. Any other process is killed only if it has the
/// DUCK_RUN_ID of the earlier run, or is in its cgroup. This process and its ancestors are never
/// killed. If the reaper lacks the permission to kill a process, it waits until the process ends.
class OrphanReaper {
 public:
  static constexpr Duration timeout = std::chrono::seconds{10};

  explicit OrphanReaper(const RunMarker& marker);
  OrphanReaper(const RunMarker& marker, Duration keeper_timeout);

  /// Returns the killed processes, each as name and PID: "worker (4711)". If there are very many,
  /// the list is cut and its last entry is "others". None: some processes are still alive.
  [[nodiscard]] std::optional<std::vector<std::string>> killed() const;
  /// The processes that were found so far, dead or not.
  [[nodiscard]] std::vector<std::string> found() const;

 private:
  struct Progress;
  std::shared_ptr<Progress> progress_;  ///< Shared with the thread, which may outlive this object.
};

}  // namespace duckduckgoose::os
