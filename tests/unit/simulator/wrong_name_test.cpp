#include <gtest/gtest.h>

#include <set>
#include <string>

#include "cluster/sim_cluster.hpp"

/// Tests a DNS error: the host name n2 temporarily resolves to n1's machine. n1 then connects to
/// itself through that name, and might adopt the name as its own.
namespace duckduckgoose::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t seeds = 4;

struct WrongName {
  explicit WrongName(std::uint64_t seed) : cluster{seed} {
    cluster.on_line = [this](std::size_t place, std::string_view line) {
      log += name_of_place(place) + " " + std::string{line};
    };
    node::Settings settings;
    settings.listen = "0.0.0.0";
    settings.join = {"n1:4001", "n2:4001", "n3:4001"};
    settings.expect = 3;
    settings.insecure = true;
    for (int i = 0; i < 3; ++i) cluster.start(cluster.add(settings));
    EXPECT_TRUE(cluster.run_until([&] { return cluster.agree(); }, 10s)) << log;
    cluster.run_for(5s);
    cluster.wipe(0);
    cluster.world.names["n2"].address = "10.0.0.1";
    cluster.start(0);
    EXPECT_TRUE(cluster.run_until([&] { return cluster.agree() && all_vote(); }, 60s)) << log;
    was_wrong = address_of(0) == "n2:4001";
  }

  [[nodiscard]] bool all_vote() {
    for (std::size_t place = 0; place < 3; ++place) {
      if (cluster.status(place).role == wire::NodeRole::observer) return false;
    }
    return true;
  }
  [[nodiscard]] std::string address_of(std::size_t place) { return cluster[place].node->address(); }
  /// True if each voter has its own, correct address. n2 is allowed to keep using its IP address.
  [[nodiscard]] bool addresses_are_right() {
    std::set<std::string> all;
    for (const auto& it : cluster.status(*cluster.goose()).members) all.insert(it.address);
    all.erase(address_of(1) == "10.0.0.2:4001" ? "10.0.0.2:4001" : "n2:4001");
    return all == std::set<std::string>{"n1:4001", "n3:4001"};
  }
  void correct_name() { cluster.world.names["n2"].address = "10.0.0.2"; }

  std::string log;
  SimCluster cluster;
  bool was_wrong = false;
};

TEST(WrongName, is_dropped_once_dns_is_corrected) {
  int wrong = 0;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    WrongName it{seed};
    wrong += it.was_wrong ? 1 : 0;
    it.correct_name();
    const auto is_right = [&] { return it.cluster.agree() && it.addresses_are_right(); };
    EXPECT_TRUE(it.cluster.run_until(is_right, 40s)) << it.address_of(0) << "\n" << it.log;
    EXPECT_EQ(it.address_of(0), "n1:4001");
  }
  EXPECT_GT(wrong, 0)
      << "expected n1 to adopt the wrong host name for at least one seed, or nothing was tested";
}

// The wiped nodes contact n1, the only voter of the recovered cluster. n1 might still be listed
// under the host name n2.
TEST(WrongName, does_not_keep_new_nodes_out_of_a_recovered_cluster) {
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    WrongName it{seed};
    it.cluster.wipe(1);
    it.cluster.wipe(2);
    ASSERT_TRUE(it.cluster.recover(0));
    it.correct_name();
    for (std::size_t place = 0; place < 3; ++place) it.cluster.start(place);
    const auto is_whole = [&] { return it.cluster.agree() && it.all_vote(); };
    EXPECT_TRUE(it.cluster.run_until(is_whole, 60s)) << it.cluster.status(1).cause << "\n"
                                                     << it.log;
    it.cluster.run_for(40s);
    EXPECT_TRUE(it.addresses_are_right()) << it.log;
  }
}

// The voters lose their disks one at a time. All nodes end up as observers of a dead cluster, and
// no host name matches the address under which n2 was a voter.
TEST(WrongName, does_not_trap_nodes_in_a_dead_cluster) {
  int numeric = 0;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    WrongName it{seed};
    numeric += it.address_of(1) == "10.0.0.2:4001";
    it.correct_name();
    it.cluster.wipe(0);
    it.cluster.wipe(1);
    for (std::size_t place = 0; place < 2; ++place) it.cluster.start(place);
    it.cluster.run_for(5s);
    it.cluster.wipe(2);
    it.cluster.start(2);
    EXPECT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 60s)) << it.log;
  }
  EXPECT_GT(numeric, 0);
}

}  // namespace
}  // namespace duckduckgoose::sim
