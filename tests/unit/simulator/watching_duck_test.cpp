#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "cluster/sim_cluster.hpp"
#include "fake/server_impl.hpp"

/// Nodes look for voters that have another address now, above all a duck that only watches.
namespace duckduckgoose::sim {
namespace {

using namespace std::chrono_literals;

/// Three voters and a duck that only watches. Only the first voter, and nodes that are added later,
/// may be the goose.
struct Watched {
  static constexpr std::size_t goose = 0;
  static constexpr std::size_t watcher = 3;

  explicit Watched(std::vector<std::string> voters = {"10.0.0.1:4001", "10.0.0.2:4001",
                                                      "10.0.0.3:4001"},
                   bool wants_no_vote = false) {
    settings.listen = "0.0.0.0";
    settings.join = std::move(voters);
    settings.insecure = true;
    for (std::size_t place = 0; place < 4; ++place) {
      settings.expect = place < 3 ? std::optional{3U} : std::nullopt;
      settings.witness = place != goose;
      settings.observer = wants_no_vote && place == watcher;
      cluster.add(settings);
      cluster.start(place);
    }
    settings.witness = settings.observer = false;
    EXPECT_TRUE(
        cluster.run_until([&] { return cluster.agree() && cluster.status(3).voters == 3U; }, 10s));
    cluster.run_for(5s);
  }

  void cut_off(std::size_t place) {
    for (const SimCluster::Duck& other : cluster.ducks()) {
      cluster.world.cut(cluster[place].machine, other.machine);
      cluster.world.cut(other.machine, cluster[place].machine);
    }
  }
  [[nodiscard]] bool votes(std::size_t place) {
    const auto members = cluster.status(goose).members;
    const auto id = cluster[place].node->id();
    return std::ranges::any_of(members, [&](const auto& at) { return at.id == id && at.voter; });
  }

  /// These nodes vote from now on, beside the goose.
  void replace_witnesses(std::size_t first, std::size_t second) {
    for (const std::size_t place : {first, second}) {
      cluster.start(place);
      cluster.kill(place == first ? 1 : 2);
      EXPECT_TRUE(cluster.run_until([&] { return votes(place); }, 100s));
    }
  }

  node::Settings settings;
  SimCluster cluster{1};
};

// The goose tells the duck its new address over the old link, which is dead.
TEST(SimCluster, a_duck_that_only_watches_finds_a_goose_whose_machine_has_another_address) {
  Watched it{{"10.0.0.1:4001", "10.0.0.2:4001", "10.0.0.3:4001"}, true};
  it.cluster.move(it.goose);
  it.cluster.run_for(5s);
  EXPECT_EQ(it.cluster.goose(), it.goose);
  EXPECT_TRUE(it.cluster.agree()) << it.cluster.status(it.watcher).cause;
}

// The other voters are dialled by the goose, and so know its new address.
TEST(SimCluster, a_duck_that_only_watches_finds_a_goose_whose_name_still_leads_to_the_old_address) {
  Watched it{{"n1:4001", "n2:4001", "n3:4001"}};
  it.cluster.move(it.goose, 1h);
  it.cluster.run_for(3s);
  EXPECT_FALSE(it.cluster.agree());
  EXPECT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 15s))
      << it.cluster.status(it.watcher).cause;
}

TEST(SimCluster, a_duck_that_was_cut_off_from_the_goose_finds_a_voter_that_has_come_meanwhile) {
  Watched it;
  it.cluster.world.cut(it.cluster[it.goose].machine, it.cluster[it.watcher].machine);
  it.cluster.world.cut(it.cluster[it.watcher].machine, it.cluster[it.goose].machine);
  const std::size_t newcomer = it.cluster.add(it.settings);
  it.cluster.start(newcomer);
  it.cluster.kill(2);
  ASSERT_TRUE(it.cluster.run_until([&] { return it.votes(newcomer); }, 100s));
  it.cluster.kill(it.goose);
  it.cluster.run_for(5s);
  EXPECT_EQ(it.cluster.goose(), newcomer);
  EXPECT_TRUE(it.cluster.agree()) << it.cluster.status(it.watcher).cause;
}

