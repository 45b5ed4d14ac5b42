#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "datadir/directory.hpp"
#include "datadir/system_files.hpp"
#include "test_cluster.hpp"

namespace duckduckgoose::node::testing {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using wire::NodeRole;

TEST(Members, duck_can_be_removed_through_any_node_and_reports_its_removal) {
  ThreeNodeCluster cluster;
  const std::string gone = cluster.id("c");
  const auto answer = cluster.ask("b", "DELETE", "/members/" + gone);
  EXPECT_EQ(answer.status, 200U) << answer.body;
  ASSERT_TRUE(cluster.until([&] { return cluster.status("c").role == NodeRole::removed; }));
  EXPECT_EQ(cluster.status("c").cause_code, "removed");
  EXPECT_THAT(cluster.status("c").cause, HasSubstr("duckduckgoose reset"));
  EXPECT_EQ(cluster.status("a").voters, 1U)
      << "expected one voter, because a cluster never stays at two voters";
  EXPECT_EQ(cluster.goose(), "a");
  // Removal is idempotent.
  EXPECT_EQ(cluster.ask("a", "DELETE", "/members/" + gone).status, 200U);
}

TEST(Members, removed_node_never_campaigns_and_never_votes_again) {
  ThreeNodeCluster cluster;
  const std::string gone = cluster.id("c");
  ASSERT_EQ(cluster.ask("a", "DELETE", "/members/" + gone).status, 200U);
  cluster.start("d", {"a"});
  ASSERT_TRUE(cluster.until([&] { return cluster.status("a").voters == 3U; }));
  EXPECT_FALSE(cluster.status("c").role == NodeRole::follower);
  cluster.kill("a");
  ASSERT_TRUE(cluster.until([&] { return cluster.goose() == "b" || cluster.goose() == "d"; }));
  EXPECT_EQ(cluster.status("c").role, NodeRole::removed);
  cluster.kill("c");
  cluster.restart("c");
  ASSERT_TRUE(cluster.until([&] {
    return cluster.status("c").goose.has_value() || cluster.status("c").role == NodeRole::removed;
  }));
  EXPECT_EQ(cluster.status("c").role, NodeRole::removed);
}

TEST(Members, goose_hands_over_first_when_a_duck_forwards_a_request_to_remove_the_goose) {
  ThreeNodeCluster cluster;
  const auto answer = cluster.ask("b", "DELETE", "/members/" + cluster.id("a"));
  EXPECT_EQ(answer.status, 200U) << answer.body;
  ASSERT_TRUE(cluster.until([&] { return cluster.status("a").role == NodeRole::removed; }));
  const std::string next = cluster.goose();
  ASSERT_TRUE(next == "b" || next == "c") << next;
  EXPECT_EQ(cluster.status(next).cause_code, "removed");
  EXPECT_THAT(cluster.status(next).cause, HasSubstr("handed over"));
}

TEST(Members, goose_can_leave_the_cluster) {
  ThreeNodeCluster cluster;
  const auto answer = cluster.ask("a", "POST", "/leave", "{}");
  EXPECT_EQ(answer.status, 200U) << answer.body;
  ASSERT_TRUE(cluster.until([&] { return cluster.status("a").role == NodeRole::removed; }));
  EXPECT_TRUE(cluster.goose() == "b" || cluster.goose() == "c");
}

TEST(Members, removed_observer_never_becomes_a_voter) {
  TestCluster cluster;
  cluster.found({"a", "b"}, 1);
  const auto answer = cluster.ask("a", "DELETE", "/members/" + cluster.id("b"));
  EXPECT_EQ(answer.status, 200U) << answer.body;
  ASSERT_TRUE(cluster.until([&] { return cluster.status("b").role == NodeRole::removed; }));
  cluster.start("c", {"a"});
  ASSERT_TRUE(cluster.until([&] { return cluster.status("a").observers == 1U; }));
  cluster.run_for(300ms);
  EXPECT_EQ(cluster.status("a").voters, 1U)
      << "expected node a to remain the only voter, with the removed node b not promoted";
}

TEST(Members, removal_of_the_last_voter_or_an_unknown_node_is_refused) {
  SingleNodeCluster cluster;
  const auto last = cluster.ask("a", "DELETE", "/members/" + cluster.id("a"));
  EXPECT_EQ(last.status, 409U);
  EXPECT_THAT(last.body, HasSubstr("last voter that can be the goose"));
  EXPECT_EQ(cluster.ask("a", "DELETE", "/members/00000000000000ff").status, 404U);
  EXPECT_EQ(cluster.ask("a", "DELETE", "/members/nobody").status, 404U);
}

TEST(Members, removal_that_would_lose_quorum_is_refused) {
  ThreeNodeCluster cluster;
  const std::string silent = cluster["c"].address();
  cluster.kill("c");
  const auto answer = cluster.ask("a", "DELETE", "/members/" + cluster.id("b"));
  EXPECT_EQ(answer.status, 409U) << answer.body;
  EXPECT_THAT(answer.body, AllOf(HasSubstr("voters_silent"), HasSubstr(silent)));
  EXPECT_EQ(cluster.goose(), "a");
}

TEST(Members, handover_request_is_rejected_with_503_if_there_is_no_goose) {
  ThreeNodeCluster cluster;
  cluster.kill("b");
  cluster.kill("c");
  ASSERT_TRUE(cluster.until([&] { return cluster.goose().empty(); }));
  const auto answer = cluster.ask("a", "POST", "/handover", R"({"to":null})");
  EXPECT_EQ(answer.status, 503U);
  EXPECT_THAT(answer.body, HasSubstr("no_goose"));
}

TEST(Handover, goes_to_the_requested_node) {
  ThreeNodeCluster cluster;
  const auto term = cluster.status("a").term;
  const auto answer =
      cluster.ask("b", "POST", "/handover", R"({"to":")" + cluster["c"].address() + R"("})");
  EXPECT_EQ(answer.status, 200U) << answer.body;
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  EXPECT_EQ(cluster.goose(), "c");
  EXPECT_EQ(cluster.status("c").term->value, term->value + 1);
  EXPECT_EQ(cluster.status("c").cause_code, "handover");
  const auto again =
      cluster.ask("b", "POST", "/handover", R"({"to":")" + cluster.id("c") + R"("})");
  EXPECT_EQ(again.status, 200U) << again.body;
  EXPECT_EQ(cluster.goose(), "c");
}

TEST(Handover, goes_to_any_voter_if_no_node_is_specified) {
  ThreeNodeCluster cluster;
  const auto term = cluster.status("a").term;
  const auto answer = cluster.ask("a", "POST", "/handover", R"({"to":null})");
  EXPECT_EQ(answer.status, 200U) << answer.body;
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  EXPECT_NE(cluster.goose(), "a");
  EXPECT_EQ(cluster.status(cluster.goose()).term->value, term->value + 1);
}

TEST(Handover, is_refused_if_no_other_node_can_become_the_goose) {
  TestCluster cluster;
  cluster.found({"a", "b"}, 1);
  const auto nobody = cluster.ask("a", "POST", "/handover", "{}");
  EXPECT_EQ(nobody.status, 409U) << nobody.body;
  EXPECT_EQ(cluster.ask("a", "POST", "/handover", R"({"to":"localhost:1"})").status, 404U);
  EXPECT_EQ(cluster.ask("a", "POST", "/handover", R"({"to":5})").status, 400U);
  const auto observer =
      cluster.ask("a", "POST", "/handover", R"({"to":")" + cluster.id("b") + R"("})");
  EXPECT_EQ(observer.status, 409U) << observer.body;
  EXPECT_EQ(cluster.goose(), "a");
}

// The new node cannot reach its --join addresses, so an operator has the cluster invite the node.
TEST(Invitation, sent_through_a_duck_lets_a_waiting_node_join) {
  ThreeNodeCluster cluster;
  cluster.start("d", {"localhost:1"});
  ASSERT_TRUE(cluster.until([&] { return cluster.status("d").cause.contains("refused"); }));
  EXPECT_EQ(cluster.status("d").role, NodeRole::waiting);
  EXPECT_EQ(cluster.status("d").cause_code, "waiting_to_found");
  const auto answer = cluster.ask("b", "GET", "/joincluster/" + cluster["d"].address());
  EXPECT_EQ(answer.status, 200U) << answer.body;
  ASSERT_TRUE(cluster.until([&] { return cluster.names().size() == 4 && cluster.agree(); }));
}

TEST(Invitation, is_refused_for_an_unreachable_or_removed_node_or_one_in_another_cluster) {
  ThreeNodeCluster cluster;
  cluster.start("lone");
  const std::string body = R"({"address":")" + cluster["lone"].address() + R"("})";
  const auto other = cluster.ask("a", "POST", "/members", body);
  EXPECT_EQ(other.status, 409U) << other.body;
  const auto nobody = cluster.ask("a", "POST", "/members", R"({"address":"localhost:1"})");
  EXPECT_EQ(nobody.status, 409U) << nobody.body;
  EXPECT_THAT(nobody.body, HasSubstr("refused"));
  EXPECT_EQ(cluster.ask("a", "POST", "/members", R"({"address":"localhost"})").status, 400U);
  const auto known =
      cluster.ask("a", "POST", "/members", R"({"address":")" + cluster["b"].address() + R"("})");
  EXPECT_EQ(known.status, 200U) << known.body;
  ASSERT_EQ(cluster.ask("a", "DELETE", "/members/" + cluster.id("c")).status, 200U);
  const auto removed =
      cluster.ask("a", "POST", "/members", R"({"address":")" + cluster["c"].address() + R"("})");
  EXPECT_EQ(removed.status, 409U) << removed.body;
  EXPECT_THAT(removed.body, HasSubstr("`duckduckgoose reset` on that machine"));
}

// The goose drops a voter that has been unreachable for a long time. When that node returns, it
// automatically takes a new ID.
TEST(Members, automatically_dropped_node_rejoins_with_a_new_id) {
  ThreeNodeCluster cluster;
  const NodeId old = cluster["c"].id();
  cluster.kill("c");
  {
    datadir::SystemFiles files;
    auto directory = datadir::Directory::open(files, "/c");
    Record record = **directory->load();
    record.config.drop(old);
    record.config.mark_removed(old, RemovedBy::upkeep);
    record.config.stamp.version += 100;
    record.saves += 1;
    ASSERT_TRUE(directory->save(record));
  }
  cluster.restart("c");
  EXPECT_EQ(cluster.status("c").role, NodeRole::joining)
      << "expected c to be rejoining, because it was dropped automatically, not by an operator";
  ASSERT_TRUE(cluster.until([&] { return cluster["c"].id() != old && cluster.agree(); }));
  EXPECT_EQ(cluster.status("c").starts, 1U);
  EXPECT_THAT(cluster.log("c"), HasSubstr("event=new_id"));
}

}  // namespace
}  // namespace duckduckgoose::node::testing
