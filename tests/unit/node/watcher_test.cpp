#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "name_runner.hpp"
#include "test_cluster.hpp"

/// Nodes that never become the goose: dedicated observers and witnesses.
namespace duckduckgoose::node::testing {
namespace {

using ::testing::HasSubstr;

class Watcher : public ::testing::Test {
 protected:
  void SetUp() override { cluster.found({"a", "b"}, 1); }

  void start(const std::string& name, bool is_witness) {
    Settings settings = cluster.settings(name, {"a"});
    settings.witness = is_witness;
    settings.observer = !is_witness;
    cluster.start_as(name, settings);
    ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  }
  /// The entry for node `whom` in the status of node `by`.
  wire::MemberStatus shown(const std::string& by, const std::string& whom) {
    const auto members = cluster.status(by).members;
    const auto it = std::ranges::find(members, cluster[whom].id(), &wire::MemberStatus::id);
    return it == members.end() ? wire::MemberStatus{} : *it;
  }

  TestCluster cluster;
};

// A dedicated observer acknowledges no heartbeats, which must not count as being unreachable.
TEST_F(Watcher, observer_and_goose_show_each_other_as_connected) {
  start("w", false);
  cluster.run_for(10s);
  EXPECT_TRUE(shown("a", "w").connected);
  EXPECT_TRUE(shown("w", "a").connected);
  cluster.kill("w");
  ASSERT_TRUE(cluster.until([&] { return cluster.status("a").observers == 1U; }));
}

TEST_F(Watcher, observer_or_witness_gives_up_its_services_until_it_is_uncordoned) {
  for (const bool is_witness : {false, true}) {
    const std::string name = is_witness ? "witness" : "watcher";
    start(name, is_witness);
    NameRunner here{cluster, name, name};
    ASSERT_TRUE(cluster.until([&] { return here.has_name(); }));
    NameRunner other{cluster, "b", name};
    const std::string whom = R"({"node":")" + cluster.id(name) + R"("})";
    const auto cordon = cluster.ask("b", "POST", "/cordon", whom);
    EXPECT_EQ(cordon.status, 200U) << cordon.body;
    EXPECT_THAT(cordon.body, HasSubstr("never becomes the goose anyway"));
    ASSERT_TRUE(cluster.until([&] { return other.has_name(); }, 10s)) << name;
    EXPECT_TRUE(shown(name, name).cordoned.value_or(false)) << name;
    other.end();
    cluster.run_for(5s);
    EXPECT_FALSE(here.has_name()) << name;
    EXPECT_EQ(cluster.ask("a", "POST", "/uncordon", whom).status, 200U);
    ASSERT_TRUE(cluster.until([&] { return here.has_name(); }, 10s)) << name;
  }
}

}  // namespace
}  // namespace duckduckgoose::node::testing
