#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <vector>

#include "distant_cluster.hpp"
#include "fake/http.hpp"

/// Tests that the first election succeeds in time, wherever the voters are.
namespace duckduckgoose::sim {
namespace {

using namespace std::chrono_literals;

constexpr int trials = 25;

Layout three_sites(std::vector<int> round_trips_ms) {
  return {.sites = {0, 1, 2}, .round_trips_ms = std::move(round_trips_ms)};
}

Layout five_sites(std::vector<int> round_trips_ms) {
  return {.sites = {0, 1, 2, 3, 4}, .round_trips_ms = std::move(round_trips_ms)};
}

Layout pair_and_witness(int round_trip_ms) {
  return {.sites = {0, 0, 1}, .round_trips_ms = {round_trip_ms}, .witnesses = 1};
}

struct Failovers {
  int split_votes = 0;  ///< The elections that took more than one term.
  int stops = 0;        ///< The elections during which the service was stopped.
  Duration slowest{0};
};

using Fault = std::function<void(DistantCluster&)>;

/// Cuts the goose's power in many clusters, immediately after `also`. A service runs on the last
/// node in line.
Failovers lose_the_goose(const Layout& layout, const Fault& also = nullptr) {
  Failovers all;
  for (int seed = 1; seed <= trials; ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    DistantCluster it{layout, static_cast<std::uint64_t>(seed)};
    if (layout.promise == promise_default) it.add_runner(it.successors().back());
    const Term before = it.term();
    const std::size_t goose = it.goose();
    if (also) also(it);
    it.power_off(goose);
    all.slowest = std::max(all.slowest, it.await_election());
    it.nodes.run_for(2 * layout.promise);
    all.split_votes += it.term().value > before.value + 1 ? 1 : 0;
    all.stops += it.stops > 0 ? 1 : 0;
  }
  return all;
}

void expect_no_harm(const Failovers& seen) {
  EXPECT_EQ(seen.split_votes, 0);
  EXPECT_EQ(seen.stops, 0);
}

void lose_the_first_in_line(DistantCluster& it) { it.power_off(it.successors().front()); }

TEST(Distance, a_lan_elects_within_a_tenth_of_the_timeout) {
  const Failovers seen = lose_the_goose(three_sites({0}));
  expect_no_harm(seen);
  EXPECT_LE(seen.slowest, 1100ms);
}

TEST(Distance, three_zones_keep_the_service) { expect_no_harm(lose_the_goose(three_sites({2}))); }

TEST(Distance, three_sites_keep_the_service) {
  expect_no_harm(lose_the_goose(three_sites({30})));
  expect_no_harm(lose_the_goose(three_sites({80})));
}

TEST(Distance, five_sites_keep_the_service) { expect_no_harm(lose_the_goose(five_sites({80}))); }

TEST(Distance, unequal_distances_do_not_split_the_vote) {
  EXPECT_EQ(lose_the_goose(three_sites({30, 80, 150})).split_votes, 0);
  EXPECT_EQ(lose_the_goose(five_sites({20, 80, 70, 150, 140, 90, 190, 180, 130, 50})).split_votes,
            0);
  EXPECT_EQ(lose_the_goose({.sites = {0, 0, 1, 1, 2}, .round_trips_ms = {150, 80}}).split_votes, 0);
}

TEST(Distance, the_second_in_line_loses_little_time_if_the_first_is_dead_too) {
  for (const int round_trip_ms : {0, 80}) {
    const Layout layout = five_sites({round_trip_ms});
    const Failovers seen = lose_the_goose(layout, lose_the_first_in_line);
    EXPECT_EQ(seen.split_votes, 0);
    EXPECT_LE(seen.slowest, lose_the_goose(layout).slowest + 150ms);
  }
}

TEST(Distance, a_distant_witness_keeps_the_service) {
  expect_no_harm(lose_the_goose(pair_and_witness(150)));
  Layout behind_nat = pair_and_witness(170);
  behind_nat.has_nat = true;
  expect_no_harm(lose_the_goose(behind_nat));
}

TEST(Distance, jitter_and_loss_rarely_stop_the_service) {
  Layout layout = pair_and_witness(80);
  layout.jitter = 20ms;
  expect_no_harm(lose_the_goose(layout));
  layout.lost = 20;
  // About 3% of such failovers stop the service, and any new message changes which seeds do.
  EXPECT_LE(lose_the_goose(layout).stops, 3);
}

// The first in line reaches only the second, either from the moment the goose dies or long before.
TEST(Distance, a_voter_that_cannot_win_does_not_stop_the_service) {
  for (const Duration lead_time : {0ms, 1500ms, 8000ms}) {
    const auto isolate_the_first = [lead_time](DistantCluster& it) {
      const std::vector<std::size_t> line = it.successors();
      for (const std::size_t other : {it.goose(), line[2], line[3]}) it.cut(line[0], other);
      it.nodes.run_for(lead_time);
    };
    expect_no_harm(lose_the_goose(five_sites({80}), isolate_the_first));
  }
}

// Two survivors have been asking for a while when a restarted voter completes the quorum.
TEST(Distance, two_waiting_candidates_do_not_split_the_decisive_vote) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    DistantCluster it{five_sites({80}), seed};
    const Term before = it.term();
    const std::vector<std::size_t> line = it.successors();
    it.power_off(it.goose());
    it.power_off(line[2]);
    it.nodes.kill(line[3]);
    it.nodes.run_for(600ms);
    it.nodes.start(line[3]);
    it.await_election();
    EXPECT_EQ(it.term().value, before.value + 1) << "seed " << seed;
  }
}

