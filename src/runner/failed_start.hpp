#pragma once

#include <string>

#include "names/runner_protocol.hpp"
#include "supervise/supervisor/stand_aside.hpp"

namespace duckduckgoose::runner {

/// Remembers that the service failed on this machine before it had run stably. Time does not repair
/// such a spare, so the memory does not expire. It has no effect on where the service runs.
class FailedStart {
 public:
  /// Call this with every report. It sets `why` if the machine is waiting after a failed start.
  /// `failover` is supervise::StandAside::demotion().
  void amend(names::Report& report, Instant now, const supervise::RecentFailure& failover);

 private:
  /// What the service has done in the current or last turn.
  struct Outcome {
    bool has_run = false;
    bool was_stable = false;
    bool has_failed = false;
  };

  Outcome turn_;
  names::ServiceState state_ = names::ServiceState::waiting;  ///< The state in the last report.
  Instant state_since_;
  Instant failover_until_;  ///< The end of the last known demotion, which identifies its failure.
  std::string failure_;     ///< When and why the start failed. Empty: there is nothing to remember.
};

}  // namespace duckduckgoose::runner
