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

// A new goose can renew grants only once it has stamped the configuration with its term. It does
// that in its second round, which would otherwise wait for a tenth of the election timeout.
TEST(Name, brings_the_second_round_forward_every_time_a_node_becomes_the_goose) {
  ThreeNodeCluster cluster;
  const NameRunner runner{cluster, "c", "mail"};
  ASSERT_TRUE(cluster.until([&] { return runner.has_name(); }));
  for (const std::string goose : {"b", "a", "b"}) {
    const std::string body = R"({"to":")" + cluster.id(goose) + R"("})";
    ASSERT_EQ(cluster.ask("c", "POST", "/handover", body).status, 200U);
    cluster.run_for(50ms);
    const wire::Status status = cluster.status(goose);
    EXPECT_EQ(status.config.value().term, status.term)
        << "expected " << goose << " to have stamped the configuration within 50 ms";
    cluster.run_for(10s);
  }
}

}  // namespace
}  // namespace duckduckgoose::node::testing
