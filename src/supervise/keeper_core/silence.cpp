#include "supervise/keeper_core/silence.hpp"

#include <algorithm>

namespace duckduckgoose::keeper {

void Silence::advance(Instant now, const std::optional<ProcessSample>& sample) {
  const Duration passed = now - seen_at_;
  seen_at_ = now;
  const bool nothing_held_it_up = !sample || sample->state == ProcessSample::State::asleep ||
                                  sample->state == ProcessSample::State::stopped;
  if (nothing_held_it_up) {
    counted_ += passed;
  } else if (cpu_time_) {
    counted_ += std::min(passed, cpu_time_factor * (sample->cpu_time - *cpu_time_));
  }
  if (sample) cpu_time_ = sample->cpu_time;
}

Instant Silence::reaches_at(Duration timeout) const {
  const Duration missing = timeout - counted_;
  const Instant at = missing > Duration{0} ? seen_at_ + std::max(missing, delay_min) : seen_at_;
  return std::min(at, began_ + longest);
}

}  // namespace duckduckgoose::keeper
