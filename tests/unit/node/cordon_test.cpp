#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "datadir/directory.hpp"
#include "datadir/system_files.hpp"
#include "test_cluster.hpp"

namespace duckduckgoose::node::testing {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using wire::NodeRole;

std::string naming(const std::string& node) { return R"({"node":")" + node + R"("})"; }

/// True if the status of node `by` shows node `whom` as cordoned.
bool is_shown_cordoned(TestCluster& cluster, const std::string& by, const std::string& whom) {
  const auto status = cluster.status(by);
  const auto it = std::ranges::find(status.members, cluster[whom].id(), &wire::MemberStatus::id);
  return it != status.members.end() && it->cordoned.value_or(false);
}

TEST(Cordon, cordoned_duck_still_votes_but_never_leads) {
  ThreeNodeCluster cluster;
  const auto answer = cluster.ask("c", "POST", "/cordon", naming(cluster["b"].address()));
  EXPECT_EQ(answer.status, 200U) << answer.body;
  EXPECT_THAT(answer.body, HasSubstr("duckduckgoose uncordon " + cluster["b"].address()));
  ASSERT_TRUE(cluster.until([&] { return is_shown_cordoned(cluster, "c", "b"); }));
  EXPECT_EQ(cluster.goose(), "a");
  EXPECT_EQ(cluster.status("a").voters_connected, 3U);
  EXPECT_EQ(cluster.status("b").role, NodeRole::follower)
      << "expected a cordoned voter to remain a follower, not become a witness";
  const auto to_b = cluster.ask("a", "POST", "/handover", R"({"to":")" + cluster.id("b") + R"("})");
  EXPECT_EQ(to_b.status, 409U);
  EXPECT_THAT(to_b.body, HasSubstr("duckduckgoose uncordon"));
  cluster.kill("a");
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  EXPECT_EQ(cluster.goose(), "c")
      << "expected c to be elected with the vote of the cordoned node b";
}

TEST(Cordon, cordoned_goose_hands_over) {
  for (const std::string asked : {"a", "b"}) {
    ThreeNodeCluster cluster;
    const auto answer = cluster.ask(asked, "POST", "/cordon", naming(cluster.id("a")));
    EXPECT_EQ(answer.status, 200U) << answer.body;
    EXPECT_THAT(answer.body, HasSubstr("is cordoned"));
    ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
    EXPECT_NE(cluster.goose(), "a");
    EXPECT_TRUE(is_shown_cordoned(cluster, "a", "a"));
  }
}

TEST(Cordon, defaults_to_the_receiving_node_and_survives_restarts) {
  ThreeNodeCluster cluster;
  EXPECT_EQ(cluster.ask("b", "POST", "/cordon").status, 200U);
  for (const std::string name : {"a", "b", "c"}) {
    cluster.kill(name);
    ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
    cluster.restart(name);
    ASSERT_TRUE(cluster.until([&] { return cluster.agree() && cluster.names().size() == 3; }));
    EXPECT_NE(cluster.goose(), "b");
  }
  EXPECT_TRUE(is_shown_cordoned(cluster, "b", "b"));
  const auto again = cluster.ask("a", "POST", "/cordon", naming(cluster.id("b")));
  EXPECT_EQ(again.status, 200U);
  EXPECT_THAT(again.body, HasSubstr("is already cordoned"));
}

TEST(Cordon, uncordon_lets_the_node_lead_again_but_does_not_trigger_a_handover) {
  ThreeNodeCluster cluster;
  ASSERT_EQ(cluster.ask("b", "POST", "/cordon").status, 200U);
  const auto answer = cluster.ask("c", "POST", "/uncordon", naming(cluster.id("b")));
  EXPECT_EQ(answer.status, 200U) << answer.body;
  EXPECT_THAT(answer.body, HasSubstr("duckduckgoose handover"));
  EXPECT_EQ(cluster.goose(), "a");
  ASSERT_TRUE(cluster.until([&] { return !is_shown_cordoned(cluster, "b", "b"); }));
  cluster.run_for(2s);  // the node might still be catching up with the change
  const auto to_b = cluster.ask("a", "POST", "/handover", R"({"to":")" + cluster.id("b") + R"("})");
  EXPECT_EQ(to_b.status, 200U) << to_b.body;
  const auto again = cluster.ask("a", "POST", "/uncordon", naming(cluster.id("b")));
  EXPECT_EQ(again.status, 200U);
  EXPECT_THAT(again.body, HasSubstr("is not cordoned"));
}

TEST(Cordon, is_shown_in_status_and_can_be_lifted_while_the_node_is_down) {
  ThreeNodeCluster cluster;
  ASSERT_EQ(cluster.ask("b", "POST", "/cordon").status, 200U);
  const std::string id = cluster.id("b");
  cluster.kill("b");
  ASSERT_TRUE(cluster.until([&] { return cluster.status("a").voters_connected == 2U; }));
  const auto shows_cordon = [&] {
    return std::ranges::any_of(cluster.status("a").members,
                               [](const auto& it) { return it.cordoned.value_or(false); });
  };
  EXPECT_TRUE(shows_cordon());
  EXPECT_EQ(cluster.ask("a", "POST", "/uncordon", naming(id)).status, 200U);
  EXPECT_FALSE(shows_cordon());
}

TEST(Cordon, is_refused_for_the_last_node_that_can_lead) {
  ThreeNodeCluster cluster;
  ASSERT_EQ(cluster.ask("b", "POST", "/cordon").status, 200U);
  const auto second = cluster.ask("c", "POST", "/cordon");
  ASSERT_EQ(second.status, 200U);
  EXPECT_THAT(second.body, HasSubstr("Only " + cluster["a"].address() + " can be the goose now"));
  const auto last = cluster.ask("b", "POST", "/cordon", naming(cluster.id("a")));
  EXPECT_EQ(last.status, 409U);
  EXPECT_THAT(last.body, AllOf(HasSubstr("last_leader"), HasSubstr("Uncordon another voter")));
  EXPECT_EQ(cluster.goose(), "a");
}

TEST(Cordon, is_refused_for_the_goose_if_no_node_can_take_over) {
  ThreeNodeCluster cluster;
  cluster.cut_off("b", true);
  ASSERT_EQ(cluster.ask("a", "POST", "/cordon", naming(cluster.id("c"))).status, 200U);
  const auto answer = cluster.ask("a", "POST", "/cordon");
  EXPECT_EQ(answer.status, 409U) << answer.body;
  EXPECT_THAT(answer.body, HasSubstr("no other node can take over"));
  cluster.run_for(2s);
  EXPECT_EQ(cluster.status("a").mode, wire::Mode::goose);
  EXPECT_FALSE(is_shown_cordoned(cluster, "a", "a"));
}

TEST(Cordon, witness_cannot_be_uncordoned) {
  TestCluster cluster;
  cluster.found({"a", "b"}, 1);
  Settings settings = cluster.settings("w", {"a"});
  settings.witness = true;
  cluster.start_as("w", settings);
  ASSERT_TRUE(cluster.until([&] { return cluster.status("w").role == NodeRole::witness; }));
  const auto answer = cluster.ask("a", "POST", "/uncordon", naming(cluster.id("w")));
  EXPECT_EQ(answer.status, 409U) << answer.body;
  EXPECT_THAT(answer.body, HasSubstr("--witness"));
  const auto cordon = cluster.ask("a", "POST", "/cordon", naming(cluster.id("w")));
  EXPECT_EQ(cordon.status, 200U) << cordon.body;
  EXPECT_THAT(cordon.body, HasSubstr("is a witness"));
  // While a witness is down, it is indistinguishable from a cordoned node.
  const std::string id = cluster.id("w");
  cluster.kill("w");
  ASSERT_TRUE(cluster.until([&] { return cluster.status("a").voters_connected == 2U; }));
  EXPECT_EQ(cluster.ask("a", "POST", "/uncordon", naming(id)).status, 409U);
}

TEST(Cordon, cordon_of_an_observer_survives_a_restart_and_appears_in_the_gooses_status) {
  TestCluster cluster;
  cluster.found({"a", "b", "c", "d"}, 3);
  std::string observer;
  for (const std::string& name : cluster.names()) {
    if (cluster.status(name).role == NodeRole::observer) observer = name;
  }
  const auto answer = cluster.ask("a", "POST", "/cordon", naming(cluster.id(observer)));
  EXPECT_EQ(answer.status, 200U) << answer.body;
  EXPECT_THAT(answer.body, HasSubstr("is not currently a voter"));
  ASSERT_TRUE(cluster.until([&] { return is_shown_cordoned(cluster, "a", observer); }));
  cluster.kill(observer);
  cluster.restart(observer);
  ASSERT_TRUE(cluster.until([&] { return is_shown_cordoned(cluster, "a", observer); }));
  EXPECT_EQ(cluster.ask(observer, "POST", "/uncordon").status, 200U);
  ASSERT_TRUE(cluster.until([&] { return !is_shown_cordoned(cluster, "a", observer); }));
}

TEST(Cordon, survives_when_a_dropped_node_rejoins_with_a_new_id) {
  ThreeNodeCluster cluster;
  ASSERT_EQ(cluster.ask("b", "POST", "/cordon").status, 200U);
  ASSERT_TRUE(cluster.until([&] { return is_shown_cordoned(cluster, "b", "b"); }));
  const NodeId old = cluster["b"].id();
  cluster.kill("b");
  {
    datadir::SystemFiles files;
    auto directory = datadir::Directory::open(files, "/b");
    Record record = **directory->load();
    record.config.drop(old);
    record.config.mark_removed(old, RemovedBy::upkeep);
    record.config.stamp.version += 100;
    record.saves += 1;
    ASSERT_TRUE(directory->save(record));
    EXPECT_TRUE(directory->is_cordoned());
  }
  cluster.restart("b");
  ASSERT_TRUE(cluster.until([&] { return cluster["b"].id() != old && cluster.agree(); }));
  EXPECT_TRUE(is_shown_cordoned(cluster, "b", "b"));
}

TEST(Cordon, rejects_an_unknown_or_ambiguous_node_and_malformed_requests) {
  TestCluster cluster;
  cluster.start("x");  // Uses up the default port, so that "localhost" is ambiguous below.
  cluster.kill("x");
  cluster.found({"a", "b", "c"}, 3);
  EXPECT_EQ(cluster.ask("b", "POST", "/cordon", naming("localhost:1")).status, 404U);
  EXPECT_EQ(cluster.ask("b", "POST", "/cordon", R"({"node":5})").status, 400U);
  EXPECT_EQ(cluster.ask("b", "GET", "/cordon").status, 405U);
  const auto several = cluster.ask("b", "POST", "/cordon", naming("localhost"));
  EXPECT_EQ(several.status, 404U);
  for (const std::string name : {"a", "b", "c"}) {
    EXPECT_THAT(several.body, HasSubstr(cluster[name].address()));
  }
}

}  // namespace
}  // namespace duckduckgoose::node::testing
