#pragma once

#include <optional>
#include <string>

#include "names/runner_protocol.hpp"
#include "runner/runner_lease_source.hpp"
#include "supervise/supervisor/stand_aside.hpp"

namespace duckduckgoose::runner {

/// Remembers that the service failed on this machine before it had run stably. Time does not repair
/// such a spare, so the memory does not expire. It also remembers when the service has returned
/// from a planned move, which shows that a spare's failure was its own. Neither has any effect on
/// where the service runs.
class FailedStart {
 public:
  /// Call this with every report. It sets `why` if the machine is waiting after a failed start.
  /// `failover` is supervise::StandAside::demotion().
  void amend(names::Report& report, Instant now, const supervise::RecentFailure& failover,
             const RunnerLeaseSource& source);

 private:
  /// What the service has done in the current or last turn.
  struct Outcome {
    bool has_run = false;
    bool was_stable = false;
    bool has_failed = false;
    std::optional<Token> token{};
    bool was_moved = false;  ///< An operator has asked for a move while the service was healthy.
  };

  void note_return(names::Report& report);

  Outcome turn_;
  Outcome previous_turn_;
  std::optional<Token> failed_token_;  ///< These three are as in names::Report.
  std::optional<Token> left_token_;
  std::optional<Token> returned_token_;
  names::ServiceState state_ = names::ServiceState::waiting;  ///< The state in the last report.
  Instant state_since_;
  Instant failover_until_;  ///< The end of the last known demotion, which identifies its failure.
  std::string failure_;     ///< When and why the start failed. Empty: there is nothing to remember.
};

}  // namespace duckduckgoose::runner
