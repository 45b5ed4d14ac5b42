#include <gtest/gtest.h>

#include "name_runner.hpp"
#include "node/history/history.hpp"
#include "wire/history.hpp"

/// Tests what a service's history shows if no goose saw the service stop on its previous machine.
namespace duckduckgoose::node::testing {
namespace {

class LostNames : public ::testing::Test {
 protected:
  void SetUp() override {
    goose = cluster.goose();
    others = cluster.names();
    std::erase(others, goose);
  }

  /// The tenures of the service "mail", as reported by the current goose.
  std::vector<wire::PastTenure> turns() {
    const auto answer = cluster.ask(cluster.goose(), "GET", "/names/mail/history");
    return wire::parse_history(answer.body).value_or(wire::History{}).tenures;
  }
  std::unique_ptr<NameRunner> run(const std::string& node) {
    return std::make_unique<NameRunner>(cluster, node, "mail");
  }
  void until_it_is_on_a_machine(const NameRunner& first, const NameRunner& second) {
    ASSERT_TRUE(cluster.until([&] { return first.has_name() || second.has_name(); }));
    cluster.run_for(200ms);
  }

  ThreeNodeCluster cluster;
  std::string goose;
  std::vector<std::string> others;
};

// The new goose never saw "mail" running, but learned from the previous goose which machine held
// the service.
TEST_F(LostNames, history_identifies_a_dead_service_holder_that_was_also_the_goose) {
  auto holder = run(goose);
  ASSERT_TRUE(cluster.until([&] { return holder->has_name(); }));
  const auto first = run(others[0]);
  const auto second = run(others[1]);
  cluster.run_for(1s);
  const std::string machine = cluster[goose].address();
  cluster.kill(goose);
  holder.reset();
  const Instant died = cluster.world().now();
  until_it_is_on_a_machine(*first, *second);
  const auto away = static_cast<std::uint64_t>((cluster.world().now() - died) / 1ms);
  const auto all = turns();
  ASSERT_EQ(all.size(), 2U);
  EXPECT_EQ(all[0].cause, machine + " stopped responding");
  EXPECT_EQ(all[0].cause_code, "silent");
  EXPECT_FALSE(all[0].is_estimate("gap_ms"));
  ASSERT_TRUE(all[0].gap_ms);
  EXPECT_GT(*all[0].gap_ms, 2000U);
  EXPECT_LE(*all[0].gap_ms, away + 100)
      << "expected the gap to start no earlier than the last heartbeat before the crash";
  EXPECT_EQ(all[1].goose.address, machine);
}

// The machine that holds "mail" dies, and the goose hands over before it can reassign the service.
TEST_F(LostNames, history_identifies_a_service_holder_that_died_just_before_a_handover) {
  const std::string machine = cluster[others[0]].address();
  auto holder = run(others[0]);
  ASSERT_TRUE(cluster.until([&] { return holder->has_name(); }));
  const auto first = run(goose);
  const auto second = run(others[1]);
  cluster.run_for(1s);
  cluster.kill(others[0]);
  holder.reset();
  cluster.run_for(1500ms);
  ASSERT_EQ(cluster.ask(goose, "POST", "/handover", "{}").status, 200U);
  until_it_is_on_a_machine(*first, *second);
  const auto all = turns();
  ASSERT_EQ(all.size(), 2U);
  EXPECT_EQ(all[0].cause, machine + " stopped responding");
  ASSERT_TRUE(all[0].gap_ms);
  EXPECT_GT(*all[0].gap_ms, 3000U);
}

// The cluster was without a goose for so long that the service had to stop. The service's machine
// stayed up, and the next goose grants it "mail" again.
TEST(NameHistory, records_that_a_service_stopped_while_there_was_no_goose) {
  NameHistory turns;
  const wire::WallTime began{1h};
  turns.learn(
      {{.name = "mail",
        .tenures = {
            {.goose = {.id = NodeId{1}, .address = "a:4001"}, .token = Token{7}, .from = began}}}});
  const wire::ServiceStatus again{.name = "mail",
                                  .holder = wire::GooseStatus{.id = NodeId{1}, .address = "a:4001"},
                                  .token = Token{8}};
  const NameHistory::LastGoose goose{
      .id = NodeId{2}, .until = began + 60s, .is_estimate = false, .detection_delay = 1250ms};
  ASSERT_TRUE(turns.update({again}, Term{2}, began + 70s, goose));
  const wire::PastTenure turn = turns.turns_for("mail").front();
  EXPECT_EQ(turn.cause, "the service stopped on a:4001 while there was no goose");
  EXPECT_EQ(turn.gap_ms, 11250U);
  EXPECT_TRUE(turn.is_estimate("gap_ms"))
      << "expected the gap to be marked as an estimate, because it is only an upper bound";
}

// The current goose can only estimate when the tenure began, but its predecessor reported the exact
// time.
TEST(NameHistory, does_not_replace_an_exact_time_with_an_estimate) {
  NameHistory turns;
  wire::PastTenure turn{.goose = {.id = NodeId{1}}, .token = Token{7}, .from = wire::WallTime{1h}};
  turns.learn({{.name = "mail", .tenures = {turn}}});
  turn.from += 1min;
  turn.mark_estimate("from");
  turns.learn({{.name = "mail", .tenures = {turn}}});
  ASSERT_EQ(turns.turns_for("mail").size(), 1U);
  EXPECT_EQ(turns.turns_for("mail").front().from, wire::WallTime{1h});
}

// After a power outage, each node has its own estimate of how long there was no goose. All
// estimates are upper bounds, so the shortest is the best.
TEST(Gap, between_tenures_is_the_shortest_estimate_that_any_node_reports) {
  TestCluster cluster;
  Log log{{.sink = [](std::string_view) {}}};
  History history{cluster.loop(), log, "/data"};
  wire::PastTenure tenure{.goose = {.id = NodeId{1}}, .token = Token{1}};
  ASSERT_TRUE(history.record_start(ClusterId{7}, tenure, true));
  history.record_end(net::Loop::now(), false);
  cluster.run_for(1s);
  tenure.token = Token{2};
  ASSERT_TRUE(history.record_start(ClusterId{7}, tenure, false));
  const auto gap = [&] { return history.latest(ClusterId{7}, 1).tenures.front().gap_ms; };
  tenure.gap_ms = 20'000;
  tenure.mark_estimate("gap_ms");
  history.learn(tenure);
  EXPECT_EQ(gap(), 1000U);
  tenure.gap_ms = 900;
  history.learn(tenure);
  EXPECT_EQ(gap(), 900U);
}

}  // namespace
}  // namespace duckduckgoose::node::testing
