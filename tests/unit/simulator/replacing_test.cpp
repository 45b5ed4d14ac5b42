#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/sim_cluster.hpp"
#include "fake/http.hpp"

/// Tests hosts that come back without their data and at new addresses, like pods without volumes.
/// DNS keeps returning the old addresses for a while.
namespace duckduckgoose::sim {
namespace {

using namespace std::chrono_literals;

/// A bootstrapped cluster of three nodes that find each other by host name.
class Pods : public ::testing::Test {
 protected:
  void SetUp() override {
    cluster.on_line = [this](std::size_t place, std::string_view line) {
      log += name_of_place(place) + " " + std::string{line};
    };
    settings.listen = "0.0.0.0";
    settings.insecure = true;
    settings.join = {"n1:4001", "n2:4001", "n3:4001"};
    settings.expect = 3;
    for (int i = 0; i < 3; ++i) cluster.start(cluster.add(settings));
    ASSERT_TRUE(cluster.run_until([&] { return cluster.agree(); }, 10s)) << log;
    cluster.run_for(5s);
  }

  net::Response readiness(std::size_t place) { return ask(place, net::Method::get, "/readyz"); }

  net::Response ask(std::size_t place, net::Method method, const std::string& target) {
    std::optional<net::Response> answer;
    bool is_over = false;
    const auto machine = cluster[place].machine;
    fake::ask({.from = machine, .to = machine, .port = 4001, .method = method, .target = target},
              10s, [&](std::optional<net::Response> got) {
                answer = std::move(got);
                is_over = true;
              });
    while (!is_over) cluster.world.run_once();
    return answer.value_or(net::Response{.status = 0});
  }

  /// Restarts the host at a new address and without its data.
  void replace(std::size_t place, Duration name_kept, bool is_known_at_home) {
    cluster.stop(place);
    ASSERT_TRUE(cluster.run_until([&] { return !cluster[place].lives(); }, 10s));
    cluster.wipe(place);
    cluster.move(place, name_kept);
    cluster.world.names[name_of_place(place)].is_known_at_home = is_known_at_home;
    cluster.start(place);
  }

  bool votes(std::size_t place, NodeId id) {
    const auto members = cluster.status(place).members;
    return std::ranges::any_of(members, [id](const auto& it) { return it.id == id && it.voter; });
  }

  std::string log;
  node::Settings settings;
  SimCluster cluster{1};
};

// The goose cannot resolve the host name to the new address yet. However, the new node has
// connected to itself through that name, and reports this to the goose.
TEST_F(Pods, replace_their_old_node_immediately_if_they_can_resolve_their_own_name) {
  const std::size_t goose = *cluster.goose();
  const std::size_t lost = goose == 2 ? 1 : 2;
  const NodeId old = cluster[lost].node->id();
  replace(lost, 30s, true);
  ASSERT_TRUE(cluster.run_until([&] { return readiness(lost).status == 200; }, 5s)) << log;
  EXPECT_FALSE(votes(goose, old)) << log;
  EXPECT_TRUE(votes(goose, cluster[lost].node->id())) << log;
}

// A rolling update stops the next pod as soon as the replaced pod is ready. If the old node were
// still a voter at that point, two of three voters would be down.
TEST_F(Pods, are_not_ready_while_their_old_node_is_still_a_voter) {
  const std::size_t goose = *cluster.goose();
  const std::size_t lost = goose == 2 ? 1 : 2;
  const NodeId old = cluster[lost].node->id();
  replace(lost, 25s, false);
  cluster.world.names[name_of_place(lost)]
      .address_before.clear();  // the name does not resolve for those 25 s
  const auto follows = [&] { return cluster.status(lost).goose.has_value(); };
  ASSERT_TRUE(cluster.run_until(follows, 20s)) << log;
  const net::Response answer = readiness(lost);
  EXPECT_EQ(answer.status, 503U);
  const std::string why = "is waiting to replace the node that previously ran on this host";
  EXPECT_NE(answer.body.find(why), std::string::npos) << answer.body;
  EXPECT_NE(cluster.status(lost).cause.find(why), std::string::npos) << cluster.status(lost).cause;
  ASSERT_TRUE(cluster.run_until([&] { return readiness(lost).status == 200; }, 18s)) << log;
  EXPECT_FALSE(votes(goose, old)) << log;
  EXPECT_EQ(cluster.status(goose).voters_connected, 3U) << log;
  EXPECT_EQ(cluster.status(lost).cause.find(why), std::string::npos);
  // The node has learned its host name by now, so its own replacement will be recognised
  // immediately.
  cluster.run_for(5s);
  EXPECT_EQ(cluster.status(lost).address, name_of_place(lost) + ":4001");
}

// Two nodes leave and come back at new addresses, and cannot resolve each other's names. Each finds
// the goose, which is the only voter. The goose promotes both at the same time, and then stops.
TEST_F(Pods, elect_a_new_goose_even_if_they_cannot_resolve_each_other) {
  const std::size_t goose = *cluster.goose();
  std::vector<std::size_t> others{0, 1, 2};
  std::erase(others, goose);
  for (const std::size_t place : others) {
    EXPECT_EQ(ask(place, net::Method::post, "/leave").status, 200U) << log;
  }
  for (const std::size_t place : others) replace(place, 60s, true);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.status(goose).voters == 3U; }, 10s)) << log;
  cluster.run_for(1s);
  cluster.stop(goose);
  // The old goose votes for one of the two new voters before it exits. The winner then needs the
  // other new voter to renew its lease.
  ASSERT_TRUE(cluster.run_until([&] { return !cluster[goose].lives(); }, 5s)) << log;
  cluster.run_for(5s);
  EXPECT_TRUE(cluster.goose() && cluster.agree()) << log;
}

