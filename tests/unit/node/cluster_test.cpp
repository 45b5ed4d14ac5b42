#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "test_cluster.hpp"

namespace duckduckgoose::node::testing {
namespace {

using ::testing::HasSubstr;
using wire::NodeRole;

TEST(Cluster, node_started_without_options_is_the_goose) {
  TestCluster cluster;
  cluster.start("a");
  ASSERT_TRUE(cluster.until([&] { return cluster.goose() == "a"; }));
  const wire::Status status = cluster.status("a");
  EXPECT_EQ(status.role, NodeRole::leader);
  EXPECT_EQ(status.cause_code, "founded");
  EXPECT_EQ(status.voters, 1U);
  EXPECT_TRUE(status.peers.empty());
}

// Two voters tolerate no failure, so a cluster never stays at two. The second node remains an
// observer until a third one joins.
TEST(Cluster, grows_from_one_voter_to_three_when_the_third_node_joins) {
  TestCluster cluster;
  cluster.start("a");
  cluster.start("b", {"a"});
  ASSERT_TRUE(
      cluster.until([&] { return cluster.agree() && cluster.status("a").observers == 1U; }));
  EXPECT_EQ(cluster.status("a").voters, 1U);
  EXPECT_EQ(cluster.status("b").role, NodeRole::observer);
  cluster.start("c", {"a"});
  ASSERT_TRUE(cluster.until([&] { return cluster.agree() && cluster.status("c").voters == 3U; }));
  EXPECT_EQ(cluster.goose(), "a");
  EXPECT_EQ(cluster.status("b").role, NodeRole::follower);
}

// A node can join through any member, and joining does not trigger an election.
TEST(Cluster, nodes_can_join_through_a_duck_without_triggering_an_election) {
  ThreeNodeCluster cluster;
  const auto term = cluster.status("a").term;
  cluster.start("d", {"b"});
  cluster.start("e", {"d"});
  ASSERT_TRUE(cluster.until([&] { return cluster.status("a").voters == 5U && cluster.agree(); }));
  cluster.start("f", {"e"});
  ASSERT_TRUE(
      cluster.until([&] { return cluster.status("a").observers == 1U && cluster.agree(); }));
  EXPECT_EQ(cluster.status("f").role, NodeRole::observer);
  EXPECT_EQ(cluster.goose(), "a");
  EXPECT_EQ(cluster.status("f").term, term);
}

TEST(Cluster, killed_goose_rejoins_as_a_duck_after_a_restart) {
  ThreeNodeCluster cluster;
  const wire::Status before = cluster.status("a");
  const std::string id = cluster.id("a");
  cluster.kill("a");
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  const std::string second = cluster.goose();
  const wire::Status after = cluster.status(second);
  EXPECT_GT(after.term->value, before.term->value);
  EXPECT_GT(after.token->value, before.token->value);
  EXPECT_EQ(after.cause_code, "promise_ran_out");
  EXPECT_THAT(after.cause, HasSubstr(before.address));

  cluster.restart("a");
  ASSERT_TRUE(cluster.until([&] { return cluster.names().size() == 3 && cluster.agree(); }));
  EXPECT_EQ(cluster.goose(), second);
  EXPECT_EQ(cluster.id("a"), id);
  EXPECT_EQ(cluster.status("a").starts, 2U);
}

// A node with a state file rejoins its cluster even if it is started without --join.
TEST(Cluster, restarted_nodes_rejoin_without_the_join_option) {
  ThreeNodeCluster cluster;
  const auto token = cluster.status("a").token;
  for (const char* name : {"a", "b", "c"}) cluster.kill(name);
  for (const char* name : {"a", "b", "c"}) cluster.restart(name);
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  const wire::Status status = cluster.status(cluster.goose());
  EXPECT_EQ(status.voters, 3U);
  EXPECT_GT(status.token->value, token->value);
}

TEST(Cluster, goose_that_loses_quorum_steps_down_and_reports_why) {
  ThreeNodeCluster cluster;
  cluster.kill("b");
  cluster.kill("c");
  ASSERT_TRUE(cluster.until([&] { return cluster.goose().empty(); }));
  ASSERT_TRUE(cluster.until([&] { return cluster.status("a").cause_code == "no_majority"; }));
  EXPECT_THAT(cluster.status("a").cause, HasSubstr("2 of 3 voters are unreachable"));
  EXPECT_THAT(cluster.status("a").cause, HasSubstr("(connection refused)"));
  EXPECT_EQ(cluster.status("a").cause_parts,
            wire::CauseParts{.summary = "2 of 3 voters are unreachable"});
  cluster.restart("b");
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
}

TEST(Cluster, stopped_goose_hands_over_and_stays_a_member) {
  ThreeNodeCluster cluster;
  // Without a handover, the other nodes would have to wait out this long election timeout.
  ASSERT_EQ(cluster.ask("a", "POST", "/settings", R"({"promise_ms":60000})").status, 200U);
  const std::string address = cluster["a"].address();
  cluster.stop("a");
  EXPECT_EQ(cluster.ended("a"), (ProcessExit{0, ""}));
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  const wire::Status status = cluster.status(cluster.goose());
  EXPECT_EQ(status.voters, 3U);
  EXPECT_EQ(status.cause_code, "handover");
  EXPECT_THAT(status.cause, HasSubstr(address + " was stopped by its operator and handed over to"));
  cluster.restart("a");
  ASSERT_TRUE(cluster.until([&] { return cluster.names().size() == 3 && cluster.agree(); }));
}

/// What "b" reports if it restarts just before the election timeout drops from 60 s to 20 s.
std::optional<std::uint64_t> vote_wait_ms_with(std::size_t voters) {
  ThreeNodeCluster cluster;
  const auto set = [&](const std::string& key, std::size_t value) {
    const std::string body = "{\"" + key + "\":" + std::to_string(value) + "}";
    EXPECT_LE(cluster.ask("a", "POST", "/settings", body).status, 202U);
  };
  set("promise_ms", 60'000);
  EXPECT_TRUE(cluster.until([&] { return cluster.status("b").promise_ms == 60'000U; }));
  set("voters", voters);
  EXPECT_TRUE(cluster.until([&] { return cluster.status("b").voters == voters; }, 10min));
  cluster.stop("b");
  cluster.restart("b");
  set("promise_ms", 20'000);
  EXPECT_TRUE(cluster.until([&] { return cluster.status("b").promise_ms == 20'000U; }));
  const net::Response response = cluster.ask("b", "GET", "/status?figures");
  return wire::parse_status(response.body).value().diagnostics.value().vote_wait_ms;
}

TEST(Cluster, restarted_voter_reports_its_whole_wait_to_vote) {
  EXPECT_GT(vote_wait_ms_with(3), 50'000U);
}

TEST(Cluster, restarted_former_voter_reports_no_wait_to_vote) {
  EXPECT_EQ(vote_wait_ms_with(1), std::nullopt);
}

// The old goose remains a duck after the partition heals, because another node has taken over.
TEST(Cluster, partitioned_goose_steps_down) {
  ThreeNodeCluster cluster;
  cluster.cut_off("a", true);
  ASSERT_TRUE(cluster.until([&] { return cluster.goose() == "b" || cluster.goose() == "c"; }));
  EXPECT_EQ(cluster.status("a").mode, wire::Mode::duck);
  const std::string second = cluster.goose();
  const auto term = cluster.status(second).term;
  cluster.cut_off("a", false);
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  EXPECT_EQ(cluster.goose(), second);
  EXPECT_EQ(cluster.status(second).term, term);
}

// By the time the partition heals, every voter that "c" knows is dead or has been replaced. Node
// "c" must find the cluster through the other addresses that it has saved.
TEST(Cluster, partitioned_node_rejoins_after_all_voters_were_replaced) {
  ThreeNodeCluster cluster;
  const std::string limits = R"({"voters":3,"replace_after_ms":1000})";
  ASSERT_EQ(cluster.ask("a", "POST", "/settings", limits).status, 200U);
  for (const char* name : {"d", "e", "f"}) cluster.start(name, {cluster["a"].address()});
  ASSERT_TRUE(
      cluster.until([&] { return cluster.agree() && cluster.status("c").observers == 3U; }));
  /// True if all of `others` see three voters, and `gone` is not one of them.
  const auto is_replaced = [&](NodeId gone, const std::vector<std::string>& others) {
    return std::ranges::all_of(others, [&](const std::string& name) {
      const wire::Status status = cluster.status(name);
      const auto is_it = [&](const wire::MemberStatus& it) { return it.id == gone && it.voter; };
      return status.voters == 3U && std::ranges::none_of(status.members, is_it);
    });
  };
  const NodeId a = cluster["a"].id();
  const NodeId b = cluster["b"].id();
  const NodeId c = cluster["c"].id();
  cluster.cut_off("c", true);
  ASSERT_TRUE(cluster.until([&] { return is_replaced(c, {"a", "b", "d", "e", "f"}); }));
  cluster.kill("a");
  ASSERT_TRUE(cluster.until([&] { return is_replaced(a, {"b", "d", "e", "f"}); }));
  cluster.kill("b");
  ASSERT_TRUE(cluster.until([&] { return is_replaced(b, {"d", "e", "f"}); }));
  cluster.cut_off("c", false);
  EXPECT_TRUE(cluster.until([&] { return cluster.agree(); }));
}

// A duck that returns from a partition must not disrupt the goose (Ongaro's thesis, section 9.6).
TEST(Cluster, partitioned_duck_rejoins_without_an_election) {
  ThreeNodeCluster cluster;
  const auto term = cluster.status("a").term;
  cluster.cut_off("c", true);
  ASSERT_TRUE(cluster.until([&] { return cluster.status("c").cause_code == "no_majority"; }));
  cluster.cut_off("c", false);
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  EXPECT_EQ(cluster.goose(), "a");
  EXPECT_EQ(cluster.status("c").term, term);
}

// Two nodes might dial each other simultaneously. They must agree on one link and keep it.
TEST(Cluster, nodes_that_reconnect_simultaneously_settle_on_one_link) {
  ThreeNodeCluster cluster;
  for (int round = 0; round < 5; ++round) {
    for (const char* name : {"b", "c"}) cluster.cut_off(name, true);
    for (const char* name : {"b", "c"}) cluster.cut_off(name, false);
    const auto linked = [&] {
      for (const char* name : {"a", "b", "c"}) {
        if (cluster.status(name).voters_connected != 3U) return false;
      }
      return cluster.agree();
    };
    ASSERT_TRUE(cluster.until(linked));
    cluster.run_for(5s);  // lets throttled log lines appear
    const std::string log = cluster.log("b");
    cluster.run_for(5s);
    EXPECT_EQ(cluster.log("b"), log);
  }
}

}  // namespace
}  // namespace duckduckgoose::node::testing
