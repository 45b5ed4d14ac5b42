#include <gtest/gtest.h>

#include "name_runner.hpp"

/// An operator changes the promise of a cluster that may have names.
namespace duckduckgoose::node::testing {
namespace {

class PromiseOfNames : public ::testing::Test {
 protected:
  void SetUp() override { cluster.found({"a", "b", "c"}, 3); }

  void hand_over(const std::string& to) {
    const std::string body = R"({"to":")" + cluster.id(to) + R"("})";
    ASSERT_TRUE(cluster.until([&] {
      return cluster.goose() == to || cluster.ask(to, "POST", "/handover", body).status == 200;
    }));
    ASSERT_TRUE(cluster.until([&] { return cluster.goose() == to; }));
  }

  TestCluster cluster;
};

// The node of c is dead, and its command goes on. So no later goose has heard of the name, and none
// may give it away before the command has ended.
TEST_F(PromiseOfNames, gets_shorter_only_when_no_command_can_outlive_it) {
  NameRunner first{cluster, "c", "mail"};
  ASSERT_TRUE(cluster.until([&] { return first.has_name(); }));
  cluster.run_for(100ms);
  cluster.kill("c");
  hand_over("b");
  EXPECT_TRUE(first.has_name());
  EXPECT_EQ(cluster.ask("b", "POST", "/settings", R"({"promise_ms":100})").status, 200U);
  hand_over("a");
  NameRunner second{cluster, "a", "mail"};
  ASSERT_TRUE(cluster.until([&] { return first.has_name() || second.has_name(); }));
  while (!second.has_name()) cluster.run_for(1ms);
  EXPECT_FALSE(first.has_name());
}

TEST_F(PromiseOfNames, is_set_in_steps_that_leave_the_limits_alone) {
  NameRunner runner{cluster, "c", "mail"};
  ASSERT_TRUE(cluster.until([&] { return runner.has_name(); }));
  ASSERT_EQ(cluster.ask("a", "POST", "/settings", R"({"promise_ms":5000})").status, 200U);
  cluster.run_for(1s);  // there are longer grants now
  const auto slow = cluster.ask("a", "POST", "/settings", R"({"promise_ms":50,"voters":5})");
  EXPECT_EQ(slow.status, 202U) << slow.body;
  EXPECT_EQ(cluster.ask("a", "POST", "/settings", R"({"voters":3})").status, 200U);
  ASSERT_TRUE(cluster.until([&] { return cluster.status("a").promise_ms == 50U; }));
  const auto now = cluster.ask("a", "POST", "/settings", R"({"promise_ms":50})");
  EXPECT_NE(now.body.find("at most 3 nodes vote"), std::string::npos) << now.body;
  EXPECT_TRUE(runner.has_name());
}

// The first one is refused then, so it may not change anything any more. It does that in steps.
TEST_F(PromiseOfNames, stays_as_the_second_of_two_operators_has_set_it) {
  NameRunner runner{cluster, "c", "mail"};
  ASSERT_TRUE(cluster.until([&] { return runner.has_name(); }));
  const auto first_begins = [&] {
    ASSERT_EQ(cluster.ask("a", "POST", "/settings", R"({"promise_ms":800})").status, 200U);
    cluster.run_for(1s);  // there are grants for that time now
    cluster.send("a", "POST", "/settings", R"({"promise_ms":100})", [](const auto& /*answer*/) {});
  };
  first_begins();
  const Instant began = cluster.world().now();
  ASSERT_TRUE(cluster.until([&] { return cluster.status("a").promise_ms == 400U; }));
  const Duration step = cluster.world().now() - began;
  for (Duration before = 2ms; before < 60ms; before += 2ms) {
    first_begins();
    cluster.run_for(step - before);
    ASSERT_EQ(cluster.ask("a", "POST", "/settings", R"({"promise_ms":800})").status, 200U);
    cluster.run_for(1s);
    ASSERT_EQ(cluster.status("a").promise_ms, 800U) << before.count();
  }
}

}  // namespace
}  // namespace duckduckgoose::node::testing