// It was told of the new voters while there was no goose. So it does not know that they vote.
void move_to_new_voters(bool goose_dies_first) {
  Watched it{{"10.0.0.1:4001", "10.0.0.2:4001", "10.0.0.3:4001"}, true};
  const std::size_t first = it.cluster.add(it.settings);
  const std::size_t second = it.cluster.add(it.settings);
  it.cut_off(it.watcher);
  it.replace_witnesses(first, second);
  it.cluster.world.heal_all();
  it.cut_off(first);
  it.cut_off(second);
  it.cluster.run_for(5s);
  for (const std::size_t place : {first, second}) {
    it.cluster.world.heal(it.cluster[place].machine, it.cluster[it.watcher].machine);
    it.cluster.world.heal(it.cluster[it.watcher].machine, it.cluster[place].machine);
  }
  it.cluster.run_for(10s);
  if (goose_dies_first) {
    it.cluster.kill(it.goose);
    it.cluster.run_for(100ms);
  }
  it.cluster.move(it.watcher);
  it.cluster.kill(it.goose);
  it.cluster.world.heal_all();
  EXPECT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 20s))
      << it.cluster.status(it.watcher).cause;
}

TEST(SimCluster, a_duck_finds_a_goose_to_which_it_had_a_link_before_it_got_another_address) {
  move_to_new_voters(false);
}

TEST(SimCluster, a_duck_finds_such_a_goose_also_without_a_link_to_an_old_voter) {
  move_to_new_voters(true);
}

// Both ducks know only voters that are gone. One of them finds a new one by its --join.
TEST(SimCluster, a_duck_finds_the_goose_through_another_duck_that_has_found_it) {
  Watched it{{"10.0.0.1:4001", "10.0.0.2:4001", "10.0.0.3:4001"}, true};
  node::Settings settings = it.settings;
  settings.join = {"10.0.0.1:4001", "10.0.0.4:4001", "10.0.0.6:4001"};
  settings.observer = true;
  const std::size_t other = it.cluster.add(settings);
  it.cluster.start(other);
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s));
  const std::size_t first = it.cluster.add(it.settings);
  const std::size_t second = it.cluster.add(it.settings);
  it.cut_off(it.watcher);
  it.cut_off(other);
  it.cluster.world.heal(it.cluster[other].machine, it.cluster[it.watcher].machine);
  it.cluster.world.heal(it.cluster[it.watcher].machine, it.cluster[other].machine);
  it.replace_witnesses(first, second);
  it.cluster.kill(it.goose);
  it.cluster.run_for(10s);
  it.cluster.world.heal_all();
  EXPECT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 30s))
      << it.cluster.status(it.watcher).cause;
}

// The machines have lost their power, so they did not end their links.
TEST(SimCluster, a_duck_leaves_a_lost_cluster_although_its_links_to_the_old_voters_seem_to_stand) {
  Watched it{{"n1:4001", "n2:4001", "n3:4001"}};
  for (std::size_t place = 0; place < 3; ++place) {
    it.cluster.cut_power(place);
    it.cluster.wipe(place);
    it.cluster.move(place);
    it.cluster.start(place);
  }
  EXPECT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 15s))
      << it.cluster.status(it.watcher).cause;
}

// A thousand strangers may come back at the same time as the voters. Only the record tells a node
// which of them are voters, as long as it has not looked up their names.
TEST(SimCluster, after_a_restart_a_node_still_knows_the_addresses_of_voters_with_names) {
  Watched it{{"n1:4001", "n2:4001", "n3:4001"}};
  it.cluster.kill(0);
  for (std::size_t other = 1; other < 4; ++other) {
    it.cluster.world.cut(it.cluster[0].machine, it.cluster[other].machine);
  }
  it.cluster.start(0);
  it.cluster.run_for(1s);
  const auto server = it.cluster.world.machine(it.cluster[0].machine).listeners.at(4001).lock();
  for (const char* const voter : {"10.0.0.2", "10.0.0.3"}) {
    EXPECT_NE(std::ranges::find(server->first, voter), server->first.end()) << voter;
  }
}

}  // namespace
}  // namespace duckduckgoose::sim
