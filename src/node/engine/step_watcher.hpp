#pragma once

#include "raft/raft.hpp"

namespace duckduckgoose::node {

/// Observes each step of the core, and each effect as perform() applies it. The simulator derives a
/// checker from this class. A real node uses the no-op base class.
class StepWatcher {
 public:
  StepWatcher() = default;
  virtual ~StepWatcher() = default;
  StepWatcher(const StepWatcher&) = delete;
  StepWatcher& operator=(const StepWatcher&) = delete;

  virtual void before_step(const Raft& /*core*/, const Event& /*event*/) {}
  virtual void after_step(const Raft& /*core*/, const Event& /*event*/,
                          const Effects& /*effects*/) {}
  virtual void on_withdraw(const Tenure& /*tenure*/) {}
  virtual void on_saved(const Record& /*record*/) {}
  virtual void on_send(const Effects& /*effects*/) {}
  virtual void on_announce(const Effects& /*effects*/) {}
};

}  // namespace duckduckgoose::node