TEST(Distance, no_vote_is_split_with_extreme_timeouts_or_slow_disks) {
  Layout layout = three_sites({2});
  layout.promise = 50ms;
  EXPECT_EQ(lose_the_goose(layout).split_votes, 0);
  layout = three_sites({80});
  layout.promise = 60s;
  const Failovers patient = lose_the_goose(layout);
  EXPECT_EQ(patient.split_votes, 0);
  EXPECT_LE(patient.slowest, 60'300ms);
  layout = five_sites({30});
  layout.save_time = 50ms;
  EXPECT_EQ(lose_the_goose(layout).split_votes, 0);
}

TEST(Distance, the_service_returns_even_if_the_witness_takes_800_ms) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    DistantCluster it{pair_and_witness(20), seed};
    it.add_runner(it.goose());
    it.add_runner(it.successors().front());
    it.set_routes(pair_and_witness(800));
    it.nodes.run_for(3s);
    it.power_off(it.goose());
    EXPECT_TRUE(it.nodes.run_until([&] { return it.starts == 2; }, 8s)) << "seed " << seed;
  }
}

// The nearest voter repeats its vote before the decisive one arrives. Its second report would keep
// the new goose from granting the service early (N17).
TEST(Distance, a_repeated_vote_does_not_delay_the_return_of_a_service_after_an_outage) {
  const Layout layout{.sites = {0, 0, 1, 1, 2}, .round_trips_ms = {80}, .witnesses = 1};
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    DistantCluster it{layout, seed};
    it.add_runner(it.successors().back());
    for (std::size_t one = 0; one < layout.sites.size(); ++one) {
      for (std::size_t other = 0; other < one; ++other) it.cut(one, other);
    }
    it.nodes.run_for(5s);
    it.nodes.world.heal_all();
    EXPECT_TRUE(it.nodes.run_until([&] { return it.starts == 2; }, 1500ms)) << "seed " << seed;
  }
}

TEST(Distance, the_slack_of_the_old_lease_is_forgotten_when_the_timeout_is_raised) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    DistantCluster it{three_sites({300}), seed};
    const fake::MachineIndex goose = it.goose();
    fake::ask({.from = goose,
               .to = goose,
               .port = 4001,
               .method = net::Method::post,
               .target = "/settings",
               .body = R"({"promise_ms":4000})"},
              10s, [](const auto& /*response*/) {});
    it.nodes.run_for(10s);
    EXPECT_GT(it.nodes.status(goose).lease_slack_ms, 3000U) << "seed " << seed;
  }
}

/// A pair whose witness is moved further away.
struct SlowWitness : testing::Test {
  wire::Status after(Duration time, int round_trip_ms) {
    it.set_routes(pair_and_witness(round_trip_ms));
    it.nodes.run_for(time);
    return it.nodes.status(goose);
  }

