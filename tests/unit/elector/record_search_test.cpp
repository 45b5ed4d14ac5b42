#include "explore/record_search.hpp"

#include <gtest/gtest.h>

namespace duckduckgoose::sim {
namespace {

TEST(RecordSearch, does_not_find_overlapping_commands_or_a_permanent_outage) {
  for (const RecordWorld& world : record_worlds()) {
    RecordSearch search{world};
    constexpr std::size_t few = 2000;  // more would be slow under sanitizers
    search.run(few);
    EXPECT_FALSE(search.violation()) << world.name << ": " << search.violation()->what << "\n"
                                     << search.story();
    EXPECT_GE(search.states(), few);
  }
}

}  // namespace
}  // namespace duckduckgoose::sim
