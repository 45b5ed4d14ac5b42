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

// Of two voters none may fail, so a cluster never keeps two. The second node stays an observer, and
// the third one makes three voters.
TEST(Cluster, three_nodes_make_three_voters) {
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

// Nodes join through any node, not only through the goose, and the goose stays.
TEST(Cluster, nodes_join_through_a_duck) {
  TestCluster cluster;
  cluster.found({"a", "b", "c"}, 3);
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

TEST(Cluster, killed_goose_returns_as_a_duck) {
  TestCluster cluster;
  cluster.found({"a", "b", "c"}, 3);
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

// A node with a record resumes its cluster, also if the settings name no node to join.
TEST(Cluster, restarted_nodes_resume_their_cluster_without_join) {
  TestCluster cluster;
  cluster.found({"a", "b", "c"}, 3);
  const auto token = cluster.status("a").token;
  for (const char* name : {"a", "b", "c"}) cluster.kill(name);
  for (const char* name : {"a", "b", "c"}) cluster.restart(name);
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  const wire::Status status = cluster.status(cluster.goose());
  EXPECT_EQ(status.voters, 3U);
  EXPECT_GT(status.token->value, token->value);
}

TEST(Cluster, goose_without_a_majority_becomes_a_duck_and_says_why) {
  TestCluster cluster;
  cluster.found({"a", "b", "c"}, 3);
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
  TestCluster cluster;
  cluster.found({"a", "b", "c"}, 3);
  // If the goose did not hand over, the others would have to wait for this long promise.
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

// The goose also stays a duck when its links are back, because there is another goose then.
TEST(Cluster, cut_off_goose_becomes_a_duck) {
  TestCluster cluster;
  cluster.found({"a", "b", "c"}, 3);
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

// All voters that this node knows are dead or replaced by then. It must find the others by the
// addresses that it has saved.
TEST(Cluster, cut_off_node_finds_its_cluster_after_all_voters_were_replaced) {
  TestCluster cluster;
  cluster.found({"a", "b", "c"}, 3);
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

// A duck that was cut off must not cause an election when it comes back (thesis 9.6).
TEST(Cluster, cut_off_duck_returns_without_an_election) {
  TestCluster cluster;
  cluster.found({"a", "b", "c"}, 3);
  const auto term = cluster.status("a").term;
  cluster.cut_off("c", true);
  ASSERT_TRUE(cluster.until([&] { return cluster.status("c").cause_code == "no_majority"; }));
  cluster.cut_off("c", false);
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  EXPECT_EQ(cluster.goose(), "a");
  EXPECT_EQ(cluster.status("c").term, term);
}

// The nodes may dial each other at the same time. They must agree on one link, and keep it.
TEST(Cluster, nodes_that_return_together_keep_one_link_each) {
  TestCluster cluster;
  cluster.found({"a", "b", "c"}, 3);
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
    cluster.run_for(5s);  // for lines that were held back, because they came again so soon
    const std::string log = cluster.log("b");
    cluster.run_for(5s);
    EXPECT_EQ(cluster.log("b"), log);
  }
}

}  // namespace
}  // namespace duckduckgoose::node::testing
