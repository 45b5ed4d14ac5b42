#include "os/clock.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <ctime>

namespace duckduckgoose::os {
namespace {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""us;

Instant time_of(clockid_t clock) {
  timespec time{};
  clock_gettime(clock, &time);
  return Instant{std::chrono::seconds{time.tv_sec} +
                 std::chrono::floor<Duration>(std::chrono::nanoseconds{time.tv_nsec})};
}

/// The total time spent suspended since boot, which is the only difference between CLOCK_BOOTTIME
/// and CLOCK_MONOTONIC. A stall between the two reads can only make the result too small, so the
/// largest value seen is the correct one.
Duration suspended() {
  static std::atomic<Duration> longest{Duration::min()};
  const Instant boot = time_of(CLOCK_BOOTTIME);
  const Duration seen = boot - time_of(CLOCK_MONOTONIC);
  Duration known = longest;
  while (known < seen && !longest.compare_exchange_weak(known, seen)) {
  }
  return std::max(known, seen);
}

/// The rate of CLOCK_BOOTTIME relative to now(), measured over the last 100 ms.
class Speed {
 public:
  /// `is_exact` is true if both clocks were read at the same moment.
  double at(Instant now, Instant boot, bool is_exact) {
    if (!is_exact || now - now_ < 100ms) return speed_;
    const auto ratio =
        static_cast<double>((boot - boot_).count()) / static_cast<double>((now - now_).count());
    if (ratio > 0.9 && ratio < 1.1) speed_ = ratio;
    now_ = now;
    boot_ = boot;
    return speed_;
  }

 private:
  Instant now_;
  Instant boot_;
  double speed_ = 1;
};

}  // namespace

Instant now() {
  const Duration asleep = suspended();
  return time_of(CLOCK_MONOTONIC_RAW) + asleep;
}

itimerspec to_itimerspec(Instant at) {
  thread_local Speed speed;
  // Read the clocks in this order, so that a stall between the two reads makes the alarm early
  // rather than late.
  const Instant boot = time_of(CLOCK_BOOTTIME);
  const Instant from = now();
  const bool is_exact = time_of(CLOCK_BOOTTIME) - boot < 50us;
  constexpr Duration longest = std::chrono::hours{24};
  const Duration left = std::clamp(at, from, from + longest) - from;
  const auto ticks = static_cast<double>(left.count()) * speed.at(from, boot, is_exact);
  const Duration since_boot =
      boot.time_since_epoch() + Duration{static_cast<Duration::rep>(ticks)} + 1us;  // rounded up
  const auto seconds = std::chrono::floor<std::chrono::seconds>(since_boot);
  itimerspec when{};
  when.it_value.tv_sec = seconds.count();
  when.it_value.tv_nsec = std::chrono::nanoseconds{since_boot - seconds}.count();
  return when;
}

}  // namespace duckduckgoose::os
