#include "checked_service.hpp"

/// What a spare reports after the service has failed on it.
namespace duckduckgoose::runner::testing {
namespace {

struct FailedSpare : ::testing::Test {
  /// Lets another machine take over, and waits until the failure no longer affects placement.
  void move_away() {
    it.revoke();
    it.run_for(11min);
    it.told.end = false;
    EXPECT_EQ(it.report.state, names::ServiceState::waiting);
    EXPECT_FALSE(it.last_request.failed);
  }
  void fail_to_start(const std::string& program) {
    it.behaviours[program] = {.runs_for = 50ms, .exit_code = 1};
    it.give(7);
    it.until_said("leaves 7");
    move_away();
  }
  void run_turn(std::uint64_t token, Duration time) {
    it.give(token);
    it.run_for(time);
    move_away();
  }

  Machine it{[](auto& workload) { workload.programs.health_check = "check"; }};
};

TEST_F(FailedSpare, is_remembered_until_the_service_has_run_there) {
  fail_to_start("command");
  EXPECT_THAT(it.report.why, ::testing::HasSubstr("failed repeatedly; this note stays until"));
  EXPECT_EQ(it.report.trouble, "");
  run_turn(8, 500ms);
  EXPECT_NE(it.report.why, "");
  it.behaviours["command"] = {};
  run_turn(9, 2s);
  EXPECT_EQ(it.report.why, "");
}

TEST_F(FailedSpare, is_remembered_if_the_command_lives_but_never_becomes_healthy) {
  fail_to_start("check");
  run_turn(8, 12s);
  EXPECT_THAT(it.report.why, ::testing::HasSubstr("UTC because its health check"));
}

TEST_F(FailedSpare, keeps_saying_when_the_start_failed) {
  fail_to_start("command");
  const std::string note = it.report.why;
  EXPECT_THAT(note, ::testing::ContainsRegex("could not start at 20..-..-.. ..:..:.. UTC because"));
  it.run_for(2min);
  EXPECT_EQ(it.report.why, note);
}

TEST_F(FailedSpare, is_forgotten_if_the_service_ran_stably_before_it_failed) {
  fail_to_start("check");
  it.behaviours["check"].exit_code = 0;
  it.give(8);
  it.run_for(12s);
  it.behaviours["check"].exit_code = 1;
  it.until_said("leaves 8");
  move_away();
  EXPECT_EQ(it.report.why, "");
}

TEST_F(FailedSpare, is_not_reported_if_a_planned_move_interrupts_a_slow_start) {
  it.behaviours["check"] = {.runs_for = 1ms, .exit_code = 1};
  run_turn(7, 3s);
  EXPECT_EQ(it.report.why, "");
}

}  // namespace
}  // namespace duckduckgoose::runner::testing
