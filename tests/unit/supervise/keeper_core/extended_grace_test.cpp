#include <gtest/gtest.h>

#include "scene.hpp"

namespace duckduckgoose::keeper {
namespace {

/// A keeper that sent SIGTERM at 730 ms, because the lease was to expire at 1,000 ms.
Scene after_sigterm(Duration takeover_delay = 0s) {
  Scene keeper;
  keeper.give(10ms, as_goose(1000ms));
  keeper.give(20ms,
              WorkBegan{.grace = 250ms, .takeover_delay = takeover_delay, .extended_grace = 2s});
  EXPECT_EQ(keeper.run(800ms), "[730] end work");
  return keeper;
}

TEST(ExtendedGrace, ends_with_the_renewed_lease_or_at_its_limit) {
  for (const auto& [lease_end, expected] : {std::pair{1000ms, "[980] kill work"},
                                            {1800ms, "[1780] kill work"},
                                            {5000ms, "[2730] kill work"}}) {
    Scene keeper = after_sigterm();
    keeper.give(900ms, as_goose(lease_end));
    EXPECT_EQ(keeper.run(5s), expected);
  }
}

TEST(ExtendedGrace, is_cut_short_by_a_lost_lease_or_a_dead_node) {
  Scene keeper = after_sigterm();
  keeper.give(900ms, as_goose(5s));
  EXPECT_EQ(Scene{keeper}.give(1s, NodeEnded{}), "kill work");
  keeper.give(1s, as_duck());
  EXPECT_EQ(keeper.run(5s), "[1250] kill work");
}

TEST(ExtendedGrace, does_not_shorten_a_takeover_delay) {
  Scene keeper = after_sigterm(5s);
  EXPECT_FALSE(keeper.run(5979ms).contains("kill"));
  EXPECT_TRUE(keeper.run(5980ms).contains("kill work"));
}

}  // namespace
}  // namespace duckduckgoose::keeper
