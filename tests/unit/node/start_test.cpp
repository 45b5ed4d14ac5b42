#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test_cluster.hpp"

namespace duckduckgoose::node::testing {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

TEST(Start, fails_without_touching_the_data_directory_if_the_port_is_in_use) {
  TestCluster cluster;
  cluster.start("a");
  Settings settings = cluster.settings("b");
  settings.port = cluster["a"].port();
  const ProcessExit failure = cluster.why_not(settings);
  EXPECT_EQ(failure.exit_code, exit_code::in_use);
  EXPECT_THAT(failure.message,
              AllOf(HasSubstr(cluster["a"].address()), HasSubstr("already in use")));
  EXPECT_FALSE(cluster.disk().has("/b"));
}

TEST(Start, fails_if_the_data_directory_is_in_use) {
  TestCluster cluster;
  cluster.start("a");
  const ProcessExit failure = cluster.why_not(cluster.settings("a"));
  EXPECT_EQ(failure.exit_code, exit_code::in_use);
  EXPECT_THAT(failure.message, HasSubstr("/a"));
}

TEST(Start, requires_a_secret_or_the_insecure_flag_to_listen_on_a_non_loopback_address) {
  TestCluster cluster;
  Settings settings = cluster.settings("a");
  settings.listen = "0.0.0.0";
  const ProcessExit failure = cluster.why_not(settings);
  EXPECT_EQ(failure.exit_code, exit_code::configuration);
  EXPECT_THAT(failure.message, AllOf(HasSubstr("--listen 0.0.0.0"),
                                     HasSubstr("duckduckgoose secret "), HasSubstr("--insecure")));

  settings.insecure = true;
  const ProcessExit how = cluster.why_not(settings);
  EXPECT_EQ(how.exit_code, exit_code::configuration)
      << "expected a node on a non-loopback address to refuse to bootstrap without init";
  EXPECT_THAT(how.message, HasSubstr("duckduckgoose init"));
}

TEST(Start, init_bootstraps_a_cluster_only_once) {
  TestCluster cluster;
  Settings settings = cluster.settings("a");
  settings.listen = "0.0.0.0";
  settings.insecure = true;
  settings.cluster = "prod";
  const auto nowhere = init(settings);
  ASSERT_FALSE(nowhere);
  EXPECT_EQ(nowhere.error().exit_code, exit_code::configuration);
  EXPECT_THAT(nowhere.error().message, HasSubstr("--advertise duck1.example.org:"));
  settings.advertise = "127.0.0.1:4001";
  const auto said = init(settings);
  ASSERT_TRUE(said) << said.error().message;
  EXPECT_THAT(*said, AllOf(HasSubstr("cluster prod"), HasSubstr("127.0.0.1:4001")));
  const auto again = init(settings);
  ASSERT_FALSE(again);
  EXPECT_EQ(again.error().exit_code, exit_code::configuration);
  cluster.start_as("a", settings);
  EXPECT_TRUE(cluster.until([&] { return cluster.goose() == "a"; }));
  EXPECT_EQ(cluster.status("a").cluster, "prod");
  EXPECT_TRUE(cluster.status("a").insecure);
}

// The node has not yet learned from a peer which of its own addresses is reachable.
TEST(Start, wildcard_address_is_shown_as_localhost) {
  TestCluster cluster;
  Settings settings = cluster.settings("a");
  const std::string port = ":" + std::to_string(settings.port);
  settings.listen = "0.0.0.0";
  settings.insecure = true;
  settings.advertise = "0.0.0.0" + port;
  ASSERT_TRUE(init(settings));
  cluster.start_as("a", settings);
  ASSERT_TRUE(cluster.until([&] { return cluster.goose() == "a"; }));
  const wire::Status status = cluster.status("a");
  EXPECT_EQ(status.address, "localhost" + port);
  EXPECT_EQ(status.goose->address, status.address);
  EXPECT_EQ(status.cause, status.address + " created the cluster");
}

TEST(Start, fails_if_the_cluster_name_differs_from_the_state_file) {
  SingleNodeCluster cluster;
  cluster.kill("a");
  Settings settings = cluster.settings("a");
  settings.cluster = "prod";
  const ProcessExit failure = cluster.why_not(settings);
  EXPECT_EQ(failure.exit_code, exit_code::configuration);
  EXPECT_THAT(failure.message, AllOf(HasSubstr("prod"), HasSubstr("default")));
}

TEST(Start, fails_if_the_state_file_is_damaged) {
  SingleNodeCluster cluster;
  cluster.kill("a");
  cluster.disk().text_at("/a/record")[40] = '#';
  const ProcessExit failure = cluster.why_not(cluster.settings("a"));
  EXPECT_EQ(failure.exit_code, exit_code::configuration)
      << "expected a configuration error, because a restart cannot repair the state file";
  EXPECT_THAT(failure.message, HasSubstr("/a"));
}

TEST(Start, logs_the_data_directory_the_settings_and_the_cluster) {
  TestCluster cluster;
  Settings settings = cluster.settings("a");
  settings.sources = {{"port", "0", "--port"}, {"cluster", "default", "default"}};
  cluster.start_as("a", settings);
  EXPECT_THAT(cluster.log("a"), HasSubstr("data directory /a"));
  EXPECT_THAT(cluster.log("a"), HasSubstr("port = 0 (--port)"));
  EXPECT_THAT(cluster.log("a"), HasSubstr("creating single-node cluster default"));
  ASSERT_TRUE(cluster.until([&] { return cluster.goose() == "a"; }));
  cluster.start("b", {"a"});
  cluster.start("c", {"a"});
  ASSERT_TRUE(cluster.until([&] { return cluster.status("c").voters == 3U; }));
  for (const char* name : {"a", "b", "c"}) cluster.kill(name);
  cluster.restart("c");
  EXPECT_THAT(cluster.log("c"), HasSubstr("rejoining cluster default; to form a quorum, this node "
                                          "must reach 1 of the other voters (localhost:"));
  EXPECT_THAT(cluster.log("c"), Not(HasSubstr("reset")))
      << "expected the log not to mention reset, because an operator might run it in a hurry";
}

// "a" was waiting to join a cluster that has since been lost, and now bootstraps a new one. Fenced
// resources have seen the lost cluster's tokens, so the new tokens must be higher.
TEST(Start, bases_the_tokens_of_a_new_cluster_on_the_current_time) {
  TestCluster cluster;
  cluster.start("a", {"localhost:1"});
  cluster.kill("a");
  cluster.run_for(24h);
  const std::uint64_t now = net::Loop::unix_ms();
  Settings settings = cluster.settings("a");
  settings.join.clear();
  cluster.start_as("a", settings);
  ASSERT_TRUE(cluster.until([&] { return cluster.goose() == "a"; }));
  EXPECT_GE(cluster.status("a").token->value, now);
}

TEST(Joiner, keeps_waiting_and_reports_which_join_addresses_are_unreachable) {
  TestCluster cluster;
  cluster.start("b", {"localhost:1"});
  ASSERT_TRUE(cluster.until(
      [&] { return cluster.status("b").cause.contains("localhost:1 (connection refused)"); }));
  EXPECT_EQ(cluster.status("b").cause_code, "waiting_to_found");
  EXPECT_EQ(cluster.status("b").role, wire::NodeRole::waiting);
  cluster.run_for(500ms);
  EXPECT_FALSE(cluster.ended("b"));
}

// A node with --join never bootstraps its own cluster. It joins even if the cluster has lost
// quorum.
TEST(Joiner, joins_a_cluster_that_has_no_quorum) {
  ThreeNodeCluster cluster;
  cluster.kill("b");
  cluster.kill("c");
  ASSERT_TRUE(cluster.until([&] { return cluster.goose().empty(); }));
  cluster.start("d", {"a"});
  ASSERT_TRUE(cluster.until([&] { return cluster.status("d").cluster_id.has_value(); }));
  EXPECT_EQ(cluster.status("d").cluster_id, cluster.status("a").cluster_id);
  EXPECT_THAT(cluster.log("d"), HasSubstr("currently sees no goose"));
}

TEST(Joiner, exits_if_the_cluster_has_a_different_name) {
  SingleNodeCluster cluster;
  Settings settings = cluster.settings("b", {"a"});
  settings.cluster = "prod";
  cluster.start_as("b", settings);
  ASSERT_TRUE(cluster.until([&] { return cluster.ended("b").has_value(); }));
  EXPECT_EQ(cluster.ended("b")->exit_code, exit_code::configuration);
  EXPECT_THAT(cluster.ended("b")->message, AllOf(HasSubstr("cluster default"), HasSubstr("prod")));
}

// All nodes might share the same --join list, which then includes each node's own address.
TEST(Joiner, ignores_its_own_address_in_the_join_list) {
  SingleNodeCluster cluster;
  Settings settings = cluster.settings("b", {"a"});
  settings.join.push_back("localhost:" + std::to_string(settings.port));
  cluster.start_as("b", settings);
  EXPECT_TRUE(cluster.until([&] { return cluster.agree(); }));
}

TEST(Witness, votes_and_never_leads) {
  TestCluster cluster;
  cluster.start("a");
  cluster.start("b", {"a"});
  Settings settings = cluster.settings("w", {"a"});
  settings.witness = true;
  cluster.start_as("w", settings);
  ASSERT_TRUE(cluster.until([&] { return cluster.status("w").role == wire::NodeRole::witness; }));
  cluster.kill("a");
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  EXPECT_EQ(cluster.goose(), "b");
  cluster.kill("b");
  ASSERT_TRUE(cluster.until([&] { return cluster.status("w").cause_code == "no_majority"; }));
  EXPECT_EQ(cluster.status("w").role, wire::NodeRole::witness);
}

}  // namespace
}  // namespace duckduckgoose::node::testing
