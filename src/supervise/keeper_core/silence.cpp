#include "supervise/keeper_core/silence.hpp"

#include <algorithm>

namespace duckduckgoose::keeper {

void Silence::advance(Instant now, const std::optional<ProcessSample>& sample) {
  const Duration passed = now - sampled_at_;
  sampled_at_ = now;
  const bool nothing_held_it_up = !sample || sample->state == ProcessSample::State::sleeping ||
                                  sample->state == ProcessSample::State::stopped;
  if (nothing_held_it_up) {
    counted_time_ += passed;
  } else if (cpu_time_) {
    counted_time_ += std::min(passed, cpu_time_factor * (sample->cpu_time - *cpu_time_));
  }
  if (sample) cpu_time_ = sample->cpu_time;
}

Instant Silence::timeout_at(Duration timeout) const {
  const Duration missing = timeout - counted_time_;
  const Instant at =
      missing > Duration{0} ? sampled_at_ + std::max(missing, delay_min) : sampled_at_;
  return std::min(at, started_at_ + silence_max);
}

}  // namespace duckduckgoose::keeper
