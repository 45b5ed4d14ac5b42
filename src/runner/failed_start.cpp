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

}  // namespace

void FailedStart::amend(names::Report& report, Instant now,
                        const supervise::RecentFailure& failover) {
  using enum names::ServiceState;
  const bool has_turn = is_active(report.state);
  if (has_turn && !is_active(state_)) turn_ = {};
  if (state_ == running && now - state_since_ >= supervise::RestartPolicy::stable_uptime)
    turn_.was_stable = true;
  if (std::exchange(state_, report.state) != report.state) state_since_ = now;
  if (state_ == running) turn_.has_run = true;
  if (state_ == failing) turn_.has_failed = true;

  const bool is_news = std::exchange(failover_until_, failover.until) != failover.until;
  if (is_news && failover.until != Instant{}) {
    turn_.has_failed = true;
    failure_ =
        "the service could not start at " + utc_text(wall_now()) + " because " + failover.why();
  } else if (is_news && !has_turn) {
    failure_.clear();  // A spare drops its demotion only if it sees that the cause has gone away.
  }
  // An operator who tests a repair might move the service back within seconds.
  if (turn_.was_stable || (!has_turn && turn_.has_run && !turn_.has_failed)) failure_.clear();

  if (failure_.empty() || state_ != waiting || !report.trouble.empty()) return;
  report.why =
      failure_ +
      "; this note stays until the service has run on that machine or its runner is restarted";
}

}  // namespace duckduckgoose::runner
