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
  EXPECT_THAT(it.report.why, ::testing::HasSubstr("failed repeatedly; this is reported until"));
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

TEST_F(FailedSpare, names_the_turn_that_failed) {
  fail_to_start("command");
  EXPECT_EQ(it.report.failed_token, Token{7});
}

TEST_F(FailedSpare, is_put_to_the_test_by_a_handover_and_a_healthy_return) {
  run_turn(7, 12s);
  it.give(9);
  it.run_for(12s);
  EXPECT_EQ(it.report.left_token, Token{7});
  EXPECT_EQ(it.report.returned_token, Token{9});
  move_away();
  it.behaviours["command"] = {.runs_for = 1500ms, .exit_code = 1};
  it.give(11);
  it.until([this] { return it.report.state == names::ServiceState::failing; });
  it.behaviours["command"] = {};
  it.run_for(20s);
  ASSERT_EQ(it.report.state, names::ServiceState::running);
  EXPECT_NE(it.report.returned_token, Token{11}) << "it did not run at the first attempt";
}

TEST_F(FailedSpare, is_not_put_to_the_test_by_a_lost_lease) {
  it.give(7);
  it.run_for(12s);
  it.answers = false;
  it.run_for(12s);
  it.answers = true;
  it.give(9);
  it.run_for(20s);
  ASSERT_EQ(it.report.state, names::ServiceState::running);
  EXPECT_EQ(it.report.left_token, std::nullopt);
}

TEST_F(FailedSpare, is_not_reported_if_a_planned_move_interrupts_a_slow_start) {
  it.behaviours["check"] = {.runs_for = 1ms, .exit_code = 1};
  run_turn(7, 3s);
  EXPECT_EQ(it.report.why, "");
}

}  // namespace
}  // namespace duckduckgoose::runner::testing
