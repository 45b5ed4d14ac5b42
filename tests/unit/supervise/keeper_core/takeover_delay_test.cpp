#include <gtest/gtest.h>

#include "scene.hpp"

namespace duckduckgoose::keeper {
namespace {

/// A runner whose lease ends at 1,000 ms has 20 s more to stop, and 5 s of them are for its hook.
/// It waits for a core all the time, so its keeper does not take it for hung.
Scene with_takeover_delay() {
  Scene keeper;
  keeper.sees([](Instant) { return ProcessSample{ProcessSample::State::ready, 1h}; });
  keeper.give(0ms, Voters{1});
  keeper.give(10ms, as_goose(1000ms));
  keeper.give(
      20ms, WorkBegan{.grace = 250ms, .last_hook = 8s, .takeover_delay = 20s, .hook_reserve = 5s});
  return keeper;
}

TEST(TakeoverDelay, delays_neither_sigterm_nor_the_end_of_the_addresses) {
  Scene keeper = with_takeover_delay();
  EXPECT_EQ(keeper.run(854ms), "[730] end work");
  EXPECT_EQ(keeper.run(855ms), "[855] drop addresses");
}

TEST(TakeoverDelay, delays_sigkill_and_leaves_time_for_the_hook) {
  Scene keeper = with_takeover_delay();
  EXPECT_FALSE(keeper.run(15854ms).contains("kill"));
  EXPECT_EQ(keeper.run(15855ms), "[15855] drop addresses, kill work");
}

TEST(TakeoverDelay, leaves_the_addresses_to_a_planned_stop_while_the_lease_is_renewed) {
  Scene keeper = with_takeover_delay();
  EXPECT_EQ(keeper.give(100ms, EndWork{at(30s)}), "end work");
  for (Duration now = 200ms; now < 5s; now += 200ms) {
    EXPECT_EQ(keeper.give(now, as_goose(now + 950ms)), "");
  }
}

TEST(TakeoverDelay, ends_with_a_release_only_if_the_hook_has_succeeded) {
  for (const bool ok : {true, false}) {
    Scene keeper = with_takeover_delay();
    EXPECT_EQ(keeper.give(100ms, NodeEnded{}), "end work, kill work");
    EXPECT_EQ(keeper.give(101ms, WorkEnded{}), "last hook");
    EXPECT_EQ(keeper.give(102ms, WorkEnded{ok}), ok ? "over, release" : "over badly, end");
  }
}

}  // namespace
}  // namespace duckduckgoose::keeper
