#include "supervise/supervisor/stand_aside.hpp"

#include <array>
#include <utility>

namespace duckduckgoose::supervise {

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
                             "its command failed repeatedly"};
  return texts.at(std::size_t(cause));
}

void StandAside::on_moved(Step& step, GiveUpCause cause) {
  stayed_ = {};
  if (cause == GiveUpCause::command_ended) return;
  moved_ = {step.in.now + aside_time, cause};
  step.warn("aside", step.phrases.stands_aside + " for 1 min, because " + moved_.why());
  step.out.status_changed = true;
}

void StandAside::on_stayed(Step& step, GiveUpCause cause) {
  const RecentFailure failure{step.in.now + stayed_time, cause};
  if (cause != GiveUpCause::command_ended) stayed_ = failure;
  step.out.status_changed = true;
  step.warn("aside",
            step.phrases.no_successor + ", so " + step.phrases.self + " is retrying even though " +
                failure.why(),
            "nobody else");
}

void StandAside::forget(GiveUpCause cause) {
  if (stayed_.cause == cause) stayed_ = {};
  if (moved_.cause == cause) moved_ = {};
}

void StandAside::update(Step& step, bool is_blocked) {
  const Instant until = is_blocked ? Instant::max() : moved_.until;
  if (std::exchange(announced_, until) != until) step.out.aside_until = until;
}

}  // namespace duckduckgoose::supervise
