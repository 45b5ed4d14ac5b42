#include <gtest/gtest.h>

#include "machine.hpp"

/// How a runner shuts down when it is told to stop.
namespace duckduckgoose::runner::testing {
namespace {

Duration until_ended(Machine& it) {
  it.stop();
  return it.until([&] { return it.runner.ended.has_value(); });
}

// The next runner for this name uses the run marker to find what this one left behind.
TEST(Stop, removes_the_run_marker_only_if_the_cleanup_succeeds) {
  for (const bool fails : {false, true}) {
    Machine it{[](auto& workload) { workload.programs.on_duck = "on-duck"; }};
    it.behaviours["on-duck"] = {.runs_for = 1ms, .exit_code = fails ? 1 : 0};
    it.run_for(1s);
    until_ended(it);
    EXPECT_EQ(it.world.machine(0).disk.text_at("/mail/run").empty(), !fails);
    EXPECT_EQ(it.runner.ended->exit_code, fails ? exit_code::try_again : exit_code::success);
  }
}

// If the node misses the runner's final request, the keeper sends it later.
TEST(Stop, waits_briefly_for_an_unresponsive_node) {
  Machine it;
  it.give(7);
  it.until_runs();
  it.answers = false;
  const Duration took = until_ended(it);
  EXPECT_EQ(it.said.back(), "over 7");
  EXPECT_GE(took, NameLeaseSource::response_timeout);
  EXPECT_LT(took, NameLeaseSource::response_timeout + 10ms);
}

TEST(Stop, does_not_wait_if_the_node_has_responded_or_is_gone) {
  for (const bool is_gone : {false, true}) {
    Machine it;
    it.give(7);
    it.until_runs();
    if (is_gone) it.end_node();
    EXPECT_LT(until_ended(it), 10ms);
    EXPECT_EQ(it.programs.back(), "command ends");
  }
}

// Another machine must not start the service while the command is still running here.
TEST(Stop, reports_the_end_of_the_turn_only_when_the_command_is_dead) {
  Machine it;
  it.behaviours["command"].stops_after = 1s;
  it.give(7);
  it.until_runs();
  it.stop();
  EXPECT_GE(it.until_said("over 7"), 1s);
}

TEST(Stop, does_not_release_the_name_if_the_on_duck_hook_has_failed) {
  Machine it{[](auto& workload) { workload.programs.on_duck = "on-duck"; }};
  leave_work_undone(it);
  it.run_for(100ms);
  EXPECT_LT(until_ended(it), 10ms);
  EXPECT_EQ(it.said.back(), "runs 7")
      << "expected the runner to exit without releasing the service";
  EXPECT_EQ(it.runner.ended->exit_code, exit_code::try_again);
}

}  // namespace
}  // namespace duckduckgoose::runner::testing
