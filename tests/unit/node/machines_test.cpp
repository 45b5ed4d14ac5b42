#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <functional>
#include <optional>
#include <string>

#include "cluster/sim_cluster.hpp"
#include "fake/http.hpp"
#include "wire/ids.hpp"

/// Tests clusters whose machines differ: some run the workload, others only observe, and some share
/// a failure domain.
namespace duckduckgoose::node::testing {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

class Machines : public ::testing::Test {
 protected:
  Machines() {
    cluster.on_line = [this](std::size_t, std::string_view line) { log += line; };
  }
  ~Machines() override {
    if (HasFailure()) std::fprintf(stderr, "%s", log.c_str());
  }

  /// Starts a node on the next machine. The first node bootstraps the cluster.
  std::size_t start(Settings settings = {}) {
    settings.listen = "0.0.0.0";
    settings.insecure = true;
    const std::size_t place = cluster.ducks().size();
    settings.join = {"n1:4001"};
    if (place == 0) settings.expect = 1;
    cluster.add(std::move(settings));
    EXPECT_TRUE(cluster.start(place)) << cluster[place].ended->message;
    return place;
  }

  static Settings worker() {
    Settings settings;
    settings.keeper = 0;
    settings.workload =
        supervise::WorkloadSettings{.programs = {.command = {"command"},
                                                 .on_goose = {},
                                                 .on_duck = {},
                                                 .health_check = {},
                                                 .containment = *os::Containment::choose({}, "")}};
    return settings;
  }

  /// Kills a node and restarts it with changed settings.
  void restart(std::size_t place, const std::function<void(Settings&)>& change) {
    cluster.kill_both(place);
    change(cluster[place].settings);
    EXPECT_TRUE(cluster.start(place));
  }

  [[nodiscard]] wire::Status leading() {
    const auto goose = cluster.goose();
    return goose ? cluster.status(*goose) : wire::Status{};
  }
  bool has_voters(std::uint64_t voters) {
    return cluster.run_until(
        [&] { return leading().voters == voters && leading().voters_connected == voters; }, 100s);
  }
  bool becomes_goose(std::size_t place) {
    return cluster.run_until([&] { return cluster.goose() == place; }, 100s);
  }
  [[nodiscard]] bool votes(std::size_t place) {
    const NodeId id = cluster.status(place).id;
    return std::ranges::any_of(leading().members,
                               [&](const auto& it) { return it.id == id && it.voter; });
  }

  /// Sends the first node a POST with the body {KEY: the ID of `whom`}, and returns the response.
  net::Response post(const std::string& path, const std::string& key, std::size_t whom) {
    const fake::MachineIndex machine = cluster[0].machine;
    const std::string id = wire::to_text(cluster.status(whom).id);
    std::optional<net::Response> answer;
    fake::ask({.from = machine,
               .to = machine,
               .port = cluster[0].settings.port,
               .method = net::Method::post,
               .target = path,
               .body = R"({")" + key + R"(":")" + id + R"("})"},
              40s, [&](std::optional<net::Response> got) { answer = std::move(got); });
    EXPECT_TRUE(cluster.run_until([&] { return answer.has_value(); }, 50s));
    return answer.value_or(net::Response{.status = 0});
  }

  std::string log;
  sim::SimCluster cluster{1};
};

TEST_F(Machines, goose_without_a_command_hands_over_to_a_node_that_can_run_the_workload) {
  start();
  start();
  const std::size_t able = start(worker());
  EXPECT_TRUE(becomes_goose(able));
  EXPECT_THAT(log, HasSubstr("can run the workload but n1:4001 cannot"));
  cluster.run_for(10s);
  EXPECT_EQ(cluster.goose(), able);
}

TEST_F(Machines, status_reports_the_workload_as_down_until_a_capable_node_returns) {
  const std::size_t able = start(worker());
  start();
  start();
  ASSERT_TRUE(has_voters(3));
  EXPECT_EQ(leading().undone, std::nullopt);
  cluster.kill_both(able);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.goose().value_or(able) != able; }, 10s));
  cluster.run_for(1s);
  ASSERT_TRUE(leading().undone);
  EXPECT_THAT(*leading().undone, ElementsAre("command"));
  ASSERT_TRUE(cluster.start(able));
  EXPECT_TRUE(becomes_goose(able));
  EXPECT_EQ(leading().undone, std::nullopt);
}

TEST_F(Machines, handover_to_a_node_without_the_command_is_refused) {
  start(worker());
  const std::size_t watcher = start();
  const std::size_t able = start(worker());
  ASSERT_TRUE(has_voters(3));
  cluster.run_for(2s);
  const auto refused = post("/handover", "to", watcher);
  EXPECT_EQ(refused.status, 409U);
  EXPECT_THAT(refused.body, HasSubstr("was started without a command"));
  EXPECT_EQ(cluster.goose(), 0U) << "expected n1 to remain the goose after the refused handover";
  EXPECT_EQ(post("/handover", "to", able).status, 200U);
}

