#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "datadir/directory.hpp"
#include "datadir/fresh.hpp"
#include "datadir/system_files.hpp"
#include "test_cluster.hpp"
#include "wire/ids.hpp"

/// Tests bootstrapping from several nodes, including after a cluster has permanently lost quorum.
namespace duckduckgoose::node::testing {
namespace {

using ::testing::HasSubstr;

struct Founding : ::testing::Test {
  /// Returns settings, keyed by node name, for three nodes that will bootstrap a cluster together.
  /// Does not start the nodes.
  std::map<std::string, Settings> three() {
    std::map<std::string, Settings> all;
    std::vector<std::string> join;
    for (const std::string name : {"a", "b", "c"}) {
      all[name] = cluster.settings(name);
      join.push_back("localhost:" + std::to_string(all[name].port));
    }
    for (auto& [name, settings] : all) {
      settings.join = join;
      settings.expect = 3;
    }
    return all;
  }

  /// Writes a state file for node `id` in a cluster with these voters.
  static Record write(const Settings& settings, NodeId id, ConfigVersion stamp,
                      const std::vector<Member>& voters, Duration promise_max = {}) {
    datadir::SystemFiles files;
    auto directory = datadir::Directory::open(files, settings.data);
    EXPECT_TRUE(directory->load());
    Record record = *datadir::fresh_record("default", true, net::Loop::unix_ms());
    record.node.id = id;
    record.saves = 1;
    record.promise_max = promise_max;
    record.cluster.id = ClusterId{4711};
    record.term = stamp.term;
    record.config.stamp = stamp;
    record.config.token_base = record.node.born;
    for (const Member& it : voters) record.config.add(it);
    EXPECT_TRUE(directory->save(record));
    return record;
  }

  TestCluster cluster;
};

TEST_F(Founding, three_nodes_bootstrap_a_single_cluster) {
  for (const auto& [name, settings] : three()) cluster.start_as(name, settings);
  ASSERT_TRUE(
      cluster.until([this] { return cluster.agree() && cluster.status("a").voters == 3U; }));
  EXPECT_EQ(cluster.status("a").cluster_id, cluster.status("b").cluster_id);
  EXPECT_EQ(cluster.status("a").cluster_id, cluster.status("c").cluster_id);
}

// "a", "b" and "c" bootstrapped a cluster. Then "a" and "c" lost their disks before the first
// election.
TEST_F(Founding, is_repeated_if_quorum_is_lost_before_the_first_election) {
  const auto all = three();
  const auto& join = all.at("a").join;
  write(all.at("b"), NodeId{2}, {Term{0}, 1},
        {{NodeId{1}, join[0], true}, {NodeId{2}, join[1], true}, {NodeId{3}, join[2], true}}, 60s);
  for (const auto& [name, settings] : all) cluster.start_as(name, settings);
  ASSERT_TRUE(
      cluster.until([this] { return cluster.agree() && cluster.status("b").voters == 3U; }));
  EXPECT_NE(cluster.id("b"), wire::to_text(NodeId{2}));
  EXPECT_EQ(cluster.status("b").role, wire::NodeRole::restarting)
      << "expected b to wait out the promise it made under its old ID before voting (rule 6)";
  EXPECT_THAT(cluster.log("b"), HasSubstr("lost its quorum before it ever elected a goose"));
  EXPECT_EQ(cluster.status("a").cluster_id, cluster.status("b").cluster_id);
}

// Once a goose has been elected, "b" keeps its cluster. "a" and "c" have lost their disks, and
// rejoin that cluster even though it has no quorum.
TEST_F(Founding, is_not_repeated_if_the_cluster_had_a_goose) {
  const auto all = three();
  const auto& join = all.at("a").join;
  write(all.at("b"), NodeId{2}, {Term{1}, 2},
        {{NodeId{1}, join[0], true}, {NodeId{2}, join[1], true}, {NodeId{3}, join[2], true}});
  for (const auto& [name, settings] : all) cluster.start_as(name, settings);
  const auto joined = [this](const std::string& name) {
    return cluster.status(name).cluster_id == cluster.status("b").cluster_id;
  };
  ASSERT_TRUE(cluster.until([&] { return joined("a") && joined("c"); }));
  cluster.run_for(200ms);
  EXPECT_EQ(cluster.id("b"), wire::to_text(NodeId{2}));
  EXPECT_EQ(cluster.goose(), "");
}

// An observer abandons its cluster once different nodes respond at all of its voters' addresses.
TEST_F(Founding, observer_joins_the_new_cluster_that_replaced_all_of_its_voters) {
  auto all = three();
  const auto& join = all.at("a").join;
  Settings observer = cluster.settings("d", join);
  write(observer, NodeId{4}, {Term{5}, 2},
        {{NodeId{1}, join[0], true}, {NodeId{2}, join[1], true}, {NodeId{3}, join[2], true}});
  cluster.start_as("d", observer);
  for (const auto& [name, settings] : all) cluster.start_as(name, settings);
  ASSERT_TRUE(cluster.until([this] {
    return cluster.agree() && cluster.status("d").cluster_id == cluster.status("a").cluster_id;
  }));
  EXPECT_THAT(cluster.log("d"), HasSubstr("all the voters in this node's cluster are gone"));
}

}  // namespace
}  // namespace duckduckgoose::node::testing
