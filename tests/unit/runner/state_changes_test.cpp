#include "runner/state_changes.hpp"

#include <gtest/gtest.h>

namespace duckduckgoose::runner {
namespace {

using namespace std::chrono_literals;
using enum names::ServiceState;

class Notifications : public ::testing::Test {
 protected:
  /// The calls of the hook, as "state: cause", separated by "; ".
  std::string step(const StateFacts& facts, Duration later = {}) {
    now += later;
    std::string calls;
    for (const StateChange& it : changes.step(now, facts)) {
      calls += (calls.empty() ? "" : "; ") + std::string{enum_name(it.state)} + ": " + it.cause;
    }
    return calls;
  }
  void run() { ASSERT_EQ(step({.state = running, .start_cause = "moved"}), "running: moved"); }

  const std::string lost_lease = "stopped: this machine has lost its lease";
  const std::string ready = "ready: this machine can take over again";
  StateChangeFilter changes;
  Instant now = Instant{} + 1h;
};

TEST_F(Notifications, skip_transient_states_and_repetitions) {
  for (const auto state : {aside, waiting, starting}) EXPECT_EQ(step({.state = state}), "");
  run();
  EXPECT_EQ(step({.state = running, .start_cause = "another cause"}), "");
  EXPECT_EQ(step({.state = failing, .failure = "check"}), "failed: check");
  EXPECT_EQ(step({.state = starting}), "");
  EXPECT_EQ(step({.state = running}), "running: the service has recovered");
  EXPECT_FALSE(changes.wake_at());
}

TEST_F(Notifications, do_not_reuse_the_cause_of_an_earlier_stop) {
  run();
  EXPECT_EQ(step({.state = stopping, .stop_cause = "handover"}), "");
  EXPECT_EQ(step({}), "stopped: handover");
  run();
  EXPECT_EQ(step({}), lost_lease);
}

TEST_F(Notifications, report_a_stop_only_once_it_is_confirmed) {
  run();
  EXPECT_EQ(step({.state = stopping, .stop_cause = "handover", .might_be_running = true}), "");
  EXPECT_EQ(step({.state = aside, .might_be_running = true}), "");
  EXPECT_EQ(
      step({.state = aside, .failure = "hook", .why_unready = "hook", .might_be_running = true}),
      "failed: hook");
  EXPECT_EQ(step({}), "stopped: handover");
}

TEST_F(Notifications, report_a_failed_cleanup_on_a_spare_as_unready) {
  EXPECT_EQ(
      step({.state = aside, .failure = "hook", .why_unready = "hook", .might_be_running = true}),
      "unready: hook");
  EXPECT_EQ(step({}), ready);
}

TEST_F(Notifications, delay_reporting_a_start_until_its_cause_is_known) {
  EXPECT_EQ(step({.state = running, .start_cause = "vague", .awaits_cause = true}), "");
  EXPECT_EQ(step({.state = running, .start_cause = "power cut"}, 1s), "running: power cut");
}

TEST_F(Notifications, report_a_start_after_two_seconds_even_if_its_cause_is_unknown) {
  const StateFacts facts{.state = running, .start_cause = "vague", .awaits_cause = true};
  EXPECT_EQ(step(facts), "");
  EXPECT_EQ(step(facts, 1s), "");
  EXPECT_EQ(changes.wake_at(), now + 1s);
  EXPECT_EQ(step(facts, 1s), "running: vague");
  EXPECT_FALSE(changes.wake_at());
}

TEST_F(Notifications, report_a_start_even_if_the_service_stops_before_the_cause_is_known) {
  EXPECT_EQ(step({.state = running, .start_cause = "vague", .awaits_cause = true}), "");
  EXPECT_EQ(step({}), "running: vague; " + lost_lease);
}

TEST_F(Notifications, report_a_spare_as_unready_after_ten_seconds_without_a_node_or_goose) {
  EXPECT_EQ(step({.why_cut_off = "no node"}), "");
  EXPECT_EQ(step({}, 9s), "");
  EXPECT_EQ(step({.why_cut_off = "no node"}), "");
  EXPECT_EQ(step({.why_cut_off = "no goose"}, 9s), "");
  EXPECT_EQ(changes.wake_at(), now + 1s);
  EXPECT_EQ(step({.why_cut_off = "no goose"}, 1s), "unready: no goose");
  EXPECT_FALSE(changes.wake_at());
  EXPECT_EQ(step({}), ready);
}

TEST_F(Notifications, do_not_report_a_spare_as_ready_while_its_node_is_unreachable) {
  EXPECT_EQ(step({.state = aside, .why_unready = "check"}), "unready: check");
  EXPECT_EQ(step({.why_cut_off = "no node"}), "");
  EXPECT_EQ(step({}), ready);
}

}  // namespace
}  // namespace duckduckgoose::runner
