#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "health/findings.hpp"
#include "results_example.hpp"

/// Tests the advice about nodes that are slow to respond.
namespace duckduckgoose::cli {
namespace {

using namespace std::chrono_literals;
using test::a;
using test::c;
using testing::ElementsAre;

const std::string set_promise = "duckduckgoose set promise ";

/// The commands of the findings about nodes, as opposed to services.
std::vector<std::string> commands_in(const ProbeResults& results) {
  std::vector<std::string> all;
  for (const wire::Finding& it : diagnose(results)) {
    if (!it.code.starts_with("name_")) all.push_back(it.command.value_or(""));
  }
  return all;
}

TEST(SlowVoter, is_reported_with_a_way_to_check_it_and_a_cure) {
  ProbeResults results = test::three_nodes();
  results.nodes[1].diagnostics.round_trips = {{c, 250ms}};
  EXPECT_EQ(diagnose(results).at(0).what,
            "c:4001 took 250 ms to respond to the goose: its machine or the network is slow (try "
            "`ping c`); if that persists, raise the election timeout while there is still a goose");
  EXPECT_THAT(commands_in(results), ElementsAre(set_promise + "3s"));
}

TEST(SlowVoter, gets_an_election_timeout_that_suits_the_slowest_and_that_the_cluster_accepts) {
  ProbeResults results = test::three_nodes();
  ProbedNode& goose = results.nodes[1];
  goose.diagnostics.round_trips = {{a, 800ms}, {c, 100ms}};
  EXPECT_THAT(commands_in(results), ElementsAre(set_promise + "10s", set_promise + "10s"));
  results.jobs = std::vector<wire::JobStatus>(1);
  EXPECT_THAT(commands_in(results), ElementsAre(set_promise + "5s", set_promise + "5s"));
  results.jobs.reset();
  results.services = {{.name = "mail"}};
  EXPECT_THAT(commands_in(results), ElementsAre(set_promise + "5s", set_promise + "5s"));
  goose.status->promise_ms = 5000;
  EXPECT_THAT(commands_in(results), ElementsAre("ping a"));
  goose.status->promise_ms = 100;
  goose.diagnostics.round_trips = {{a, 20ms}};
  EXPECT_THAT(commands_in(results), ElementsAre(set_promise + "300ms"));
}

TEST(SlowMachine, is_judged_by_the_recent_past) {
  ProbeResults results = test::three_nodes();
  wire::Diagnostics& diagnostics = results.nodes[0].diagnostics;
  diagnostics.saves = diagnostics.timers = {.all = 1000, .slow = 2};
  diagnostics.recent_writes = diagnostics.recent_timers =
      wire::SlowEventCounts{.all = 8, .slow = 2};
  EXPECT_THAT(diagnose(results).at(0).what, testing::HasSubstr("2 of 8 recent writes took"));
  EXPECT_THAT(diagnose(results).at(1).what, testing::HasSubstr("in the last 15 s, 2 of 8"));
  diagnostics.saves = diagnostics.timers = {.all = 9, .slow = 8};
  diagnostics.recent_writes = diagnostics.recent_timers =
      wire::SlowEventCounts{.all = 2, .slow = 1};
  EXPECT_THAT(commands_in(results), testing::IsEmpty());
}

TEST(SlowMachine, is_reported_once_a_write_has_been_pending_for_a_minute) {
  ProbeResults results = test::three_nodes();
  results.nodes[2].diagnostics.pending_write_ms = 59'999;
  EXPECT_THAT(diagnose(results), testing::IsEmpty());
  results.nodes[2].diagnostics.pending_write_ms = 60'000;
  EXPECT_THAT(diagnose(results), ElementsAre(testing::Field(&wire::Finding::code, "slow_disk")));
}

TEST(ShortLease, gets_no_election_timeout_that_the_cluster_would_refuse) {
  ProbeResults results = test::three_nodes();
  results.services = {{.name = "mail"}};
  wire::Status& goose = *results.nodes[1].status;
  goose.lease_slack_ms = 500;
  goose.promise_ms = 4000;
  EXPECT_THAT(commands_in(results), ElementsAre(set_promise + "5s"));
  goose.promise_ms = 5000;
  EXPECT_THAT(commands_in(results), ElementsAre(""));
}

TEST(ShortLease, advises_finding_the_stall_if_the_election_timeout_is_at_its_maximum) {
  ProbeResults results = test::three_nodes();
  wire::Status& goose = *results.nodes[1].status;
  goose.lease_slack_ms = 500;
  goose.promise_ms = 60'000;
  EXPECT_THAT(
      diagnose(results).at(0).what,
      testing::EndsWith("cannot be increased, so find out what stalled the voters or the network"));
}

TEST(SlowVoter, is_not_to_be_restarted_if_the_network_made_the_request_time_out) {
  ProbeResults results = test::three_nodes();
  results.nodes[1].diagnostics.round_trips = {{c, 400ms}};
  test::silence(results.nodes[2], QueryError::stuck, "did not respond in time");
  results.nodes[2].has_slow_network = true;
  EXPECT_THAT(commands_in(results), ElementsAre("ping c", set_promise + "5s"));
  results.nodes[1].status->members[2].connected = false;
  EXPECT_THAT(commands_in(results), ElementsAre("ping c"));
}

TEST(SlowObserver, gets_a_note_with_the_election_timeout_that_would_let_it_vote) {
  ProbeResults results = test::three_nodes();
  results.nodes[1].diagnostics.slow_observers = {{c, 250ms}};
  EXPECT_EQ(collect_notes(results).at(0).what,
            "c:4001 does not vote because it takes 250 ms to respond to the goose, and a new voter "
            "must respond within 200 ms; to let it vote, run `duckduckgoose set promise 3s`");
  EXPECT_THAT(commands_in(results), testing::IsEmpty());
}

TEST(SlowObserver, gets_no_command_if_the_longest_election_timeout_would_not_help) {
  ProbeResults results = test::three_nodes();
  results.services = {{.name = "mail"}};
  results.nodes[1].diagnostics.slow_observers = {{c, 1s}};
  EXPECT_THAT(collect_notes(results).at(0).what, testing::EndsWith("cannot exceed 5s"));
  EXPECT_EQ(collect_notes(results).at(0).command, std::nullopt);
}

/// A report in which a short lease, a slow voter, a slow observer and a lapse all give advice.
class TimeoutAdvice : public testing::Test {
 protected:
  TimeoutAdvice() {
    goose.status->lease_slack_ms = 100;
    goose.diagnostics.round_trips = {{a, 100ms}};
    goose.diagnostics.slow_observers = {{c, 250ms}};
    lapses = {{"web", Token{2}, wire::WallTime{}, 2100, 2000}};
  }
  void expect_advice(const std::string& value, std::size_t times) const {
    std::vector<std::string> commands = commands_in(results);
    for (const wire::Finding& it : collect_notes(results)) {
      if (it.command) commands.push_back(*it.command);
    }
    EXPECT_EQ(commands, std::vector(times, set_promise + value));
  }

