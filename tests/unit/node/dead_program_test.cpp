#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>

#include "name_runner.hpp"
#include "node/names/program_log.hpp"
#include "test_cluster.hpp"
#include "wire/history.hpp"
#include "wire/names_status.hpp"

/// Tests what happens to a service when a program that uses the library ends during its turn.
namespace duckduckgoose::node::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

/// The service "mail" has its preferred machine b, and the goose is a.
class DeadProgram : public ::testing::Test {
 protected:
  std::unique_ptr<NameRunner> start(const std::string& node, std::uint8_t priority) {
    return std::make_unique<NameRunner>(
        cluster, node, "mail",
        names::RunnerHello{.version = "library", .priority = priority, .delay = delay});
  }
  void run_on_b() {
    program = start("b", 200);
    ASSERT_TRUE(cluster.until([this] { return program->has_name(); }));
    cluster.run_for(1s);
  }
  /// Lets a program on b die during each of the next turns. Leaves b without a program.
  void die_on_b(int times) {
    for (int i = 0; i < times; ++i) {
      run_on_b();
      program.reset();
      cluster.run_for(200ms);
    }
  }
  std::string get(const std::string& node, const std::string& target) {
    return cluster.ask(node, "GET", target).body;
  }
  /// The value of one of b's metrics for the service. Empty: b does not list the service.
  std::string metric(const std::string& name) {
    const std::string key = "\nduckduckgoose_name_" + name + "{name=\"mail\"} ";
    const std::string page = get("b", "/metrics");
    const std::size_t at = page.find(key);
    if (at == std::string::npos) return {};
    const std::size_t begin = at + key.size();
    return page.substr(begin, page.find('\n', begin) - begin);
  }
  std::string trouble() {
    return wire::describe_trouble(wire::parse_names(get("c", "/names"))->names.at(0));
  }

  ThreeNodeCluster cluster;
  Duration delay = 3s;
  std::unique_ptr<NameRunner> program;
};

TEST_F(DeadProgram, reported_problem_lowers_the_rank_for_10_min_but_moves_nothing) {
  for (const bool is_recent : {true, false}) {
    run_on_b();
    if (is_recent) program->send(names::Problem{.text = "it fails", .count = 1});
    const auto spare = start("c", 100);
    cluster.run_for(is_recent ? 9min : 2min);
    ASSERT_TRUE(program->has_name());
    const auto third = start("a", 1);
    cluster.run_for(1s);
    cluster.ask("a", "POST", "/names/mail/handover", R"({"to":")" + cluster.id("a") + R"("})");
    ASSERT_TRUE(cluster.until([&] { return third->has_name(); }));
    third->end();
    ASSERT_TRUE(cluster.until([&] { return program->has_name() || spare->has_name(); }));
    EXPECT_EQ(spare->has_name(), is_recent);
    spare->end();
    program->end();
  }
}

TEST_F(DeadProgram, keeps_its_machine_after_one_death_and_loses_it_after_the_second) {
  run_on_b();
  const auto spare = start("c", 100);
  for (const bool must_move : {false, true}) {
    program.reset();
    program = start("b", 200);
    ASSERT_TRUE(cluster.until([&] { return program->has_name() || spare->has_name(); }));
    EXPECT_EQ(spare->has_name(), must_move);
    cluster.run_for(1s);
  }
  EXPECT_THAT(get("a", "/names"), HasSubstr("its program has ended during 2 recent turns"));
  EXPECT_EQ(metric("healthy"), "1");
}

TEST_F(DeadProgram, keeps_its_machine_if_the_deaths_are_ten_minutes_apart) {
  die_on_b(1);
  run_on_b();
  const auto spare = start("c", 100);
  cluster.run_for(ProgramLog::series_time);
  program.reset();
  run_on_b();
  EXPECT_FALSE(spare->has_name());
}