// n4 advertises another node's address by mistake. If n4 could replace that node, the node would
// lose its vote whenever it restarted.
TEST_F(Pods, do_not_lose_their_votes_to_a_node_that_claims_their_address) {
  const std::size_t goose = *cluster.goose();
  const std::size_t away = goose == 2 ? 1 : 2;
  const NodeId id = cluster[away].node->id();
  node::Settings wrong = settings;
  wrong.expect.reset();
  wrong.advertise = name_of_place(away) + ":4001";
  const std::size_t other = cluster.add(wrong);
  cluster.start(other);
  ASSERT_TRUE(cluster.run_until([&] { return readiness(other).status == 200; }, 10s)) << log;
  cluster.kill(away);
  cluster.run_for(20s);
  cluster.start(away);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.agree(); }, 5s)) << log;
  EXPECT_EQ(cluster[away].node->id(), id);
  EXPECT_TRUE(votes(goose, id)) << log;
}

// The cluster already has enough voters, so the new node stays an observer. It must still become
// ready.
TEST_F(Pods, that_remain_observers_become_ready_after_a_delay_and_stay_ready) {
  settings.expect.reset();
  const std::size_t watcher = cluster.add(settings);
  cluster.start(watcher);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.status(watcher).goose.has_value(); }, 5s))
      << log;
  EXPECT_EQ(readiness(watcher).status, 503U)
      << "expected the new observer not to be ready yet, because it might still become a voter";
  EXPECT_TRUE(cluster.run_until([&] { return readiness(watcher).status == 200; }, 2s)) << log;
  cluster.run_for(200ms);  // lets the observer get another heartbeat
  cluster.kill(0);
  cluster.kill(1);
  cluster.run_for(5s);
  ASSERT_FALSE(cluster.goose());
  EXPECT_EQ(readiness(watcher).status, 200U)
      << "expected the observer to stay ready after the cluster lost quorum";
}

TEST_F(Pods, that_restart_with_their_data_are_ready_as_soon_as_they_know_the_goose) {
  const std::size_t away = *cluster.goose() == 2 ? 1 : 2;
  cluster.kill(away);
  cluster.run_for(1s);
  cluster.start(away);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.status(away).goose.has_value(); }, 5s)) << log;
  EXPECT_EQ(readiness(away).status, 200U);
}

}  // namespace
}  // namespace duckduckgoose::sim