  ProbeResults results = test::three_nodes();
  ProbedNode& goose = results.nodes[1];
  std::vector<wire::Lapse>& lapses = results.nodes[0].diagnostics.lapses;
};

TEST_F(TimeoutAdvice, is_the_longest_that_any_finding_or_note_needs) {
  expect_advice("3s", 4);
  lapses.back().needed_promise_ms = 4000;
  expect_advice("4s", 4);
  goose.diagnostics.round_trips = {{a, 400ms}};
  expect_advice("5s", 4);
  EXPECT_THAT(collect_notes(results).at(1).what, testing::HasSubstr("then takes 10 s"));
}

TEST_F(TimeoutAdvice, ignores_an_observer_that_is_too_slow_for_any_election_timeout) {
  goose.diagnostics.slow_observers = {{c, 20s}};
  expect_advice("2s", 3);
}

TEST_F(TimeoutAdvice, covers_an_earlier_lapse_that_was_longer_than_the_latest) {
  lapses.push_back(lapses.front());
  lapses.front().needed_promise_ms = 4000;
  expect_advice("4s", 4);
}

TEST_F(TimeoutAdvice, is_not_given_for_a_lapse_that_the_current_timeout_would_prevent) {
  lapses.back().needed_promise_ms = 1000;
  expect_advice("3s", 3);
}

TEST_F(TimeoutAdvice, ignores_the_last_round_trip_of_a_voter_that_is_down) {
  goose.diagnostics.slow_observers.clear();
  goose.diagnostics.round_trips = {{c, 400ms}};
  test::silence(results.nodes[2], QueryError::stuck, "did not respond in time");
  goose.status->members[2].connected = false;
  EXPECT_THAT(commands_in(results), testing::Contains(set_promise + "2s"));
}

}  // namespace
}  // namespace duckduckgoose::cli
