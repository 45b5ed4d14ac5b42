#include <gtest/gtest.h>

#include "name_runner.hpp"

/// Tests changing the promise (the election timeout) of a cluster that might have services.
namespace duckduckgoose::node::testing {
namespace {

class PromiseOfNames : public ::testing::Test {
 protected:
  void hand_over(const std::string& to) {
    const std::string body = R"({"to":")" + cluster.id(to) + R"("})";
    ASSERT_TRUE(cluster.until([&] {
      return cluster.goose() == to || cluster.ask(to, "POST", "/handover", body).status == 200;
    }));
    ASSERT_TRUE(cluster.until([&] { return cluster.goose() == to; }));
  }

  ThreeNodeCluster cluster;
};

// Node "c" is dead but its command is still running. Later geese have never heard of the service,
// yet they must not grant the service until that command has stopped.
TEST_F(PromiseOfNames, is_shortened_only_after_earlier_grants_have_expired) {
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

TEST_F(PromiseOfNames, stepwise_shortening_does_not_overwrite_a_voter_limit_set_meanwhile) {
  NameRunner runner{cluster, "c", "mail"};
  ASSERT_TRUE(cluster.until([&] { return runner.has_name(); }));
  ASSERT_EQ(cluster.ask("a", "POST", "/settings", R"({"promise_ms":5000})").status, 200U);
  cluster.run_for(1s);  // lets the goose issue longer grants
  const auto slow = cluster.ask("a", "POST", "/settings", R"({"promise_ms":50,"voters":5})");
  EXPECT_EQ(slow.status, 202U) << slow.body;
  EXPECT_EQ(cluster.ask("a", "POST", "/settings", R"({"voters":3})").status, 200U);
  ASSERT_TRUE(cluster.until([&] { return cluster.status("a").promise_ms == 50U; }));
  const auto now = cluster.ask("a", "POST", "/settings", R"({"promise_ms":50})");
  EXPECT_NE(now.body.find("at most 3 nodes vote"), std::string::npos) << now.body;
  EXPECT_TRUE(runner.has_name());
}

// The second request supersedes the first, which must not apply any of its remaining steps.
TEST_F(PromiseOfNames, later_request_cancels_the_remaining_steps_of_shortening_the_promise) {
  NameRunner runner{cluster, "c", "mail"};
  ASSERT_TRUE(cluster.until([&] { return runner.has_name(); }));
  const auto first_begins = [&] {
    ASSERT_EQ(cluster.ask("a", "POST", "/settings", R"({"promise_ms":800})").status, 200U);
    cluster.run_for(1s);  // lets the goose issue grants for this promise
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
