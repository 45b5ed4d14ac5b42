#include <gtest/gtest.h>

#include "name_runner.hpp"

namespace duckduckgoose::node::testing {
namespace {

// Each configuration version provides 999 tokens, so 2100 turns need two renewals. The second one
// can start only if the first has completed.
TEST(Name, is_still_granted_after_thousands_of_turns) {
  TestCluster cluster;
  cluster.found({"a"}, 1);
  for (int turn = 0; turn < 2100; ++turn) {
    NameRunner runner{cluster, "a", "mail"};
    for (int i = 0; i < 10'000 && !runner.has_name(); ++i) cluster.run_for(1ms);
    ASSERT_TRUE(runner.has_name()) << turn;
    runner.end();
    cluster.run_for(1ms);
  }
}

}  // namespace
}  // namespace duckduckgoose::node::testing
