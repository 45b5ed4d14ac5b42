#include "node/status/metrics.hpp"

#include <gtest/gtest.h>

#include "membership/bootstrap.hpp"

namespace duckduckgoose::node::testing {
namespace {

using namespace std::chrono_literals;

constexpr Instant start{10h};

TEST(LeastInHour, forgets_values_after_an_hour) {
  HourlyMinimum least;
  EXPECT_EQ(least.get(start), std::nullopt);
  least.add(300ms, start);
  least.add(500ms, start + 1s);
  EXPECT_EQ(least.get(start + 1s), 300ms);
  least.add(400ms, start + 30min);
  EXPECT_EQ(least.get(start + 59min), 300ms);
  EXPECT_EQ(least.get(start + 60min), 400ms);
  least.add(600ms, start + 60min);
  EXPECT_EQ(least.get(start + 89min), 400ms);
  EXPECT_EQ(least.get(start + 90min), 600ms);
  EXPECT_EQ(least.get(start + 5h), std::nullopt);
}

TEST(LeastInHour, is_empty_in_the_first_minute_after_boot) {
  EXPECT_EQ(HourlyMinimum{}.get(Instant{}), std::nullopt);
}

/// The Raft core of a single-node cluster, after it has elected itself.
class LoneGoose : public ::testing::Test {
 protected:
  void SetUp() override {
    step(membership::bootstrap_alone(core.record(), "pond", "localhost:4001"));
    while (core.leader() == nullptr) go_on();
  }

  void step(const Event& event) {
    const Effects effects = core.step(now, event);
    metrics.on_step(effects, core, now);
    wake_at = effects.wake_at.value_or(now);
  }

  /// Ticks the core at its requested wake-up time plus `late`.
  void go_on(Duration late = {}) {
    now = wake_at + late;
    step(Tick{});
  }

  static Record fresh() {
    Record record;
    record.node = {.id = NodeId{1}};
    return count_start(record);
  }

  Instant now = start;
  Instant wake_at = start;
  Raft core{fresh(), {}, start};
  Metrics metrics{start};
};

TEST_F(LoneGoose, reports_the_minimum_lease_slack) {
  const Duration lease = minus_clock_drift(promise_default);
  const Duration heartbeat = promise_default / Raft::heartbeats_per_promise;
  go_on();
  EXPECT_EQ(metrics.min_slack.get(now), lease - heartbeat);
  go_on(500ms);
  EXPECT_EQ(metrics.min_slack.get(now), lease - heartbeat - 500ms);
  go_on();
  EXPECT_EQ(metrics.min_slack.get(now), lease - heartbeat - 500ms)
      << "expected a later, punctual heartbeat to leave the minimum unchanged";
  EXPECT_EQ(metrics.lease_slack.sum(), 3 * (lease - heartbeat) - 500ms);
}

TEST_F(LoneGoose, resets_the_minimum_slack_when_the_promise_changes) {
  constexpr Duration longer = 10s;
  go_on();
  step(ChangeRequest{.edit = ChangeSettings{.promise = longer}});
  ASSERT_EQ(core.record().config.promise, longer);
  EXPECT_EQ(metrics.min_slack.get(now), std::nullopt);
  go_on();
  EXPECT_GT(metrics.min_slack.get(now), longer / 2);
}

TEST_F(LoneGoose, records_zero_slack_and_the_time_without_a_goose_when_its_lease_expires) {
  go_on(promise_default);
  EXPECT_EQ(core.leader(), nullptr);
  EXPECT_EQ(metrics.min_slack.get(now), 0ms);
  EXPECT_EQ(metrics.tenure_ends.at("lost_majority"), 1U);
  const Instant lost = now;
  while (core.leader() == nullptr) go_on();
  EXPECT_EQ(metrics.goose_changes.at("lost_majority"), 1U);
  EXPECT_EQ(metrics.gaps.sum(), now - lost);
  EXPECT_EQ(metrics.time_without_goose(now + 1h), now - lost)
      << "expected only the time after the lease expired, because bootstrapping took no time";
}

/// A duck that observes a series of leader changes.
class Duck : public ::testing::Test {
 protected:
  void hear(std::optional<NodeId> goose, Term term, Duration when) {
    Effects effects;
    effects.announce = Leadership{.term = term, .cause = {.code = CauseCode::proof_of_death}};
    if (goose) effects.announce->leader = Incarnation{.id = *goose};
    metrics.on_step(effects, core, start + when);
  }

  Raft core{Record{}, {}, start};
  Metrics metrics{start};
};

TEST_F(Duck, counts_a_goose_change_only_when_a_different_goose_takes_over) {
  hear(NodeId{2}, Term{7}, 1s);
  EXPECT_EQ(metrics.goose_changes.at("proof_of_death"), 0U)
      << "expected the first goose that the node sees not to count as a change";
  hear(std::nullopt, Term{7}, 5s);
  hear(NodeId{2}, Term{7}, 7s);
  EXPECT_EQ(metrics.goose_changes.at("proof_of_death"), 0U)
      << "expected the return of the same goose not to count as a change";
  hear(std::nullopt, Term{7}, 10s);
  hear(std::nullopt, Term{8}, 12s);
  hear(NodeId{3}, Term{8}, 13s);
  EXPECT_EQ(metrics.goose_changes.at("proof_of_death"), 1U);
  EXPECT_EQ(metrics.gaps.sum(), 3s);
  EXPECT_EQ(metrics.time_without_goose(start + 1h), 1s + 2s + 3s);
  hear(std::nullopt, Term{8}, 20s);
  EXPECT_EQ(metrics.time_without_goose(start + 24s), 10s)
      << "expected the total to include the 4 s of the current period without a goose";
}

}  // namespace
}  // namespace duckduckgoose::node::testing
