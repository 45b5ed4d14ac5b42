#include "cluster/sim_cluster.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "fake/connection.hpp"
#include "fake/http.hpp"

namespace duckduckgoose::sim {
namespace {

using namespace std::chrono_literals;

/// Three nodes that found a cluster together, as the README has it.
struct ThreeNodes {
  explicit ThreeNodes(std::uint64_t seed) : cluster{seed} {
    cluster.on_line = [this](std::size_t place, std::string_view line) {
      const auto at = cluster.world.now().time_since_epoch() / 1us;
      log += std::to_string(at) + " " + std::to_string(place) + " " + std::string{line};
    };
    node::Settings settings;
    settings.listen = "0.0.0.0";
    settings.join = {"10.0.0.1:4001", "10.0.0.2:4001", "10.0.0.3:4001"};
    settings.expect = 3;
    settings.insecure = true;
    for (int i = 0; i < 3; ++i) cluster.add(settings);
    for (std::size_t place = 0; place < 3; ++place) cluster.start(place);
  }

  /// This happens at the next call of each node, when nothing has had to be saved for a while.
  void fail_disks(datadir::FakeDisk::Fault fault) {
    cluster.run_for(30s);
    for (const SimCluster::Duck& duck : cluster.ducks()) {
      datadir::FakeDisk& disk = cluster.world.machine(duck.machine).disk;
      fault.call = static_cast<int>(disk.calls().size()) + 1;
      disk.plan(fault);
    }
  }

  std::string log;
  SimCluster cluster;
};

TEST(SimCluster, founds_a_cluster_and_replaces_a_goose_that_was_killed) {
  ThreeNodes it{1};
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s)) << it.log;
  const std::size_t first = *it.cluster.goose();
  const auto before = it.cluster.status(first);
  EXPECT_EQ(before.voters, 3U);
  it.cluster.kill(first);
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s)) << it.log;
  EXPECT_GT(it.cluster.status(*it.cluster.goose()).token, before.token);

  EXPECT_TRUE(it.cluster.start(first));
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s)) << it.log;
  EXPECT_EQ(it.cluster.status(first).starts, 2U);
}

// A vote needs the saves of the candidate and of the voter: longer than half the promise.
TEST(SimCluster, elects_a_goose_although_the_promise_is_too_short_for_the_disks) {
  ThreeNodes it{1};
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s)) << it.log;
  it.cluster.world.faults.save_time = 20ms;
  const std::size_t first = *it.cluster.goose();
  fake::ask({.from = it.cluster[0].machine,
             .to = it.cluster[first].machine,
             .port = 4001,
             .method = net::Method::post,
             .target = "/settings",
             .body = R"({"promise_ms":50})"},
            10s, [](const auto& /*answer*/) {});
  const auto is_set = [&] { return it.cluster.status(first).promise_ms == 50U; };
  ASSERT_TRUE(it.cluster.run_until(is_set, 10s)) << it.log;
  it.cluster.run_for(5s);
  it.cluster.kill(*it.cluster.goose());
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 5s)) << it.log;
  const std::size_t second = *it.cluster.goose();
  it.cluster.run_for(10s);
  EXPECT_EQ(it.cluster.goose(), second) << it.log;
}

// Somebody starts an up-to-date copy of the goose on another machine, which is cut off at first.
// Then the voters turn to the copy. They must not elect it before the lease of the goose has ended.
TEST(SimCluster, a_copy_of_the_goose_does_not_lead_beside_it) {
  ThreeNodes it{1};
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s)) << it.log;
  const std::size_t goose = *it.cluster.goose();
  const std::size_t copy = it.cluster.add(it.cluster[goose].settings);
  fake::World& world = it.cluster.world;
  world.machine(it.cluster[copy].machine).disk =
      world.machine(it.cluster[goose].machine).disk.after_kill();
  for (std::size_t place = 0; place < 3; ++place) {
    world.cut(it.cluster[copy].machine, it.cluster[place].machine);
  }
  it.cluster.start(copy);
  it.cluster.run_for(900ms);
  world.heal_all();
  const auto leads = [&](std::size_t place) {
    return it.cluster[place].lives() && it.cluster.status(place).mode == wire::Mode::goose;
  };
  for (int ms = 0; ms < 3000; ++ms) {
    it.cluster.run_for(1ms);
    ASSERT_FALSE(leads(goose) && leads(copy)) << it.log;
  }
  EXPECT_TRUE(it.cluster.goose()) << it.log;
  // The voters refuse the original now. It asks them again and again, but not as fast as it can.
  EXPECT_LT(world.tally.sent, 3000U) << it.log;
}

