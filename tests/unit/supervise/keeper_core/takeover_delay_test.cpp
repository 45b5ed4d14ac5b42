#include <gtest/gtest.h>

#include "scene.hpp"

namespace duckduckgoose::keeper {
namespace {

/// Returns the keeper of a runner whose lease expires at 1,000 ms. The takeover delay is 20 s, of
/// which 5 s are reserved for the on-duck hook. The runner is always waiting for a CPU, so the
/// keeper does not consider it hung.
Scene with_takeover_delay() {
  Scene keeper;
  keeper.sees([](Instant) { return ProcessSample{ProcessSample::State::ready, 1h}; });
  keeper.give(0ms, VoterCount{1});
  keeper.give(10ms, as_goose(1000ms));
  keeper.give(
      20ms,
      WorkBegan{.grace = 250ms, .hook_timeout = 8s, .takeover_delay = 20s, .hook_reserve = 5s});
  return keeper;
}

TEST(TakeoverDelay, delays_neither_sigterm_nor_the_removal_of_the_addresses) {
  Scene keeper = with_takeover_delay();
  EXPECT_EQ(keeper.run(854ms), "[730] end work");
  EXPECT_EQ(keeper.run(855ms), "[855] drop addresses");
}

TEST(TakeoverDelay, delays_sigkill_and_leaves_time_for_the_hook) {
  Scene keeper = with_takeover_delay();
  EXPECT_FALSE(keeper.run(15854ms).contains("kill"));
  EXPECT_EQ(keeper.run(15855ms), "[15855] drop addresses, kill work");
}

TEST(TakeoverDelay, keeps_the_addresses_during_a_planned_stop_while_the_lease_is_renewed) {
  Scene keeper = with_takeover_delay();
  EXPECT_EQ(keeper.give(100ms, EndWork{at(30s)}), "end work");
  for (Duration now = 200ms; now < 5s; now += 200ms) {
    EXPECT_EQ(keeper.give(now, as_goose(now + 950ms)), "");
  }
}

TEST(TakeoverDelay, release_is_sent_only_if_the_hook_succeeded) {
  for (const bool ok : {true, false}) {
    Scene keeper = with_takeover_delay();
    EXPECT_EQ(keeper.give(100ms, NodeEnded{}), "end work, kill work");
    EXPECT_EQ(keeper.give(101ms, WorkEnded{}), "last hook");
    EXPECT_EQ(keeper.give(102ms, WorkEnded{ok}), ok ? "over, release" : "over badly, end");
  }
}

Beat with_delay_end(Duration lease_end, Duration delay_end) {
  Beat beat = as_goose(lease_end);
  beat.delay_end = at(delay_end);
  return beat;
}

/// Like with_takeover_delay(), but with a default delay of 10 s.
Scene with_default_delay(const Beat& beat) {
  Scene keeper;
  keeper.sees([](Instant) { return ProcessSample{ProcessSample::State::ready, 1h}; });
  keeper.give(0ms, VoterCount{1});
  keeper.give(5ms, with_delay_end(500ms, 10500ms));  // an earlier turn
  keeper.give(10ms, beat);
  keeper.give(20ms, WorkBegan{.grace = 250ms,
                              .hook_timeout = 8s,
                              .takeover_delay = 10s,
                              .hook_reserve = 2500ms,
                              .is_delay_default = true});
  return keeper;
}

TEST(DefaultDelay, gives_no_extra_time_unless_a_grant_of_this_turn_allows_it) {
  Scene keeper = with_default_delay(as_goose(1000ms));
  EXPECT_EQ(keeper.run(854ms), "[730] end work");
  EXPECT_EQ(keeper.run(855ms), "[855] drop addresses, kill work");
}

TEST(DefaultDelay, counts_from_the_last_lease_that_allows_it) {
  Scene keeper = with_default_delay(with_delay_end(1000ms, 11s));
  keeper.give(100ms, as_goose(3s));
  EXPECT_FALSE(keeper.run(8854ms).contains("kill"));
  EXPECT_EQ(keeper.run(8855ms), "[8855] drop addresses, kill work");
}

TEST(DefaultDelay, does_not_withhold_the_release_after_a_failed_hook) {
  Scene keeper = with_default_delay(with_delay_end(1000ms, 11s));
  EXPECT_EQ(keeper.give(100ms, NodeEnded{}), "end work, kill work");
  EXPECT_EQ(keeper.give(101ms, WorkEnded{}), "last hook");
  EXPECT_EQ(keeper.give(102ms, WorkEnded{false}), "over badly");
  EXPECT_EQ(keeper.run(1102ms), "[1102] release");
}

}  // namespace
}  // namespace duckduckgoose::keeper
