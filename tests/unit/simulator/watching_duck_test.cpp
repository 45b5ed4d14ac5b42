#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "cluster/sim_cluster.hpp"
#include "fake/server_impl.hpp"

/// Tests how nodes, especially observers, find voters whose addresses have changed.
namespace duckduckgoose::sim {
namespace {

using namespace std::chrono_literals;

/// Three voters and one observer. Only the first voter and nodes that are added later can become
/// the goose.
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

  /// Restarts a voter that can reach only the observer, and that therefore dials it.
  void strand_with_watcher(std::size_t voter) {
    cluster.stop(voter);
    cluster.run_for(1s);
    cut_off(voter);
    cluster.world.heal(cluster[voter].machine, cluster[watcher].machine);
    cluster.world.heal(cluster[watcher].machine, cluster[voter].machine);
    cluster.start(voter);
    cluster.run_for(5s);
  }

  /// Replaces the two witness voters with these nodes.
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

// The goose announces its new address to the observer over the old connection, which is dead.
TEST(SimCluster, an_observer_finds_a_goose_whose_address_has_changed) {
  Watched it{{"10.0.0.1:4001", "10.0.0.2:4001", "10.0.0.3:4001"}, true};
  it.cluster.move(it.goose);
  it.cluster.run_for(5s);
  EXPECT_EQ(it.cluster.goose(), it.goose);
  EXPECT_TRUE(it.cluster.agree()) << it.cluster.status(it.watcher).cause;
}

// The goose connects to the other voters, so the observer can learn its new address from them.
TEST(SimCluster, an_observer_finds_a_goose_whose_dns_record_is_stale) {
  Watched it{{"n1:4001", "n2:4001", "n3:4001"}};
  it.cluster.move(it.goose, 1h);
  it.cluster.run_for(3s);
  EXPECT_FALSE(it.cluster.agree());
  EXPECT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 15s))
      << it.cluster.status(it.watcher).cause;
}

TEST(SimCluster, a_duck_partitioned_from_the_goose_finds_a_voter_that_was_added_meanwhile) {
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

// Replaces two voters, changes the observer's address, and expects the observer to find the next
// goose. The observer first meets the new nodes while there is no goose, so it does not know that
// they are voters.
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

TEST(SimCluster, an_observer_finds_the_new_voters_if_it_moves_before_the_goose_dies) {
  move_to_new_voters(false);
}

TEST(SimCluster, an_observer_finds_the_new_voters_if_it_moves_after_the_goose_dies) {
  move_to_new_voters(true);
}

// Only the observer can tell the voter where the others are, but their connection is dead.
void move_all_voters(Duration stranded_for) {
  Watched it{{"10.0.0.1:4001", "10.0.0.2:4001", "10.0.0.3:4001"}, true};
  constexpr std::size_t lost = 2;
  it.strand_with_watcher(lost);
  it.cluster.run_for(stranded_for);
  it.cut_off(lost);
  for (std::size_t voter = 0; voter < 3; ++voter) {
    it.cluster.move(voter);
    it.cluster.run_for(2s);
  }
  it.cluster.world.heal_all();
  EXPECT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s))
      << it.cluster.status(lost).cause;
}

TEST(SimCluster, a_voter_that_has_moved_redials_the_observer_through_which_it_finds_the_others) {
  move_all_voters(0s);
}

// By then the warnings about the missing goose, which also start dials, are a minute apart.
TEST(SimCluster, a_voter_redials_a_silent_observer_even_after_a_long_time_without_a_goose) {
  move_all_voters(1min);
}

TEST(SimCluster, a_voter_without_a_goose_keeps_its_connection_to_a_distant_observer) {
  Watched it{{"10.0.0.1:4001", "10.0.0.2:4001", "10.0.0.3:4001"}, true};
  constexpr std::size_t lost = 2;
  it.strand_with_watcher(lost);
  fake::World& world = it.cluster.world;
  world.routes[{it.cluster[lost].machine, it.cluster[it.watcher].machine}] = {.delay = 100ms};
  const std::uint64_t before = world.tally.connections;
  it.cluster.run_for(10s);
  EXPECT_EQ(world.tally.connections, before);
}

TEST(SimCluster, a_voter_that_has_a_goose_does_not_ping_an_observer_that_it_has_dialled) {
  Watched it{{"10.0.0.1:4001", "10.0.0.2:4001", "10.0.0.3:4001"}, true};
  it.strand_with_watcher(2);
  it.cluster.kill(1);  // While a voter is missing, the observer's address remains a dial target.
  it.cluster.world.heal_all();
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s));
  it.cluster.run_for(5s);
  it.cluster.freeze(it.watcher);
  it.cluster.run_for(5s);
  const auto members = it.cluster.status(2).members;
  const auto seen = std::ranges::find_if(members, [](const auto& at) { return !at.voter; });
  ASSERT_NE(seen, members.end());
  EXPECT_TRUE(seen->connected) << "expected no ping, and therefore no unanswered ping";
}

// There can be a thousand observers, and the voters are busy with the election.
TEST(SimCluster, a_voter_without_a_goose_does_not_ping_observers_that_it_has_not_dialled) {
  Watched it{{"10.0.0.1:4001", "10.0.0.2:4001", "10.0.0.3:4001"}, true};
  it.cluster.freeze(it.watcher);
  it.cluster.kill(it.goose);
  it.cluster.run_for(1s);
  fake::World& world = it.cluster.world;
  world.cut(it.cluster[1].machine, it.cluster[it.watcher].machine);
  const std::uint64_t before = world.tally.lost;
  it.cluster.run_for(5s);
  EXPECT_EQ(world.tally.lost, before);
}

// Two observers know only voters that no longer exist. One of the observers finds a new voter
// through its --join list.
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

// The voters' machines lose power, so their connections to the duck are never closed.
TEST(SimCluster, a_duck_leaves_a_lost_cluster_despite_half_open_connections_to_its_voters) {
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

// A thousand other nodes might reconnect at the same time as the voters. Until a node has resolved
// the voters' host names, only its state file tells it which addresses belong to voters.
TEST(SimCluster, a_restarted_node_remembers_the_ip_addresses_of_voters_with_host_names) {
  Watched it{{"n1:4001", "n2:4001", "n3:4001"}};
  it.cluster.kill(0);
  for (std::size_t other = 1; other < 4; ++other) {
    it.cluster.world.cut(it.cluster[0].machine, it.cluster[other].machine);
  }
  it.cluster.start(0);
  it.cluster.run_for(1s);
  const auto server = it.cluster.world.machine(it.cluster[0].machine).listeners.at(4001).lock();
  for (const char* const voter : {"10.0.0.2", "10.0.0.3"}) {
    EXPECT_NE(std::ranges::find(server->voter_addresses, voter), server->voter_addresses.end())
        << voter;
  }
}

}  // namespace
}  // namespace duckduckgoose::sim
