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
  /// Names the boot of the machine and the PID namespace, because process ids mean something only
  /// there.
  std::string world;
  Process node;
  /// The keeper's process. Its id is 0 if it was dead when the marker was written.
  Process keeper;
  /// The path of the run's control group. Empty: the run had none, or the path is unknown.
  std::string cgroup;
  /// Set if the marker did not come from this node's disk, but from a program that any user may
  /// start: the user of that program. Then only processes of this user are killed, or of all users
  /// if it is root, and the keeper is not killed.
  std::optional<uid_t> teller{};
};

/// The marker of the calling process, which must be a node whose parent is the keeper.
[[nodiscard]] RunMarker marker_of_this_run(const Containment& containment);

/// One line for each value: "run_id 9f3c1a7be204d856".
[[nodiscard]] std::string to_text(const RunMarker& marker);

/// Reads the marker of an earlier run. None: there is nothing to clean up. Either the marker is
/// incomplete, or the machine or container has restarted since, so no process of that run lives. Or
/// the node of the marker still runs: then this data directory is a copy, and the processes belong
/// to that node.
[[nodiscard]] std::optional<RunMarker> marker_of_earlier_run(std::string_view text);

/// The run_id in a marker, if the marker's node is dead and the machine has not restarted since,
/// although its container may have. Empty in all other cases, because then the marker may come from
/// another machine with the same name.
[[nodiscard]] std::string last_run_in(std::string_view text);

/// Kills the processes that an earlier run has left behind. A thread does it, because reading /proc
/// of another process may block for long.
///
/// The keeper of that run may still be killing them itself. So it first gets `timeout` to end, and
/// is killed if it has not. Of all other processes, only those with the DUCK_RUN_ID of that run or
/// in its control group are killed, and never this process or one of its ancestors. Processes that
/// may not be killed are waited for.
class OrphanReaper {
 public:
  static constexpr Duration timeout = std::chrono::seconds{10};

  explicit OrphanReaper(const RunMarker& marker);
  OrphanReaper(const RunMarker& marker, Duration keeper_timeout);

  /// The killed processes: "worker (4711)". With very many, the last entry is "others". None: some
  /// of them still live.
  [[nodiscard]] std::optional<std::vector<std::string>> killed() const;
  /// The processes that were found so far, dead or not.
  [[nodiscard]] std::vector<std::string> found() const;

 private:
  struct Progress;
  std::shared_ptr<Progress> progress_;  ///< Shared with the thread, which may outlive this object.
};

}  // namespace duckduckgoose::os
