#include "explore/record_search.hpp"

#include <gtest/gtest.h>

namespace duckduckgoose::sim {
namespace {

TEST(RecordSearch, finds_no_two_commands_and_no_end_of_all_commands) {
  for (const RecordWorld& world : record_worlds()) {
    RecordSearch search{world};
    constexpr std::size_t few = 2000;  // with sanitizers it is slow
    search.run(few);
    EXPECT_FALSE(search.violation()) << world.name << ": " << search.violation()->what << "\n"
                                     << search.story();
    EXPECT_GE(search.states(), few);
  }
}

}  // namespace
}  // namespace duckduckgoose::sim
