#include <gtest/gtest.h>

#include "name_runner.hpp"

namespace duckduckgoose::node::testing {
namespace {

// One version of the configuration has 999 tokens. The second renewal needs the end of the first.
TEST(Name, gets_a_machine_however_often_it_has_moved) {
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
