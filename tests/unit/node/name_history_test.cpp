#include <gtest/gtest.h>

#include "name_runner.hpp"

namespace duckduckgoose::node::testing {
namespace {

// Each configuration version provides 999 tokens, so 2100 grants need two new versions. The second
// configuration change can start only if the first has completed.
TEST(Name, can_be_granted_and_released_thousands_of_times) {
  SingleNodeCluster cluster;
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
