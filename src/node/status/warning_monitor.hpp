#pragma once

#include "node/status/status_view.hpp"

namespace duckduckgoose::node {

/// Logs warnings about persistent problems while this node is the goose: unresponsive voters, work
/// (a command, hook or virtual IP) that no node is doing, and observers that respond too slowly to
/// become voters.
class WarningMonitor {
 public:
  explicit WarningMonitor(const StatusInputs& inputs) : inputs_{inputs} {}

  /// Call about twice per promise.
  void check(Instant now);

 private:
  /// The backoff for one warning. It is first logged after the problem has lasted 10 s, and the
  /// interval then doubles up to 10 min.
  struct Reminder {
    Duration backoff{0};  ///< The time between the last warning and `due`. 0: never checked yet.
    Instant due;          ///< When the next warning is due, if the problem persists.
    bool is_due(bool lasts, Instant now);
  };
  void check_observers();

  const StatusInputs& inputs_;
  const Engine& engine_ = inputs_.engine;
  Log& log_ = inputs_.context.log;
  Reminder voters_reminder_;
  Reminder work_reminder_;
  /// For each slow observer, the number of consecutive checks at which it was late.
  std::map<NodeId, int> slow_observers_;
};

}  // namespace duckduckgoose::node