TEST_F(DeadProgram, does_not_make_a_healthy_successor_on_its_machine_yield) {
  die_on_b(2);
  run_on_b();
  const auto spare = start("c", 100);
  cluster.run_for(10s);
  EXPECT_TRUE(program->has_name());
  EXPECT_FALSE(spare->has_name());
}

TEST_F(DeadProgram, is_a_note_while_a_successor_runs_on_its_machine) {
  die_on_b(2);
  run_on_b();
  EXPECT_THAT(get("b", "/status?figures"), HasSubstr("has ended during 2 recent turns"));
}

TEST_F(DeadProgram, is_a_finding_from_the_third_death_until_two_minutes_after_the_delay) {
  die_on_b(2);
  EXPECT_EQ(metric("healthy"), "1");
  die_on_b(1);
  EXPECT_EQ(metric("failures_total"), "3");
  cluster.run_for(delay + ProgramLog::finding_time - 1s);
  EXPECT_EQ(metric("healthy"), "0");
  EXPECT_THAT(trouble(),
              HasSubstr("it crashed, raised an exception or exited without ending its turn"));
  cluster.run_for(2s);
  EXPECT_EQ(metric("healthy"), "");
  EXPECT_EQ(get("c", "/names"), R"({"names":[]})");
  run_on_b();
  EXPECT_EQ(metric("healthy"), "1");
  EXPECT_EQ(metric("failures_total"), "3");
}

TEST_F(DeadProgram, is_not_a_failure_without_a_takeover_delay) {
  delay = 0s;
  die_on_b(4);
  EXPECT_EQ(metric("failures_total"), "0");
  EXPECT_EQ(metric("healthy"), "1");
  EXPECT_THAT(trouble(), HasSubstr("the program ended during its turn"));
  cluster.run_for(1900ms);
  EXPECT_EQ(get("c", "/names"), R"({"names":[]})") << "expected no trouble once the lease is over";
  delay = 3s;
  die_on_b(1);
  EXPECT_EQ(metric("healthy"), "1");
}

TEST_F(DeadProgram, is_blamed_instead_of_its_machine) {
  die_on_b(1);
  const auto spare = start("c", 100);
  for (int i = 0; i < 8; ++i) {
    EXPECT_THAT(trouble(), HasSubstr(", the program ended during its turn; another machine can"));
    cluster.run_for(500ms);
  }
  ASSERT_TRUE(cluster.until([&] { return spare->has_name(); }));
  cluster.run_for(1s);
  const std::string history = get("a", "/names/mail/history");
  EXPECT_THAT(history, HasSubstr("the program ended during its turn on "));
  EXPECT_THAT(history + get("a", "/metrics"), Not(HasSubstr("\"silent\"")));
}

TEST_F(DeadProgram, is_not_the_cause_of_a_move_that_an_operator_has_asked_for) {
  run_on_b();
  const auto spare = start("c", 100);
  cluster.run_for(1s);
  program.reset();
  cluster.ask("a", "POST", "/names/mail/handover", "{}");
  ASSERT_TRUE(cluster.until([&] { return spare->has_name(); }));
  cluster.run_for(1s);
  EXPECT_THAT(get("a", "/names/mail/history"), HasSubstr("an operator moved the service"));
}

TEST_F(DeadProgram, is_running_again_if_it_had_only_lost_its_connection) {
  run_on_b();
  program->disconnect();
  cluster.run_for(100ms);
  ASSERT_THAT(trouble(), HasSubstr("the program ended during its turn"));
  program->connect();
  cluster.run_for(1s);
  EXPECT_TRUE(program->has_name());
  EXPECT_THAT(get("a", "/names"), Not(HasSubstr("the program ended")));
}

TEST_F(DeadProgram, is_named_in_the_history_even_if_the_goose_changes_during_the_delay) {
  die_on_b(1);
  program = start("b", 200);
  cluster.run_for(3s);
  cluster.stop("a");
  ASSERT_TRUE(cluster.until([this] { return program->has_name(); }));
  cluster.run_for(1s);
  EXPECT_THAT(get("c", "/names/mail/history"), HasSubstr("the program ended during its turn on "));
}

