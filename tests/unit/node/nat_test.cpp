#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <optional>
#include <set>
#include <string>

#include "cluster/sim_cluster.hpp"
#include "fake/http.hpp"
#include "wire/history.hpp"
#include "wire/ids.hpp"
#include "wire/names_status.hpp"

/// Two machines (n1 and n2) and a witness (n3), with NAT and 50 ms of delay between them.
namespace duckduckgoose::node::testing {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

using Places = std::set<fake::MachineIndex>;
using StartOrder = std::array<std::size_t, 3>;

struct NatCluster {
  static constexpr std::size_t witness = 2;

  explicit NatCluster(const Places& behind_nat, std::uint64_t seed = 1) : nodes{seed} {
    nodes.on_line = [this](std::size_t, std::string_view line) { log += line; };
    for (std::size_t place = 0; place <= witness; ++place) {
      Settings settings;
      settings.listen = "0.0.0.0";
      settings.insecure = true;
      settings.join = {"n1:4001", "n2:4001", "n3:4001"};
      settings.expect = 3;
      settings.witness = place == witness;
      nodes.add(std::move(settings));
    }
    nodes.world.behind_nat = behind_nat;
    nodes.world.faults.delay_min = nodes.world.faults.delay_max = 50ms;
  }
  NatCluster(const NatCluster&) = delete;
  NatCluster& operator=(const NatCluster&) = delete;
  ~NatCluster() {
    if (::testing::Test::HasFailure()) std::fprintf(stderr, "%s", log.c_str());
  }

  /// Starts the nodes up to 30 s apart, and then calls becomes_whole().
  [[nodiscard]] bool start(const StartOrder& order = {0, 1, 2}) {
    for (const std::size_t place : order) {
      nodes.run_for(nodes.world.prng.up_to(nodes.world.prng.below(2) == 0 ? 1s : 30s));
      EXPECT_TRUE(nodes.start(place));
    }
    return becomes_whole();
  }

  /// Waits until every node uses its name from --join, follows the goose and sees three voters.
  [[nodiscard]] bool becomes_whole(Duration limit = 20s) {
    const auto is_complete = [this](std::size_t place) {
      const wire::Status status = nodes.status(place);
      return status.voters_connected == 3U && status.address == sim::name_of_place(place) + ":4001";
    };
    return nodes.run_until(
        [&] { return nodes.agree() && std::ranges::all_of(StartOrder{0, 1, 2}, is_complete); },
        limit);
  }

  /// The response of the node at `place` to a GET request from its own machine.
  [[nodiscard]] net::Response get(std::size_t place, const std::string& target) {
    std::optional<net::Response> answer;
    fake::ask({.from = place, .to = place, .port = 4001, .target = target}, 10s,
              [&](std::optional<net::Response> it) { answer = std::move(it); });
    EXPECT_TRUE(nodes.run_until([&] { return answer.has_value(); }, 11s));
    return answer ? *std::move(answer) : net::Response{.status = 0};
  }

  /// Asks n1 whether the node at `from` can open a new connection to the node at `to`.
  [[nodiscard]] net::Response reach(std::size_t from, std::size_t to) {
    return get(0, "/peers/" + wire::to_text(nodes.status(from).id) + "/reach/" +
                      wire::to_text(nodes.status(to).id));
  }

