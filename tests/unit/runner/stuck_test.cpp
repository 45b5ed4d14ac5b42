#include <gmock/gmock.h>

#include "disturbed_cluster.hpp"
#include "machine.hpp"

/// What a runner reports while one of its processes survives SIGKILL.
namespace duckduckgoose::runner::testing {
namespace {

/// A program that hangs on a disk which recovers in 1 minute.
fake::Behaviour on_hung_disk(const fake::World& world) {
  return {.stuck_until = world.now() + 1min};
}

void until_stuck(Machine& it, names::ServiceState state) {
  it.until([&] { return it.report.state == state && it.report.why.contains("cannot be killed"); });
}

void until_unstuck(Machine& it) {
  it.until([&] { return !it.report.why.contains("cannot be killed"); });
}

// A runner cannot tell a handover from a cordon or from `disable`.
TEST(Stuck, command_is_reported_during_a_handover_or_a_stop_of_the_runner) {
  for (const bool is_handover : {true, false}) {
    Machine it;
    it.behaviours["command"] = on_hung_disk(it.world);
    it.give(7);
    it.until_runs();
    is_handover ? it.revoke() : it.stop();
    until_stuck(it, names::ServiceState::stopping);
    EXPECT_EQ(it.said.back(), "runs 7");
    it.until([&] { return it.said.back() != "runs 7"; });
    if (is_handover) until_unstuck(it);
  }
}

TEST(Stuck, health_check_is_reported_throughout_a_handover_until_it_is_dead) {
  Machine it{[](auto& workload) {
    workload.programs.health_check = "check";
    workload.programs.on_duck = "on-duck";
    workload.start_timeout = 0s;
  }};
  const fake::Behaviour check = it.behaviours["check"] = on_hung_disk(it.world);
  it.give(7);
  until_stuck(it, names::ServiceState::failing);
  it.behaviours["on-duck"] = {.runs_for = 5s};
  it.revoke();
  until_stuck(it, names::ServiceState::stopping);
  until_unstuck(it);
  EXPECT_GE(it.world.now(), check.stuck_until);
  EXPECT_EQ(it.programs.back(), "on-duck starts");
}

TEST(Stuck, on_duck_hook_is_reported_during_a_handover) {
  Machine it{[](auto& workload) { workload.programs.on_duck = "on-duck"; }};
  it.give(7);
  it.until_runs();
  it.behaviours["on-duck"] = on_hung_disk(it.world);
  it.revoke();
  until_stuck(it, names::ServiceState::stopping);
  until_unstuck(it);
}

TEST(Stuck, on_duck_hook_is_reported_on_a_spare) {
  Machine it{[](auto& workload) { workload.programs.on_duck = "on-duck"; }};
  it.behaviours["on-duck"] = on_hung_disk(it.world);
  until_stuck(it, names::ServiceState::aside);
  until_unstuck(it);
}

// The keeper reports the command's exit only when the check is dead too.
TEST(Stuck, process_makes_the_service_fail_if_its_command_has_exited) {
  Machine it{[](auto& workload) {
    workload.programs.health_check = "check";
    workload.health_timeout = 1h;
  }};
  it.give(7);
  it.behaviours["command"] = {.runs_for = 5s};
  it.until([&] { return it.report.state == names::ServiceState::running; });
  it.behaviours["check"] = on_hung_disk(it.world);
  until_stuck(it, names::ServiceState::failing);
  until_unstuck(it);
}

TEST(Stuck, process_is_named_as_the_cause_if_it_blocks_a_service_with_a_takeover_delay) {
  DisturbedCluster it{{.adapt = [](auto& workload) {
    workload.takeover_delay = 4s;
    workload.programs.on_duck = "on-duck";
  }}};
  it.cluster.world.programs.behaviour = [&](const auto&) { return on_hung_disk(it.cluster.world); };
  it.cut_holder(3s);
  it.cluster.run_for(30s);
  EXPECT_THAT(it.get(it.goose, "/names"),
              ::testing::ContainsRegex("finish stopping on [0-9.:]+ a process cannot be killed"));
}

}  // namespace
}  // namespace duckduckgoose::runner::testing