TEST_F(DeadProgram, is_not_counted_if_it_was_killed_because_its_lease_was_expiring) {
  run_on_b();
  cluster.cut_off("b", true);
  ASSERT_TRUE(cluster.until([this] { return program->time_left() < 250ms; }));
  program.reset();
  program = start("b", 200);
  cluster.run_for(100ms);
  EXPECT_EQ(metric("failures_total"), "0");
}

TEST_F(DeadProgram, is_not_counted_if_it_has_ended_its_turn) {
  run_on_b();
  program->end();
  cluster.run_for(10ms);
  program.reset();
  run_on_b();
  EXPECT_EQ(metric("failures_total"), "0");
}

TEST_F(DeadProgram, does_not_take_its_reported_problems_out_of_the_counter) {
  run_on_b();
  program->send(names::Problem{.text = "the relay is down", .count = 5});
  cluster.run_for(10ms);
  program.reset();
  run_on_b();
  EXPECT_EQ(metric("failures_total"), "6");
}

TEST_F(DeadProgram, leaves_only_the_start_of_a_long_problem_in_the_history) {
  run_on_b();
  program->send(names::Problem{.text = std::string(150, 'x')});
  cluster.run_for(1s);
  program->end();
  cluster.run_for(10ms);
  run_on_b();
  EXPECT_THAT(get("a", "/names/mail/history"),
              HasSubstr("which had reported: " + std::string(120, 'x') + '"'));
}

TEST_F(DeadProgram, is_counted_without_a_wait_if_an_error_has_ended_its_turn) {
  delay = {};
  for (std::uint64_t i = 1; i <= 3; ++i) {
    run_on_b();
    EXPECT_EQ(metric("healthy"), "1");
    program->end();
    program->send(names::Problem{.crashed = Token{i}});
    cluster.run_for(100ms);
    EXPECT_THAT(get("a", "/names"), Not(HasSubstr("another machine can take over")));
    program.reset();
  }
  run_on_b();
  EXPECT_EQ(metric("failures_total"), "3");
  EXPECT_EQ(metric("healthy"), "0");
}

TEST_F(DeadProgram, is_counted_without_a_takeover_delay_if_it_means_to_stay) {
  const names::RunnerHello hello{.version = "library", .stays = true};
  program = std::make_unique<NameRunner>(cluster, "b", "mail", hello);
  ASSERT_TRUE(cluster.until([this] { return program->has_name(); }));
  program.reset();
  cluster.run_for(200ms);
  EXPECT_EQ(metric("failures_total"), "1");
}

TEST(ProgramLog, counts_a_turn_once_even_if_its_program_reconnects) {
  const Instant now{1h};
  ProgramLog log;
  log.record_death(now, "mail", Token{7}, 3s, 1s);
  log.record_renewal("mail", Token{7});
  EXPECT_EQ(log.abandoned_turn("mail"), std::nullopt);
  log.record_death(now, "mail", Token{7}, 3s, 1s);
  EXPECT_EQ(log.abandoned_turn("mail"), Token{7});
  EXPECT_EQ(log.failures_of("mail"), 1U);
  EXPECT_FALSE(log.has_failed(now, "mail"));
}

TEST(ProgramLog, forgets_the_oldest_name_when_it_is_full) {
  ProgramLog log;
  for (std::size_t i = 0; i <= names::names_max; ++i)
    log.record_problems(Instant{std::chrono::seconds{i}}, "name" + std::to_string(i), 1);
  EXPECT_EQ(log.entries().size(), names::names_max);
  EXPECT_EQ(log.failures_of("name0"), 0U);
}

}  // namespace
}  // namespace duckduckgoose::node::testing
