#pragma once

#include <chrono>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cli/commands/change_commands.hpp"
#include "cli/commands/moved_service.hpp"

namespace duckduckgoose::cli {

inline constexpr Duration move_poll_interval = std::chrono::milliseconds{100};

/// Follows services after planned moves, and prints their failures as soon as it sees them.
class MoveVerifier {
 public:
  MoveVerifier(const Values& values, TargetNode node);

  /// `before` is the service's status before it was asked to leave the machine `from`.
  void add(const wire::ServiceStatus& before, NodeId from);
  /// Judges the moves by a list of services that is newer than all of them.
  void update(const std::vector<wire::ServiceStatus>& services);
  /// Waits for the results. With --timeout, the wait lasts until `end`. Otherwise the node's
  /// timeout starts again, and a service that is still starting gets longer. Fails with exit code 1
  /// if a service has failed (see MovedService), and with 75 if one has not started in time.
  [[nodiscard]] Expected<void> await(std::chrono::steady_clock::time_point end);

  /// The first failure that was seen, even if the service has recovered. Empty: there was none.
  [[nodiscard]] const std::string& first_failure() const { return first_failure_; }

 private:
  [[nodiscard]] bool responds(const wire::GooseStatus& machine);
  [[nodiscard]] std::string follow(std::chrono::steady_clock::time_point end);
  void explain_wait(std::chrono::steady_clock::time_point end) const;

  const Values& values_;
  TargetNode node_;
  Duration timeout_;   ///< That of the command, whereas `node_` has that of a single query.
  Duration delay_{0};  ///< See extra_wait_time().
  std::vector<MovedService> moves_;
  std::string first_failure_;
  std::set<std::string> printed_;
  std::map<NodeId, bool> probed_;  ///< A dead machine costs a timeout, so each is asked only once.
};

}  // namespace duckduckgoose::cli
