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

/// Three nodes that bootstrap a cluster together, as in the README.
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

  /// Waits until the cluster has been idle for a while, then injects `fault` into each node's next
  /// disk operation.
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

TEST(SimCluster, bootstraps_and_fails_over_when_the_goose_is_killed) {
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

// An election requires one disk write by the candidate and one by the voter. In this test, the two
// writes together take longer than half the promise.
TEST(SimCluster, elects_a_stable_goose_even_if_two_saves_take_most_of_the_promise) {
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

// An up-to-date copy of the goose starts on another machine, which is partitioned at first. The
// voters then switch to the copy, but must not elect it before the original's lease has expired.
TEST(SimCluster, a_goose_and_its_clone_never_lead_at_the_same_time) {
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
  // The voters now reject the original goose, which must not retry in a tight loop.
  EXPECT_LT(world.tally.sent, 3000U) << it.log;
}

// An idle cluster has nothing to save, so a dead disk could go unnoticed until an election, which
// needs working disks on a majority.
TEST(SimCluster, a_voter_with_a_dead_disk_exits_before_its_vote_is_needed) {
  ThreeNodes it{1};
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s)) << it.log;
  it.fail_disks({.how = datadir::FakeDisk::Fault::How::power_off});
  it.cluster.run_for(10min);
  ASSERT_TRUE(it.cluster.goose())
      << "expected a goose, because a quorum of voters keeps running even with dead disks";
  EXPECT_EQ(it.cluster.status(*it.cluster.goose()).voters_connected, 2U) << it.log;
}

// A disk write can also fail because the process is out of file descriptors or memory. Unlike a
// dead disk, such a failure can be transient.
TEST(SimCluster, a_voter_survives_briefly_running_out_of_file_descriptors) {
  ThreeNodes it{1};
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s)) << it.log;
  it.fail_disks({.error = std::errc::too_many_files_open});
  it.cluster.run_for(10min);
  ASSERT_TRUE(it.cluster.goose()) << it.log;
  EXPECT_EQ(it.cluster.status(*it.cluster.goose()).voters_connected, 3U) << it.log;
}

// When a duck restarts, the goose saves the duck's new start count, but that is not urgent. Here
// the previous save was so slow that another one could cost the goose its lease, so the goose
// waits.
TEST(SimCluster, a_goose_with_a_slow_disk_defers_non_urgent_saves) {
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
      << "expected the goose to perform the deferred save within another 10 s";
  EXPECT_EQ(it.cluster.goose(), goose) << it.log;
}

// The operator changes the node's port and updates its --join list to match.
TEST(SimCluster, peers_learn_the_new_port_of_a_restarted_node) {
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

TEST(SimCluster, peers_learn_the_new_port_of_a_restarted_node_with_a_host_name) {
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

TEST(SimCluster, a_goose_logs_which_nodes_respond_too_slowly_to_be_voters) {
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

// The dead machine does not respond, so the new node cannot rule out that this --join address is
// its own.
TEST(SimCluster, a_new_node_joins_even_if_a_machine_in_its_join_list_is_dead) {
  ThreeNodes it{1};
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s)) << it.log;
  it.cluster.kill(0);
  const std::size_t added = it.cluster.add(it.cluster[1].settings);
  it.cluster.start(added);
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 30s)) << it.log;
  it.cluster.run_for(60s);
  EXPECT_EQ(it.cluster.status(*it.cluster.goose()).voters_connected, 3U) << it.log;
}

// Three of six nodes bootstrap the cluster. By the time all founders lose their disks, the other
// three are voters too, and no address in --join leads to the cluster.
TEST(SimCluster, founders_that_lose_their_disks_rejoin_the_surviving_cluster) {
  ThreeNodes it{1};
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s)) << it.log;
  node::Settings settings = it.cluster[0].settings;
  settings.expect.reset();
  for (int i = 0; i < 3; ++i) it.cluster.start(it.cluster.add(settings));
  it.cluster.run_for(20s);
  it.cluster.kill(0);
  it.cluster.run_for(60s);  // another node replaces it as a voter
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

// If founders lose their disks, the same nodes can end up bootstrapping two clusters.
TEST(SimCluster, a_cluster_survives_if_one_of_its_nodes_belongs_to_a_second_cluster) {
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
    EXPECT_EQ(it.cluster.agree(), !had_goose)
        << "expected all nodes to agree on a goose if and only if the second cluster never had one";
  }
}

// Every start increments the save counter, so repeated restarts push the restored node's counter
// past the value that the other nodes last saw.
TEST(SimCluster, an_old_copy_of_the_data_is_rejected_even_after_all_nodes_restart) {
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

// Packets that arrive while a process is blocked on its disk must be handled before any work that
// the process schedules afterwards.
TEST(FakeWorld, busy_process_handles_queued_events_before_newly_scheduled_ones) {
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

// A process that blocks on its disk in the middle of a step sends its remaining packets later. In
// the meantime, the kernel can retransmit a lost packet.
TEST(Connection, delivers_no_packet_before_its_send_time) {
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
