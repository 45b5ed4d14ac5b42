#include "core/clock.hpp"

#include <gtest/gtest.h>

namespace duckduckgoose::sim {
namespace {

using std::chrono::microseconds;
using std::chrono::seconds;

TrueTime true_time(Duration since_begin) { return TrueTime{since_begin}; }

TEST(NodeClock, drifts_by_exactly_one_percent_at_the_slowest_and_fastest_rate) {
  const NodeClock slow{NodeClock::slowest, Instant{seconds{5}}};
  const NodeClock fast{NodeClock::fastest, Instant{}};
  EXPECT_EQ(slow.at(true_time(seconds{100})), Instant{seconds{5 + 99}});
  EXPECT_EQ(fast.at(true_time(seconds{100})), Instant{seconds{101}});
}

TEST(NodeClock, converts_a_reading_to_the_earliest_matching_true_time) {
  for (const std::int64_t rate : {NodeClock::slowest, NodeClock::right, NodeClock::fastest}) {
    const NodeClock clock{rate, Instant{seconds{3}}};
    for (Duration::rep shown = 3'000'001; shown < 3'000'400; ++shown) {
      const Instant wanted{Duration{shown}};
      const TrueTime when = clock.when(wanted);
      EXPECT_GE(clock.at(when), wanted);
      EXPECT_LT(clock.at(when - microseconds{1}), wanted);
    }
  }
}

TEST(NodeClock, maps_instants_before_its_initial_reading_to_time_zero) {
  const NodeClock clock{NodeClock::right, Instant{seconds{3}}};
  EXPECT_EQ(clock.when(Instant{seconds{2}}), TrueTime{});
}

// A leader must stop relying on a promise before that promise expires, regardless of how the two
// clocks drift (docs/protocol.md, rule 5).
TEST(NodeClock, worst_case_drift_uses_up_exactly_the_lease_margin) {
  const NodeClock leader{NodeClock::slowest, Instant{}};
  const NodeClock voter{NodeClock::fastest, Instant{}};
  const Duration promise = seconds{60};
  const TrueTime promise_ends = voter.when(Instant{} + promise);
  const TrueTime lease_ends = leader.when(Instant{} + promise * 99 / 101);
  EXPECT_LE(lease_ends - promise_ends, microseconds{1});
  EXPECT_GE(lease_ends - promise_ends, microseconds{-2});
}

}  // namespace
}  // namespace duckduckgoose::sim
