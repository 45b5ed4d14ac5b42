#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "cluster/sim_cluster.hpp"
#include "fake/http.hpp"

/// Tests a node that starts on an old copy of its data, such as a virtual machine snapshot.
namespace duckduckgoose::sim {
namespace {

using namespace std::chrono_literals;

struct OldCopies {
  /// Nodes 1 to `founders` bootstrap a cluster together.
  explicit OldCopies(std::size_t founders) {
    settings.listen = "0.0.0.0";
    for (std::size_t i = 1; i <= founders; ++i) {
      settings.join.push_back("10.0.0." + std::to_string(i) + ":4001");
    }
    settings.expect = static_cast<unsigned>(founders);
    settings.insecure = true;
    for (std::size_t i = 0; i < founders; ++i) cluster.start(cluster.add(settings));
    settings.expect.reset();
  }

  /// Backs up n1 while it is the only voter, adds two more voters, and then kills n1.
  void copy_lone_voter() {
    cluster.run_for(2s);
    cluster.back_up(0);
    for (int i = 0; i < 2; ++i) cluster.start(cluster.add(settings));
    ASSERT_TRUE(cluster.run_until([&] { return cluster.status(0).voters == 3U; }, 10s));
    cluster.run_for(2s);
    cluster.kill(0);
    ASSERT_TRUE(cluster.run_until([&] { return cluster.goose().has_value(); }, 10s));
  }

  node::Settings settings;
  SimCluster cluster{1};
};

// If the restored node joined the cluster again, it could vote twice in the same election.
TEST(OldCopy, from_before_the_bootstrap_is_rejected) {
  OldCopies it{3};
  for (std::size_t place = 0; place < 3; ++place) it.cluster.back_up(place);
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s));
  it.cluster.run_for(3s);
  const std::size_t old = (*it.cluster.goose() + 1) % 3;
  it.cluster.restore(old);
  it.cluster.start(old);
  it.cluster.run_for(5s);
  EXPECT_FALSE(it.cluster.status(old).cluster_id);
  EXPECT_NE(it.cluster.status(old).cause.find("`duckduckgoose reset`"), std::string::npos)
      << it.cluster.status(old).cause;
}

// The restored node believes that it is still the only voter. Because a client once relied on its
// lease, it waits after startup instead of leading immediately.
TEST(OldCopy, of_a_former_single_voter_never_leads_if_it_once_granted_a_hold) {
  OldCopies it{1};
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s));
  fake::ask({.from = it.cluster[0].machine,
             .to = it.cluster[0].machine,
             .port = 4001,
             .target = "/status?hold=1"},
            10s, [](const auto& /*answer*/) {});
  it.copy_lone_voter();
  it.cluster.restore(0);
  for (int i = 0; i < 100; ++i) {
    it.cluster.run_for(50ms);
    ASSERT_EQ(it.cluster.status(0).mode, wire::Mode::duck);
  }
}

// The restored node becomes a leader immediately, in the same term as the real goose.
TEST(OldCopy, of_a_former_single_voter_steps_down_soon_if_it_never_granted_a_hold) {
  OldCopies it{1};
  it.copy_lone_voter();
  it.cluster.restore(0);
  it.cluster.run_for(3s);
  for (int i = 0; i < 100; ++i) {
    it.cluster.run_for(50ms);
    ASSERT_EQ(it.cluster.status(0).mode, wire::Mode::duck);
  }
}

// An observer that joins later has never seen the original node, so it cannot tell that the
// restored node is running on old data.
TEST(OldCopy, does_not_displace_the_goose_through_a_newly_joined_observer) {
  OldCopies it{1};
  it.copy_lone_voter();
  it.settings.join = {"10.0.0.1:4001", "10.0.0.2:4001", "10.0.0.3:4001"};
  it.settings.observer = true;
  it.cluster.start(it.cluster.add(it.settings));
  it.cluster.run_for(3s);
  const auto goose = it.cluster.goose();
  it.cluster.restore(0);
  for (int i = 0; i < 2; ++i) {
    it.cluster.run_for(2s);
    it.cluster.kill(0);
    it.cluster.start(0);
  }
  it.cluster.run_for(2s);
  it.cluster.kill(0);
  it.cluster.run_for(60s);
  EXPECT_TRUE(goose);
  EXPECT_EQ(it.cluster.goose(), goose);
}

}  // namespace
}  // namespace duckduckgoose::sim
