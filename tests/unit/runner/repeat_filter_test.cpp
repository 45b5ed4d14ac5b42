#include "runner/repeat_filter.hpp"

#include <gmock/gmock.h>

namespace duckduckgoose::runner {
namespace {

using namespace std::chrono_literals;

class RepeatedFailure : public ::testing::Test {
 protected:
  /// The states that the hook is told, each followed by a space.
  std::string step(const std::vector<StateChange>& changes, Duration later = 1s) {
    now += later;
    facts.stable_at = now + 10s;
    std::string states;
    for (const StateChange& it : filter.step(now, facts, changes)) {
      states += std::string{enum_name(it.state)} + " ";
      last_cause = it.cause;
    }
    return states;
  }
  /// A round of one minute, in which the command exits just after it starts.
  std::string round(const std::string& cause = "exit code 1") {
    std::string states = step({started, {HookState::failed, cause}, left, standing_aside});
    return states + step({back}, 59s);
  }

  const StateChange started{HookState::running, "moved"};
  const StateChange crashed{HookState::failed, "exit code 1"};
  const StateChange left{HookState::stopped, "it has failed"};
  const StateChange standing_aside{HookState::unready, "it has failed"};
  const StateChange back{HookState::ready, ""};
  const std::string whole_round = "running failed stopped unready ready ";
  RepeatFilter filter;
  StateFacts facts;
  std::string last_cause;
  Instant now = Instant{} + 1h;
};

TEST_F(RepeatedFailure, is_reported_at_growing_intervals_of_up_to_an_hour) {
  EXPECT_EQ(round(), whole_round);
  std::vector<int> minutes;
  for (int minute = 1; minute < 200; ++minute) {
    const std::string states = round();
    if (states.empty()) continue;
    EXPECT_EQ(states, "failed ");
    minutes.push_back(minute);
  }
  EXPECT_THAT(minutes, ::testing::ElementsAre(5, 15, 35, 75, 130, 185));
}

TEST_F(RepeatedFailure, does_not_hide_a_different_failure) {
  round();
  EXPECT_EQ(round("exit code 2"), "failed ");
  EXPECT_EQ(round("exit code 2"), "");
  EXPECT_EQ(round(), "");
}

TEST_F(RepeatedFailure, is_recognised_even_if_the_move_has_a_different_cause) {
  facts.has_failed_over = true;
  EXPECT_EQ(round(), whole_round);
  EXPECT_EQ(
      step(
          {crashed, {HookState::stopped, "moved"}, {HookState::unready, "its check failed"}, back}),
      "");
}

TEST_F(RepeatedFailure, does_not_delay_unrelated_changes) {
  round();
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(step({{HookState::unready, "no quorum"}, back}), "unready ready ");
  EXPECT_EQ(step({crashed, {HookState::stopped, "disabled"}}), "stopped ");
}

TEST_F(RepeatedFailure, ends_when_the_service_has_been_up_for_10_s) {
  round();
  EXPECT_EQ(step({started}), "");
  EXPECT_EQ(filter.wake_at(), now + 10s);
  EXPECT_EQ(step({}, 10s), "running ");
  EXPECT_EQ(step({crashed, left, standing_aside}), "failed stopped unready ");
}

TEST_F(RepeatedFailure, delays_running_only_after_a_false_start) {
  step({started});
  step({crashed, left, standing_aside, back}, 1h);
  EXPECT_EQ(step({started}), "running ");
  EXPECT_EQ(step({crashed}), "failed ");
  EXPECT_EQ(step({started}), "");
}

TEST_F(RepeatedFailure, does_not_begin_while_the_service_stays_on_this_machine) {
  for (int i = 0; i < 3; ++i) EXPECT_EQ(step({started, crashed}), "running failed ");
}

TEST_F(RepeatedFailure, ends_with_a_report_when_the_state_has_lasted_5_minutes) {
  round();
  round("exit code 2");
  EXPECT_EQ(filter.wake_at(), now + 5min);
  EXPECT_EQ(step({}, 5min), "ready ");
  EXPECT_EQ(round(), whole_round);
  EXPECT_EQ(step({crashed}), "");
  EXPECT_EQ(step({}, 5min), "failed ");
  EXPECT_FALSE(filter.wake_at());
}

TEST_F(RepeatedFailure, reports_a_lasting_unready_with_its_current_cause) {
  round();
  EXPECT_EQ(step({crashed, left, standing_aside}), "");
  facts.why_cut_off = "no quorum";
  EXPECT_EQ(step({}, 5min), "unready ");
  EXPECT_EQ(last_cause, "no quorum");
  EXPECT_EQ(step({crashed, left, standing_aside}), "failed ") << "expected only a reminder";
}

TEST_F(RepeatedFailure, reports_a_withheld_stop_when_the_runner_exits) {
  round();
  round("exit code 2");
  facts.is_exiting = true;
  EXPECT_EQ(step({}), "stopped ");
  EXPECT_EQ(step({}), "");
}

}  // namespace
}  // namespace duckduckgoose::runner
