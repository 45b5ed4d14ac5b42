#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "name_runner.hpp"
#include "node/names/unknown_holds.hpp"
#include "test_cluster.hpp"
#include "wire/names_status.hpp"

/// Tests what the cluster reports once no program is left that should be working.
namespace duckduckgoose::node::testing {
namespace {

class VanishedService : public ::testing::Test {
 protected:
  /// Lets a program run on b, and exit cleanly.
  void run_briefly(const std::string& name = "mail", bool stays = true) {
    NameRunner program{cluster, "b", name, {.version = "library", .stays = stays}};
    ASSERT_TRUE(cluster.until([&] { return program.has_name(); }));
    cluster.run_for(300ms);
    program.end();
    cluster.run_for(10ms);
  }
  bool is_reported() {
    EXPECT_TRUE(cluster.until([this] { return cluster.agree(); }));
    return cluster.ask(cluster.goose(), "GET", "/names").body.contains("no program has asked");
  }
  void retire() {
    for (const std::string it : {"disable", "enable"})
      ASSERT_LE(cluster.ask("a", "POST", "/names/mail/" + it, "{}").status, 202U) << it;
  }
  void restart(const std::string& node) {
    cluster.stop(node);
    cluster.restart(node);
    cluster.run_for(5s);
  }

  ThreeNodeCluster cluster;
};

TEST_F(VanishedService, is_reported_after_a_minute_until_a_program_is_back) {
  run_briefly();
  cluster.run_for(55s);
  EXPECT_FALSE(is_reported());
  EXPECT_THAT(cluster.ask("a", "GET", "/metrics").body,
              ::testing::HasSubstr("\nduckduckgoose_name_running{name=\"mail\"} 0\n"));
  cluster.run_for(10s);
  ASSERT_TRUE(is_reported());
  EXPECT_TRUE(wire::parse_names(cluster.ask("c", "GET", "/names").body)->names[0].machines.empty());
  run_briefly();
  cluster.run_for(10s);
  EXPECT_FALSE(is_reported());
}

TEST_F(VanishedService, is_not_reported_for_a_script_that_takes_a_lock) {
  run_briefly("mail", false);
  cluster.run_for(2min);
  EXPECT_FALSE(is_reported());
}

TEST_F(VanishedService, is_still_reported_after_each_node_has_restarted) {
  run_briefly();
  cluster.run_for(70s);
  for (const std::string it : {"a", "b", "c"}) {
    restart(it);
    EXPECT_TRUE(is_reported()) << it;
  }
  for (const std::string it : {"a", "b", "c"}) cluster.stop(it);
  for (const std::string it : {"a", "b", "c"}) cluster.restart(it);
  cluster.run_for(10s);
  EXPECT_TRUE(is_reported());
}

TEST_F(VanishedService, stays_retired_if_a_node_that_was_down_becomes_the_goose) {
  run_briefly();
  cluster.run_for(70s);
  cluster.stop("c");
  retire();
  cluster.run_for(1s);
  cluster.restart("c");
  cluster.run_for(5s);
  cluster.ask("a", "POST", "/handover", R"({"to":")" + cluster.id("c") + R"("})");
  cluster.run_for(2min);
  ASSERT_EQ(cluster.goose(), "c");
  EXPECT_FALSE(is_reported());
  run_briefly();
  cluster.run_for(70s);
  EXPECT_TRUE(is_reported()) << "expected a new program to end the retirement";
}

TEST_F(VanishedService, makes_room_for_a_new_one) {
  {
    std::vector<std::unique_ptr<NameRunner>> programs;
    for (std::size_t i = 0; i < names::names_max; ++i) {
      programs.push_back(
          std::make_unique<NameRunner>(cluster, "b", "old" + std::to_string(i),
                                       names::RunnerHello{.version = "library", .stays = true}));
      cluster.run_for(1ms);
    }
    cluster.run_for(5s);
  }
  cluster.run_for(70s);
  run_briefly();
  cluster.run_for(70s);
  EXPECT_THAT(cluster.ask("a", "GET", "/names?only=mail").body,
              ::testing::HasSubstr("no program has asked"));
}

TEST(UnknownHolds, lists_a_name_only_while_it_has_been_asked_for_during_30_s) {
  UnknownHolds holds;
  Instant now{1h};
  for (int i = 0; i < 3; ++i, now += 20s) holds.record(now, "rare");
  for (int i = 0; i < 3; ++i, now += 10s) holds.record(now, "mail");
  EXPECT_THAT(holds.persistent(now), ::testing::IsEmpty());
  holds.record(now, "mail");
  EXPECT_THAT(holds.persistent(now + 14s), ::testing::ElementsAre("mail"));
  EXPECT_THAT(holds.persistent(now + 15s), ::testing::IsEmpty());
}

TEST(UnknownHolds, appear_in_the_diagnostics_unless_the_name_has_a_runner) {
  SingleNodeCluster cluster;
  const NameRunner runner{cluster, "a", "mailer"};
  for (int i = 0; i < 4; ++i) {
    cluster.run_for(11s);
    for (const std::string it : {"mail", "mailer"})
      cluster.ask("a", "GET", "/names/" + it + "/status?hold=100");
  }
  EXPECT_THAT(cluster.ask("a", "GET", "/status?figures").body,
              ::testing::HasSubstr(R"("unknown_holds":["mail"])"));
}

// A program that has vanished might only be partitioned, and `disable` must wait out its delay.
TEST_F(VanishedService, keeps_its_takeover_delay_when_it_is_disabled) {
  {
    NameRunner program{cluster, "b", "mail", {.version = "library", .delay = 20s, .stays = true}};
    ASSERT_TRUE(cluster.until([&] { return program.has_name(); }));
    cluster.run_for(300ms);
    program.end();
    cluster.run_for(10ms);
  }
  cluster.run_for(70s);
  ASSERT_TRUE(is_reported());
  ASSERT_LE(cluster.ask("a", "POST", "/names/mail/disable", "{}").status, 202U);
  EXPECT_EQ(wire::parse_names(cluster.ask("c", "GET", "/names").body)->names.at(0).delay_ms,
            20'000U);
}

}  // namespace
}  // namespace duckduckgoose::node::testing