TEST_F(Machines, cordon_warns_if_fewer_than_two_nodes_are_left_to_run_the_workload) {
  start(worker());
  const std::size_t able = start(worker());
  start();
  ASSERT_TRUE(has_voters(3));
  cluster.run_for(2s);
  EXPECT_THAT(post("/cordon", "node", able).body,
              HasSubstr("Only n1:4001 can run the workload now"));
  EXPECT_THAT(post("/cordon", "node", 0).body, HasSubstr("the workload is now down"));
  EXPECT_THAT(log, Not(HasSubstr("the workload is not running: this node")));
  cluster.run_for(20s);
  EXPECT_THAT(
      log,
      HasSubstr(
          "the workload is not running: this node is the goose but was started without a command"));
}

TEST_F(Machines, highest_priority_node_takes_over_but_never_preempts_a_goose) {
  Settings preferred;
  preferred.priority = 200;
  start();
  start();
  start();
  start();
  const std::size_t best = start(preferred);
  ASSERT_TRUE(has_voters(5));
  cluster.run_for(2s);
  ASSERT_EQ(cluster.goose(), 0U)
      << "expected n1 to remain the goose after a higher-priority node joined";
  cluster.stop(0);
  ASSERT_TRUE(becomes_goose(best));
  cluster.kill(best);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.goose().value_or(best) != best; }, 10s));
  const auto next = cluster.goose();
  ASSERT_TRUE(cluster.start(best));
  cluster.run_for(10s);
  EXPECT_EQ(cluster.goose(), next);
}

TEST_F(Machines, dedicated_observer_is_never_promoted_or_reported_as_slow) {
  Settings watcher;
  watcher.observer = true;
  start();
  start();
  start();
  ASSERT_TRUE(has_voters(3));
  start(watcher);
  start(watcher);
  cluster.run_for(60s);
  EXPECT_EQ(leading().voters, 3U);
  EXPECT_EQ(leading().observers, 2U);
  EXPECT_THAT(log, Not(HasSubstr("responds too slowly to be a voter")));
}

TEST_F(Machines, voter_restarted_as_an_observer_is_replaced_by_another_node) {
  start();
  start();
  start();
  ASSERT_TRUE(has_voters(3));
  start();
  cluster.run_for(5s);
  restart(0, [](Settings& it) { it.observer = true; });
  EXPECT_TRUE(cluster.run_until([&] { return votes(3) && !votes(0); }, 100s));
  EXPECT_EQ(leading().voters, 3U);
  EXPECT_NE(cluster.goose(), 0U);
}

TEST_F(Machines, sole_voter_restarted_as_an_observer_leads_until_another_node_can) {
  start();
  restart(0, [](Settings& it) { it.observer = true; });
  EXPECT_TRUE(becomes_goose(0));
  start();
  EXPECT_TRUE(becomes_goose(1));
}

TEST_F(Machines, three_nodes_in_one_failure_domain_do_not_become_a_majority) {
  Settings together;
  together.host = "rack1";
  start();
  start();
  for (int i = 0; i < 3; ++i) start(together);
  ASSERT_TRUE(has_voters(3));
  cluster.run_for(10s);
  EXPECT_EQ(leading().voters, 3U);
  EXPECT_EQ(leading().tolerates_hosts, 1U);
  EXPECT_EQ(leading().fatal_host, std::nullopt);
}

TEST_F(Machines, status_names_a_failure_domain_that_holds_a_majority_of_votes) {
  Settings together;
  together.host = "rack1";
  start();
  start(together);
  start(together);
  ASSERT_TRUE(has_voters(3));
  EXPECT_EQ(leading().tolerates_hosts, 0U);
  EXPECT_EQ(leading().fatal_host, (wire::CriticalHost{"rack1", 2}));
}

// Simulates scaling down from five nodes with `kubectl scale --replicas 3`.
TEST_F(Machines, status_announces_that_unreachable_voters_will_be_dropped) {
  for (int i = 0; i < 5; ++i) start();
  ASSERT_TRUE(has_voters(5));
  cluster.kill_both(3);
  cluster.kill_both(4);
  ASSERT_TRUE(cluster.run_until([&] { return leading().voters_connected == 3U; }, 10s));
  const std::string soon = "the goose will drop the unreachable voters";
  EXPECT_THAT(leading().cause, HasSubstr(" s " + soon));
  ASSERT_TRUE(cluster.run_until([&] { return leading().tolerates == 1U; }, 150s));
  EXPECT_THAT(leading().cause, Not(HasSubstr(soon)));
}

// DNS servers cache NXDOMAIN for a while, so the first lookup must not come too early.
TEST_F(Machines, new_pods_delay_their_first_dns_lookup_to_avoid_negative_caching) {
  for (std::size_t i = 0; i < 3; ++i) {
    Settings settings;
    settings.listen = "0.0.0.0";
    settings.insecure = true;
    settings.join = {"n1:4001", "n2:4001", "n3:4001"};
    settings.expect = 3;
    settings.joins_pods = true;
    cluster.add(std::move(settings));
    cluster.world.names[sim::name_of_place(i)].kept_until = cluster.world.now() + 7s;
  }
  for (std::size_t i = 0; i < 3; ++i) ASSERT_TRUE(cluster.start(i));
  EXPECT_TRUE(cluster.run_until([&] { return cluster.goose().has_value(); }, 9s));
  EXPECT_THAT(log, Not(HasSubstr("name not found")));
}

}  // namespace
}  // namespace duckduckgoose::node::testing