// Nothing has to be saved while nothing happens. But an election needs the disks of a majority.
TEST(SimCluster, a_voter_whose_disk_has_died_ends_before_its_vote_is_needed) {
  ThreeNodes it{1};
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s)) << it.log;
  it.fail_disks({.how = datadir::FakeDisk::Fault::How::power_off});
  it.cluster.run_for(10min);
  ASSERT_TRUE(it.cluster.goose()) << "a majority goes on without disks, as long as it can";
  EXPECT_EQ(it.cluster.status(*it.cluster.goose()).voters_connected, 2U) << it.log;
}

// Without an open file or memory a write fails, too. But that may be over in a moment.
TEST(SimCluster, a_voter_that_has_too_many_open_files_for_a_moment_stays) {
  ThreeNodes it{1};
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s)) << it.log;
  it.fail_disks({.error = std::errc::too_many_files_open});
  it.cluster.run_for(10min);
  ASSERT_TRUE(it.cluster.goose()) << it.log;
  EXPECT_EQ(it.cluster.status(*it.cluster.goose()).voters_connected, 3U) << it.log;
}

// A duck starts again, and the goose saves its new start when there is time for that. But the last
// save took so long that another one could cost the goose its lease. So it waits for a while.
TEST(SimCluster, a_goose_with_a_slow_disk_does_not_save_what_can_wait) {
  ThreeNodes it{1};
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s)) << it.log;
  it.cluster.run_for(30s);
  const std::size_t goose = *it.cluster.goose();
  fake::World& world = it.cluster.world;
  const Duration usual = std::exchange(world.faults.save_time, 300ms);
  const std::uint64_t saves = world.tally.saves;
  fake::ask({.from = it.cluster[goose].machine,
             .to = it.cluster[goose].machine,
             .port = 4001,
             .method = net::Method::post,
             .target = "/settings",
             .body = R"({"replace_after_ms":20000})"},
            10s, [](const auto& /*answer*/) {});
  while (world.tally.saves == saves) world.run_once();
  world.faults.save_time = usual;
  const std::size_t duck = goose == 0 ? 1 : 0;
  it.cluster.kill(duck);
  it.cluster.start(duck);

  const auto whole_saves = [&] {
    const auto& calls = world.machine(it.cluster[goose].machine).disk.calls();
    return std::ranges::count(calls, "rename record.new");
  };
  const auto before = whole_saves();
  it.cluster.run_for(5s);
  EXPECT_EQ(whole_saves(), before) << it.log;
  EXPECT_TRUE(it.cluster.run_until([&] { return whole_saves() > before; }, 10s))
      << "the disk may be fast again";
  EXPECT_EQ(it.cluster.goose(), goose) << it.log;
}

// The operator has changed the port and --join.
TEST(SimCluster, a_node_with_another_port_tells_it_to_the_others) {
  ThreeNodes it{1};
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s)) << it.log;
  it.cluster.kill(0);
  it.cluster[0].settings.port = 5001;
  it.cluster[0].settings.join.front() = "10.0.0.1:5001";
  it.cluster.start(0);
  const auto knows = [&] {
    const auto peers = it.cluster.status(1).peers;
    return std::ranges::find(peers, "10.0.0.1:5001") != peers.end();
  };
  EXPECT_TRUE(it.cluster.run_until(knows, 10s)) << it.log;
}

