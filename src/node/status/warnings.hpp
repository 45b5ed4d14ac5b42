#pragma once

#include "node/status/status_view.hpp"

namespace duckduckgoose::node {

/// Logs warnings about lasting trouble while this node is the goose: silent voters, work (a
/// command, hook or virtual address) that no node does, and observers that answer too late to get a
/// vote.
class Warnings {
 public:
  explicit Warnings(const StatusInputs& facts) : facts_{facts} {}

  /// To be called about twice in each promise.
  void check(Instant now);

 private:
  /// The backoff for one warning. The first warning comes after 10 s of trouble, and the time
  /// between two warnings doubles up to 10 min.
  struct Reminder {
    Duration backoff{0};  ///< The time between the last warning and `due`. 0: never checked yet.
    Instant due;          ///< When the next warning is due, if the trouble lasts.
    bool is_due(bool lasts, Instant now);
  };
  void check_observers();

  const StatusInputs& facts_;
  const Engine& engine_ = facts_.engine;
  Log& log_ = facts_.context.log;
  Reminder voters_reminder_;
  Reminder work_reminder_;
  /// The number of checks in a row at which each slow observer had answered late.
  std::map<NodeId, int> slow_observers_;
};

}  // namespace duckduckgoose::node
