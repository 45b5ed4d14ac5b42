#include "runner/failed_start.hpp"

#include <utility>

#include "net/wall_clock.hpp"
#include "supervise/supervisor/restart_policy.hpp"

namespace duckduckgoose::runner {
namespace {

/// "2026-12-22 03:12:44 UTC". The reader might be in another time zone than this machine.
std::string utc_text(wire::WallTime time) {
  const std::string iso = wire::to_text(time);
  return iso.substr(0, 10) + " " + iso.substr(11, 8) + " UTC";
}

bool is_moved_by_operator(const supervise::LeaseSource::WorkLease& lease) {
  return lease.revocation && lease.revocation->why == ReleaseReason::handover &&
         !lease.revocation->is_for_failure;
}

}  // namespace

void FailedStart::amend(names::Report& report, Instant now,
                        const supervise::RecentFailure& failover, const RunnerLeaseSource& source) {
  using enum names::ServiceState;
  const bool has_turn = is_active(report.state);
  if (has_turn && !is_active(state_)) previous_turn_ = std::exchange(turn_, {});
  if (const auto lease = source.lease(); lease && has_turn) {
    turn_.token = lease->token;
    if (state_ == running && is_moved_by_operator(*lease) && report.vip_unusable.empty())
      turn_.was_moved = true;
  }
  if (source.standing().is_disabled) turn_.was_moved = false;
  if (state_ == running && now - state_since_ >= supervise::RestartPolicy::stable_uptime)
    turn_.was_stable = true;
  if (std::exchange(state_, report.state) != report.state) state_since_ = now;
  if (state_ == running) turn_.has_run = true;
  if (state_ == failing) turn_.has_failed = true;

  const bool is_news = std::exchange(failover_until_, failover.until) != failover.until;
  if (is_news && failover.until != Instant{}) {
    turn_.has_failed = true;
    failed_token_ = turn_.token;
    failure_ =
        "the service could not start at " + utc_text(wall_now()) + " because " + failover.why();
  } else if (is_news && !has_turn) {
    failure_.clear();  // A spare drops its demotion only if it sees that the cause has gone away.
  }
  // An operator who tests a repair might move the service back within seconds.
  if (turn_.was_stable || (!has_turn && turn_.has_run && !turn_.has_failed)) failure_.clear();

  note_return(report);
  if (failure_.empty() || state_ != waiting || !report.trouble.empty()) return;
  report.failed_token = failed_token_;
  report.why =
      failure_ +
      "; this is reported until the service has run on that machine or its runner is restarted";
}

/// The tokens outlast later turns, such as the one after a lapse, which prove nothing about a
/// spare.
void FailedStart::note_return(names::Report& report) {
  if (state_ == names::ServiceState::running && previous_turn_.was_moved && !turn_.has_failed) {
    left_token_ = previous_turn_.token;
    returned_token_ = turn_.token;
  }
  if (turn_.has_failed && !turn_.was_stable && returned_token_ == turn_.token)
    left_token_ = returned_token_ = std::nullopt;
  if (state_ != names::ServiceState::running) return;
  report.left_token = left_token_;
  report.returned_token = returned_token_;
}

}  // namespace duckduckgoose::runner