  DistantCluster it{pair_and_witness(20), 1};
  std::size_t goose = it.goose();
  NodeId witness = it.nodes[2].node->id();
};

TEST_F(SlowWitness, adds_no_fault_tolerance_while_it_could_not_keep_a_lease) {
  EXPECT_EQ(after(5s, 860).tolerates, 1U);
  const wire::Status slow = after(60s, 900);
  EXPECT_EQ(slow.tolerates, 0U);
  EXPECT_EQ(slow.tolerates_hosts, 0U);
  EXPECT_EQ(slow.voters_connected, 3U) << "expected the witness to remain a connected voter";
  EXPECT_EQ(slow.find(witness)->slow, true);
  EXPECT_THAT(slow.cause, testing::HasSubstr("responses from 10.0.0.3:4001 are too slow"));
  const wire::Status cured = after(2s, 20);
  EXPECT_EQ(cured.tolerates, 1U);
  EXPECT_THAT(cured.cause, testing::Not(testing::HasSubstr("slow")));
}

TEST_F(SlowWitness, still_counts_after_a_few_late_responses) {
  EXPECT_EQ(after(1900ms, 950).tolerates, 1U);
  EXPECT_EQ(after(1500ms, 950).tolerates, 0U);
}

TEST_F(SlowWitness, is_reported_only_as_unreachable_once_it_is_dead) {
  ASSERT_EQ(after(5s, 950).find(witness)->slow, true);
  it.nodes.freeze(2);
  const wire::MemberStatus dead = *after(3s, 950).find(witness);
  EXPECT_FALSE(dead.connected);
  EXPECT_EQ(dead.slow, std::nullopt);
}

/// A pair whose witness is too far away to be promoted, and has lost its data.
struct WipedWitness : SlowWitness {
  WipedWitness() {
    after(1s, 250);
    it.nodes.wipe(2);
    it.nodes.start(2);
    it.nodes.run_for(40s);
  }

  std::string ask_goose(net::Method method, const std::string& target,
                        const std::string& body = {}) {
    std::optional<std::string> result;
    fake::ask({.from = goose,
               .to = goose,
               .port = 4001,
               .method = method,
               .target = target,
               .body = body},
              10s, [&](const auto& response) { result = response ? response->body : ""; });
    EXPECT_TRUE(it.nodes.run_until([&] { return result.has_value(); }, 20s));
    return result.value();
  }

  wire::Diagnostics diagnostics() {
    return wire::parse_status(ask_goose(net::Method::get, "/status?figures"))
        .value()
        .diagnostics.value();
  }
};

TEST_F(WipedWitness, is_reported_as_too_slow_until_the_election_timeout_is_raised) {
  EXPECT_EQ(diagnostics().promotable_observers, 0U);
  EXPECT_EQ(diagnostics().slow_observers.at(0).id, it.nodes[2].node->id());
  ask_goose(net::Method::post, "/settings", R"({"promise_ms":4000})");
  EXPECT_EQ(after(10s, 250).tolerates, 1U);
  EXPECT_TRUE(diagnostics().slow_observers.empty());
}

TEST_F(WipedWitness, is_reported_with_a_single_voter_only_if_more_voters_are_wanted) {
  ask_goose(net::Method::post, "/settings", R"({"voters":1})");
  ASSERT_EQ(after(5s, 250).voters, 1U);
  EXPECT_TRUE(diagnostics().slow_observers.empty());
  ask_goose(net::Method::post, "/settings", R"({"voters":3})");
  ASSERT_EQ(after(5s, 250).voters, 1U);
  EXPECT_EQ(diagnostics().promotable_observers, 1U);
  EXPECT_EQ(diagnostics().slow_observers.size(), 1U);
}

TEST_F(WipedWitness, joins_a_single_voter_without_making_its_lease_look_short) {
  ask_goose(net::Method::post, "/settings", R"({"voters":1})");
  ASSERT_EQ(after(5s, 250).voters, 1U);
  ask_goose(net::Method::post, "/settings", R"({"voters":3,"promise_ms":4000})");
  const wire::Status cured = after(10s, 250);
  EXPECT_EQ(cured.voters, 3U);
  EXPECT_GT(cured.lease_slack_ms, 3000U);
}

}  // namespace
}  // namespace duckduckgoose::sim