TEST(SimCluster, a_node_with_a_name_and_another_port_tells_it_to_the_others) {
  SimCluster cluster{1};
  node::Settings settings;
  settings.listen = "0.0.0.0";
  settings.insecure = true;
  settings.join = {"n1:4001", "n2:4001", "n3:4001"};
  settings.expect = 3;
  for (int i = 0; i < 3; ++i) cluster.start(cluster.add(settings));
  ASSERT_TRUE(cluster.run_until([&] { return cluster.agree(); }, 10s));
  cluster.kill(0);
  cluster[0].settings.port = 5001;
  cluster[0].settings.join.front() = "n1:5001";
  cluster.start(0);
  const auto knows = [&] {
    const auto peers = cluster.status(1).peers;
    return std::ranges::find(peers, "n1:5001") != peers.end();
  };
  EXPECT_TRUE(cluster.run_until(knows, 10s));
}

TEST(SimCluster, a_goose_says_which_nodes_are_too_far_away_to_vote) {
  SimCluster cluster{1};
  std::string log;
  cluster.on_line = [&](std::size_t /*place*/, std::string_view line) { log += line; };
  cluster.world.faults.delay_min = cluster.world.faults.delay_max = 160ms;
  node::Settings settings;
  settings.listen = "0.0.0.0";
  settings.insecure = true;
  settings.join = {"10.0.0.1:4001"};
  settings.expect = 1;
  cluster.start(cluster.add(settings));
  settings.expect.reset();
  for (int i = 0; i < 2; ++i) cluster.start(cluster.add(settings));
  const auto is_said = [&] { return log.contains("10.0.0.3:4001 responds too slowly"); };
  EXPECT_TRUE(cluster.run_until(is_said, 30s)) << log;
  EXPECT_EQ(cluster.status(0).voters, 1U);
}

// The new node cannot know whether its own address is that of the dead machine.
TEST(SimCluster, a_new_node_joins_although_a_machine_in_its_join_is_dead) {
  ThreeNodes it{1};
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s)) << it.log;
  it.cluster.kill(0);
  const std::size_t added = it.cluster.add(it.cluster[1].settings);
  it.cluster.start(added);
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 30s)) << it.log;
  it.cluster.run_for(60s);
  EXPECT_EQ(it.cluster.status(*it.cluster.goose()).voters_connected, 3U) << it.log;
}

// Three of six nodes found the cluster, and the others vote, too, when all founders lose their
// disks. Nothing in --join leads to the cluster any more.
TEST(SimCluster, founders_that_lose_their_disks_find_the_cluster_that_lives_on) {
  ThreeNodes it{1};
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s)) << it.log;
  node::Settings settings = it.cluster[0].settings;
  settings.expect.reset();
  for (int i = 0; i < 3; ++i) it.cluster.start(it.cluster.add(settings));
  it.cluster.run_for(20s);
  it.cluster.kill(0);
  it.cluster.run_for(60s);  // another node votes in its place
  it.cluster.start(0);
  it.cluster.run_for(5s);
  for (std::size_t place = 0; place < 3; ++place) it.cluster.wipe(place);
  it.cluster.run_for(5s);
  ASSERT_TRUE(it.cluster.goose()) << it.log;
  const auto cluster = it.cluster.status(*it.cluster.goose()).cluster_id;
  for (std::size_t place = 0; place < 3; ++place) {
    it.cluster.start(place);
    it.cluster.run_for(3s);
  }
  it.cluster.run_for(20s);
  for (std::size_t place = 0; place < 6; ++place) {
    EXPECT_EQ(it.cluster.status(place).cluster_id, cluster) << place;
  }
  EXPECT_TRUE(it.cluster.agree()) << it.log;
}

// If founders lose their disks, two clusters may be founded with the same nodes.
TEST(SimCluster, a_cluster_outlives_another_one_that_was_founded_beside_it) {
  for (const bool had_goose : {false, true}) {
    ThreeNodes it{1};
    ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s)) << it.log;
    const auto cluster = it.cluster.status(0).cluster_id;
    for (std::size_t place = 0; place < 2; ++place) it.cluster.kill(place);
    ASSERT_TRUE(it.cluster.rewrite(2, [had_goose](Record record) {
      record.cluster.id = ClusterId{1};
      if (!had_goose) record.term = record.config.stamp.term = Term{};
      record.voted_for.reset();
      ++record.saves;
      return record;
    }));
    for (std::size_t place = 0; place < 3; ++place) it.cluster.start(place);
    it.cluster.run_for(20s);
    EXPECT_TRUE(it.cluster.goose()) << it.log;
    EXPECT_EQ(it.cluster.status(0).cluster_id, cluster) << it.log;
    EXPECT_EQ(it.cluster.agree(), !had_goose) << "only an operator ends a cluster that had a goose";
  }
}