  std::string log;  ///< Declared first, because the nodes log until they are destroyed.
  sim::SimCluster nodes;
};

class BehindNat : public ::testing::TestWithParam<Places> {};
INSTANTIATE_TEST_SUITE_P(Nat, BehindNat, ::testing::Values(Places{2}, Places{0, 1}),
                         [](const auto& it) { return it.index == 0 ? "witness" : "pair"; });

TEST_P(BehindNat, nodes_bootstrap_and_restart_in_any_order) {
  StartOrder order{0, 1, 2};
  for (std::uint64_t seed = 1; seed <= 18; ++seed) {
    std::ranges::next_permutation(order);
    NatCluster cluster{GetParam(), seed};
    ASSERT_TRUE(cluster.start(order)) << "expected the cluster to bootstrap, seed " << seed;
    const auto id = cluster.nodes.status(0).cluster_id;
    for (const std::size_t place : order) cluster.nodes.cut_power(place);
    ASSERT_TRUE(cluster.start(order))
        << "expected the cluster to re-form after a power cut, seed " << seed;
    EXPECT_EQ(cluster.nodes.status(0).cluster_id, id);
  }
}

TEST_P(BehindNat, any_node_is_replaced_after_losing_its_disk) {
  NatCluster cluster{GetParam()};
  ASSERT_TRUE(cluster.start());
  const auto id = cluster.nodes.status(0).cluster_id;
  for (const std::size_t place : StartOrder{0, 1, 2}) {
    cluster.nodes.wipe(place);
    ASSERT_TRUE(cluster.nodes.start(place));
    ASSERT_TRUE(cluster.becomes_whole(60s))
        << "expected all three nodes to be connected voters again after wiping n" << place + 1;
    EXPECT_EQ(cluster.nodes.status(place).cluster_id, id);
  }
}

// The witness still has the first cluster, so the pair must not create a second one.
TEST_P(BehindNat, pair_that_lost_both_disks_does_not_create_a_second_cluster) {
  NatCluster cluster{GetParam()};
  ASSERT_TRUE(cluster.start());
  const auto id = cluster.nodes.status(0).cluster_id;
  for (const std::size_t place : {0U, 1U}) cluster.nodes.wipe(place);
  for (const std::size_t place : {0U, 1U}) ASSERT_TRUE(cluster.nodes.start(place));
  cluster.nodes.run_for(60s);
  for (const std::size_t place : {0U, 1U}) EXPECT_EQ(cluster.nodes.status(place).cluster_id, id);
  EXPECT_FALSE(cluster.nodes.goose());
}

TEST_P(BehindNat, ten_minute_witness_outage_does_not_change_the_token_or_the_witness_id) {
  NatCluster cluster{GetParam()};
  ASSERT_TRUE(cluster.start());
  const auto token = cluster.nodes.status(0).token;
  const NodeId witness = cluster.nodes.status(NatCluster::witness).id;
  cluster.nodes.cut_power(NatCluster::witness);
  cluster.nodes.run_for(10min);
  ASSERT_TRUE(cluster.nodes.start(NatCluster::witness));
  ASSERT_TRUE(cluster.becomes_whole());
  EXPECT_EQ(cluster.nodes.status(0).token, token);
  EXPECT_EQ(cluster.nodes.status(NatCluster::witness).id, witness);
}

TEST_P(BehindNat, node_relays_queries_to_a_connected_node) {
  NatCluster cluster{GetParam()};
  ASSERT_TRUE(cluster.start());
  const NodeId id = cluster.nodes.status(NatCluster::witness).id;
  const std::string peer = "/peers/" + wire::to_text(id);
  const auto status = wire::parse_status(cluster.get(0, peer + "/status").body);
  ASSERT_TRUE(status);
  EXPECT_EQ(status->id, id);
  EXPECT_TRUE(status->diagnostics);
  EXPECT_TRUE(wire::parse_history(cluster.get(0, peer + "/history").body));
  EXPECT_TRUE(wire::parse_names(cluster.get(0, peer + "/names").body));
  for (const std::string& bad : {peer, peer + "/metrics", std::string{"/peers/n3/status"}}) {
    EXPECT_EQ(cluster.get(0, bad).status, 400U) << bad;
  }
  cluster.nodes.freeze(NatCluster::witness);
  EXPECT_THAT(cluster.get(0, peer + "/status").body, HasSubstr("did not respond"));
  cluster.nodes.kill(NatCluster::witness);
  cluster.nodes.run_for(1s);
  EXPECT_THAT(cluster.get(0, peer + "/status").body, HasSubstr("not connected to n3:4001"));
}

TEST(LostAddress, is_reported_by_a_voter_that_still_announces_it) {
  for (const bool is_explicit : {false, true}) {
    NatCluster cluster{{}};
    for (sim::SimCluster::Duck& it : cluster.nodes.ducks())
      it.settings.join = {"10.0.0.1:4001", "10.0.0.2:4001", "10.0.0.3:4001"};
    if (is_explicit) cluster.nodes[1].settings.advertise = "10.0.0.2:4001";
    for (const std::size_t place : StartOrder{0, 1, 2}) ASSERT_TRUE(cluster.nodes.start(place));
    const auto diagnostics = [&](std::size_t place) {
      return wire::parse_status(cluster.get(place, "/status?figures").body)
          .value()
          .diagnostics.value();
    };
    cluster.nodes.run_for(20s);
    EXPECT_FALSE(diagnostics(1).lacks_address);
    cluster.nodes.cut_power(1);
    cluster.nodes.move(1);
    ASSERT_TRUE(cluster.nodes.start(1));
    cluster.nodes.run_for(20s);
    ASSERT_TRUE(cluster.nodes.agree());
    EXPECT_EQ(diagnostics(1).lacks_address, !is_explicit);
    EXPECT_FALSE(diagnostics(0).lacks_address);
    EXPECT_THAT(diagnostics(0).seen_directly, ::testing::Contains(cluster.nodes.status(1).id));
  }
}

TEST_P(BehindNat, connection_test_tells_which_direction_is_open_and_leaves_the_links_alone) {
  NatCluster cluster{GetParam()};
  ASSERT_TRUE(cluster.start());
  cluster.nodes.run_for(60s);
  const std::string log = cluster.log;
  for (const std::size_t from : StartOrder{0, 1, 2}) {
    for (const std::size_t to : {(from + 1) % 3, (from + 2) % 3}) {
      const auto reach = wire::parse_reach(cluster.reach(from, to).body);
      ASSERT_TRUE(reach);
      EXPECT_EQ(reach->reached, cluster.nodes.world.may_dial(from, to))
          << "from n" << from + 1 << " to n" << to + 1;
    }
  }
  cluster.nodes.run_for(10s);
  EXPECT_EQ(cluster.log, log);
}

TEST(ConnectionTest, has_no_verdict_on_a_stalled_voter_and_dials_nothing_but_voters) {
  NatCluster cluster{{}};
  ASSERT_TRUE(cluster.start());
  const std::string path = "/peers/" + wire::to_text(cluster.nodes.status(0).id) + "/reach/";
  EXPECT_EQ(cluster.get(0, path + "n3:4001").status, 400U);
  EXPECT_EQ(cluster.get(0, path + wire::to_text(NodeId{7})).status, 404U);
  cluster.nodes.freeze(NatCluster::witness);
  EXPECT_EQ(cluster.reach(0, NatCluster::witness).status, 503U);
}

TEST(ConnectionTest, fails_if_the_address_leads_to_a_different_node) {
  NatCluster cluster{{NatCluster::witness}};
  ASSERT_TRUE(cluster.start());
  cluster.nodes.world.names["n3"].address = "10.0.0.2";
  EXPECT_THAT(cluster.reach(0, NatCluster::witness).body, HasSubstr(R"("reached":false)"));
}

TEST(WitnessBehindNat, reveals_a_split_brain_by_dialling_in) {
  for (const bool has_new_id : {false, true}) {  // after `recover`, or after `reset` and `init`
    NatCluster cluster{{NatCluster::witness}};
    ASSERT_TRUE(cluster.start());
    cluster.nodes.cut_power(0);
    cluster.nodes.world.cut(0, 1);
    cluster.nodes.world.cut(1, 0);
    cluster.nodes.run_for(10s);
    ASSERT_TRUE(cluster.nodes.recover(0));
    ASSERT_TRUE(cluster.nodes.rewrite(0, [&](Record record) {
      if (has_new_id) record.node.id = record.config.members.front().id = NodeId{7};
      return count_start(std::move(record));
    }));
    ASSERT_TRUE(cluster.nodes.start(0));
    cluster.nodes.run_for(10s);
    EXPECT_THAT(cluster.get(0, "/status?figures").body,
                HasSubstr(R"("foreign_node":{"address":"n3:4001")"));
    cluster.nodes.cut_power(NatCluster::witness);
    cluster.nodes.run_for(61s);
    EXPECT_FALSE(cluster.get(0, "/status?figures").body.contains("foreign_node"));
  }
}

TEST(WitnessBehindNat, makes_a_reinstalled_pair_advise_a_reset_once_it_has_been_reset_itself) {
  NatCluster cluster{{NatCluster::witness}};
  ASSERT_TRUE(cluster.start());
  const auto id = cluster.nodes.status(0).cluster_id;
  for (const std::size_t place : {0U, 1U}) cluster.nodes.wipe(place);
  for (const std::size_t place : {0U, 1U}) ASSERT_TRUE(cluster.nodes.start(place));
  cluster.nodes.run_for(30s);
  cluster.nodes.wipe(NatCluster::witness);
  cluster.nodes.run_for(10s);
  EXPECT_FALSE(cluster.nodes.status(0).cause.contains("duckduckgoose reset"))
      << "expected no advice to reset, because n3 might only be down; got: "
      << cluster.nodes.status(0).cause;
  ASSERT_TRUE(cluster.nodes.start(NatCluster::witness));
  cluster.nodes.run_for(60s);
  EXPECT_THAT(cluster.nodes.status(0).cause, HasSubstr("duckduckgoose reset"));
  EXPECT_FALSE(cluster.nodes.status(0).cause.contains("recover"));
  EXPECT_EQ(cluster.nodes.status(0).cluster_id, id)
      << "expected n1 to stay in its cluster despite the hello from the wiped witness";
  for (const std::size_t place : StartOrder{0, 1, 2}) cluster.nodes.wipe(place);
  EXPECT_TRUE(cluster.start());
}

}  // namespace
}  // namespace duckduckgoose::node::testing
