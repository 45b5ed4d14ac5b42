#pragma once

#include <sys/types.h>

#include <vector>

namespace duckduckgoose::os {

/// Sends SIGTERM to the processes that have left a command's process group, as timeout(1) and
/// setsid(1) do. Each of their groups gets the signal once.
///
/// A supervisor such as PostgreSQL gives each child its own group, and stops its children in a
/// particular order. Only a shell is known to pass no signal on, so any other parent goes first.
class Terminator {
 public:
  /// Signals the groups that a shell in the command's group has started. Call it just before the
  /// command's own group gets SIGTERM.
  void begin(pid_t command);
  /// Signals the groups of the processes that the caller has adopted. Call it repeatedly once the
  /// command's group is gone, until it returns false.
  [[nodiscard]] bool terminate_orphans(const std::vector<pid_t>& orphans);

 private:
  void terminate(pid_t group);

  std::vector<pid_t> signalled_;
};

}  // namespace duckduckgoose::os