// Each start saves. So the copy soon shows more saves than the node that it was made of.
TEST(SimCluster, an_old_copy_of_the_data_is_refused_also_after_a_restart_of_all_nodes) {
  ThreeNodes it{1};
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s)) << it.log;
  const std::size_t first = *it.cluster.goose();
  for (std::size_t place = 0; place < 3; ++place) it.cluster.back_up(place);
  it.cluster.kill(first);  // the vote for the next goose is not in the copies
  it.cluster.run_for(3s);
  it.cluster.start(first);
  it.cluster.run_for(3s);
  const std::size_t old = 3 - first - *it.cluster.goose();
  it.cluster.restore(old);
  it.cluster.run_for(3s);
  for (std::size_t place = 0; place < 3; ++place) it.cluster.kill(place);
  for (int i = 0; i < 10; ++i) {
    it.cluster.start(old);
    it.cluster.kill(old);
  }
  for (std::size_t place = 0; place < 3; ++place) it.cluster.start(place);
  it.cluster.run_for(5s);
  ASSERT_TRUE(it.cluster.goose()) << it.log;
  EXPECT_NE(it.cluster.goose(), old);
  EXPECT_EQ(it.cluster.status(*it.cluster.goose()).voters_connected, 2U) << it.log;
}

// While a process waits for its disk, packets arrive. It takes them before it does what it begins
// only after the wait.
TEST(FakeWorld, process_that_was_busy_first_takes_what_has_waited) {
  fake::World world{1};
  world.add_machine("10.0.0.1");
  const auto process = world.begin_process();
  std::string done;
  world.call(process, [&] {
    world.call_at(world.now() + 1ms, process, [&] { done += "waited "; });
    world.spend(2ms);
    world.call_at(world.now(), process, [&] { done += "begun"; });
  });
  world.run_until(world.now() + 1s);
  EXPECT_EQ(done, "waited begun");
}

TEST(SimCluster, gives_the_same_log_for_the_same_seed) {
  const auto log_of = [](std::uint64_t seed) {
    ThreeNodes it{seed};
    it.cluster.run_for(5s);
    if (const auto goose = it.cluster.goose()) it.cluster.kill(*goose);
    it.cluster.run_for(5s);
    return it.log;
  };
  EXPECT_EQ(log_of(7), log_of(7));
  EXPECT_NE(log_of(7), log_of(8));
}

// A process that waits for its disk in the middle of a step sends the rest later. The kernel may
// repeat a lost packet meanwhile.
TEST(Connection, carries_no_packet_before_it_was_sent) {
  struct Reader final : fake::Connection::User {
    void take(const fake::Packet& /*packet*/) override {
      heard.push_back(fake::World::the().now());
    }
    void lose(const std::string& /*why*/) override {}
    std::vector<Instant> heard;
  };
  using Side = fake::Connection::Side;
  fake::World world{1};
  const auto begin = [&world](const std::string& address) {
    const auto machine = world.add_machine(address);
    const auto process = world.visit(machine, [&world] { return world.begin_process(); });
    return fake::Connection::End{process, machine, address + ":1"};
  };
  const auto from = begin("10.0.0.1");
  const auto to = begin("10.0.0.2");
  const auto connection = fake::Connection::connect(from, to);
  const auto reader = std::make_shared<Reader>();
  connection->use(Side::accepted, reader);
  world.cut(from.machine, to.machine);
  const Instant began = world.now();
  world.call(from.process, [&] {
    connection->send(Side::dialled, {});
    world.spend(2s);
    connection->send(Side::dialled, {});
  });
  world.heal_all();
  world.run_until(began + 5s);
  ASSERT_EQ(reader->heard.size(), 2U);
  EXPECT_LT(reader->heard.front(), began + 1s);
  EXPECT_GE(reader->heard.back(), began + 2s);
}

}  // namespace
}  // namespace duckduckgoose::sim
