#include "explore/holder_search.hpp"

#include <gtest/gtest.h>

#include <algorithm>

namespace duckduckgoose::sim {
namespace {

TEST(HolderSearch, terminates_after_exploring_all_states_within_the_limits) {
  const auto& worlds = holder_worlds();
  const auto small = std::ranges::find(worlds, "names_old_questions", &HolderWorld::name);
  HolderSearch search{*small};
  constexpr std::size_t more_than_enough = 100'000;
  search.run(more_than_enough);
  EXPECT_TRUE(search.has_seen_all());
  EXPECT_FALSE(search.violation()) << search.violation()->what << "\n" << search.story();
  EXPECT_GT(search.states(), 1000U);
}

TEST(HolderSearch, finds_no_violation_in_a_short_search_of_each_world) {
  for (const HolderWorld& world : holder_worlds()) {
    HolderSearch search{world};
    search.run(100);
    EXPECT_FALSE(search.violation()) << world.name;
  }
}

}  // namespace
}  // namespace duckduckgoose::sim
