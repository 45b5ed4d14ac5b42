#include "supervise/supervisor/stand_aside.hpp"

#include <array>
#include <utility>

namespace duckduckgoose::supervise {

namespace {

/// After late crashes, the machine can still run the work for a while, so it remains a spare. With
/// a store, standing aside would also fail /healthz, and Kubernetes would restart the runner.
Duration time_aside_after(GiveUpCause cause) {
  const bool can_run = cause == GiveUpCause::late_crashes || cause == GiveUpCause::warm_crash;
  return can_run ? Duration{0} : StandAside::stand_aside_time;
}

}  // namespace

ReleaseReason release_reason_of(GiveUpCause cause) {
  if (cause == GiveUpCause::command_ended) return ReleaseReason::handover;
  return cause == GiveUpCause::unhealthy ? ReleaseReason::unhealthy : ReleaseReason::command_failed;
}

std::string RecentFailure::why() const {
  constexpr std::array texts{"its on-goose hook failed",
                             "its health check failed",
                             "its virtual IP could not be added",
                             "its virtual IP was added to this machine by another program",
                             "its command exited",
                             "its command failed",
                             "its command failed repeatedly",
                             "the program kept crashing",
                             "the program crashed while it was active"};
  const std::string text = texts.at(std::size_t(cause));
  return last_crash.empty() ? text : text + " (" + last_crash + ")";
}

void StandAside::on_moved(Step& step, GiveUpCause cause, std::string last_crash) {
  last_retry_ = {};
  if (cause == GiveUpCause::command_ended) return;
  last_failover_ = {step.in.now + time_aside_after(cause), cause};
  std::string outcome = step.phrases.stand_aside_phrase + " for 1 min";
  if (cause == GiveUpCause::late_crashes) {
    last_failover_.last_crash = std::move(last_crash);
    outcome = "handing over to another machine";
  }
  step.warn("aside", outcome + ", because " + last_failover_.why());
  step.out.status_changed = true;
}

/// A failure that has already moved the work away can be keeping this machine aside.
void StandAside::on_warm_crash(const Step& step, std::string last_crash) {
  if (recent_failover(step.in.now) == nullptr)
    last_failover_ = {step.in.now, GiveUpCause::warm_crash, std::move(last_crash)};
}

void StandAside::on_stayed(Step& step, GiveUpCause cause, bool is_restarting) {
  const RecentFailure failure{step.in.now + failure_memory_time, cause};
  // A remembered failure moves the work as soon as there is a spare, even if the command is
  // running.
  if (cause != GiveUpCause::command_ended && cause != GiveUpCause::late_crashes)
    last_retry_ = failure;
  step.out.status_changed = true;
  std::string outcome = step.phrases.self + " is retrying even though " + failure.why();
  if (cause == GiveUpCause::unhealthy && !is_restarting) {
    outcome = "the service stays here even though its health check failed, and is not restarted";
    outcome += "; if it has hung, ";
    outcome += step.workload->has_command() ? step.phrases.restart_advice : "restart its program";
  }
  step.warn("aside", step.phrases.no_successor_phrase + ", so " + outcome, "nobody else");
}

void StandAside::forget(GiveUpCause cause) {
  if (last_retry_.cause == cause) last_retry_ = {};
  if (last_failover_.cause == cause) last_failover_ = {};
}

RecentFailure StandAside::demotion() const {
  RecentFailure failure = last_failover_;
  if (failure.until != Instant{}) failure.until += demotion_time - time_aside_after(failure.cause);
  return failure;
}

void StandAside::update(Step& step, bool is_blocked) {
  const Instant until = is_blocked ? Instant::max() : last_failover_.until;
  if (std::exchange(announced_until_, until) != until) step.out.aside_until = until;
}

}  // namespace duckduckgoose::supervise
