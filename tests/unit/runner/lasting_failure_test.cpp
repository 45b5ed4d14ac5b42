#include <gmock/gmock.h>

#include <algorithm>

#include "machine.hpp"

/// What a runner without a spare says while its service stays broken.
namespace duckduckgoose::runner::testing {
namespace {

/// The lines that the runner logs during the next `time`.
std::string log_during(Machine& it, Duration time) {
  it.log.clear();
  it.run_for(time);
  return it.log;
}

TEST(LastingFailure, of_the_on_goose_hook_is_throttled_but_a_new_cause_and_the_recovery_are_not) {
  Machine it{[](auto& workload) { workload.programs.on_goose = "on-goose"; }};
  it.behaviours["on-goose"] = {.runs_for = 1ms, .exit_code = 1};
  it.give(7);
  it.run_for(5min);
  EXPECT_LE(std::ranges::count(log_during(it, 5min), '\n'), 3) << it.log;
  it.behaviours["on-goose"].exit_code = 2;
  EXPECT_THAT(log_during(it, 3s), ::testing::HasSubstr("hook failed: exit code 2"));
  it.behaviours["on-goose"].exit_code = 0;
  EXPECT_THAT(log_during(it, 3s), ::testing::HasSubstr("hook succeeded"));
}

TEST(LastingFailure, of_the_command_is_throttled_but_a_new_cause_and_the_recovery_are_not) {
  for (const int exit_code : {0, 1}) {
    Machine it;
    it.behaviours["command"] = {.runs_for = 1ms, .exit_code = exit_code};
    it.give(7);
    it.run_for(30min);
    EXPECT_LE(std::ranges::count(log_during(it, 10min), '\n'), 3) << it.log;
    it.behaviours["command"].exit_code = 2;
    EXPECT_THAT(log_during(it, 32s), ::testing::HasSubstr("exit_code=2"));
    it.behaviours["command"] = {};
    EXPECT_THAT(log_during(it, 45s), ::testing::HasSubstr("the command has recovered"));
    EXPECT_FALSE(it.report.stranded);
  }
}

TEST(LastingFailure, of_the_health_check_does_not_restart_the_command_and_says_so) {
  Machine it{[](auto& workload) { workload.programs.health_check = "check"; }};
  it.behaviours["check"] = {.runs_for = 1ms, .exit_code = 1};
  it.give(7);
  EXPECT_THAT(log_during(it, 1min),
              ::testing::ContainsRegex("not restarted.*systemctl restart duckduckgoose@mail"));
  EXPECT_EQ(std::ranges::count(it.programs, "command starts"), 1);
  EXPECT_TRUE(it.report.stranded);
  it.behaviours["check"].exit_code = 0;
  it.run_for(3s);
  EXPECT_FALSE(it.report.stranded);
}

TEST(LastingFailure, of_both_the_command_and_its_check_is_not_mistaken_for_a_hung_program) {
  Machine it{[](auto& workload) { workload.programs.health_check = "check"; }};
  it.behaviours["check"] = {.runs_for = 1ms, .exit_code = 1};
  it.behaviours["command"] = {.runs_for = 5s, .exit_code = 1};
  it.give(7);
  it.run_for(15s);
  it.log.clear();
  EXPECT_FALSE(it.cluster.run_until([&] { return it.report.stranded; }, 3min));
  EXPECT_FALSE(it.log.contains("not restarted")) << it.log;
}

TEST(LastingFailure, of_an_on_goose_hook_that_hangs_is_throttled) {
  Machine it{[](auto& workload) {
    workload.programs.on_goose = "on-goose";
    workload.start_timeout = 5s;
  }};
  it.behaviours["on-goose"] = {};
  it.give(7);
  EXPECT_THAT(log_during(it, 40min), ::testing::HasSubstr("killing the on-goose hook"));
  EXPECT_LE(std::ranges::count(log_during(it, 5min), '\n'), 4) << it.log;
}

}  // namespace
}  // namespace duckduckgoose::runner::testing
