#include "checked_service.hpp"

/// What the on-change hooks of complete runners are told.
namespace duckduckgoose::runner::testing {
namespace {

TEST(ChangeHook, hears_of_a_failing_check_only_when_its_retries_are_used_up) {
  CheckedService it{{}};
  for (int i = 0; i < 2; ++i) {
    it.run_with_broken({0, 1}, 4s);
    it.run_with_broken({}, 2s);
  }
  EXPECT_THAT(it.notifications, ::testing::IsEmpty());
  it.run_with_broken({0, 1}, 6010ms);
  EXPECT_EQ(it.notifications[0], CheckedService::States{"failed"});
  EXPECT_EQ(it.notifications[1], CheckedService::States{"unready"});
}

TEST(ChangeHook, does_not_count_the_quick_attempts_of_a_new_spare) {
  CheckedService it{{}};
  it.broken = {2};
  it.start_runner(2, {});
  it.cluster.run_for(3900ms);
  EXPECT_THAT(it.notifications, ::testing::IsEmpty());
  it.cluster.run_for(300ms);
  EXPECT_EQ(it.notifications[2], CheckedService::States{"unready"});
}

TEST(ChangeHook, hears_of_the_first_check_that_cannot_be_killed) {
  CheckedService it{{}};
  it.cluster.world.programs.behaviour = [&](const fake::Program& /*check*/) {
    return fake::Behaviour{.stuck_until = it.cluster.world.now() + 1min};
  };
  it.cluster.run_for(6100ms);
  EXPECT_EQ(it.notifications[0], CheckedService::States{"failed"});
}

TEST(ChangeHook, is_only_reminded_of_a_broken_service_and_then_hears_of_its_repair) {
  CheckedService it{{.machines = 3, .promise = 5s, .adapt = [](Settings& settings) {
                       settings.ready.reset();
                       settings.workload->programs.health_check.clear();
                     }}};
  it.command = {.runs_for = 50ms, .exit_code = 1};
  it.cluster.world.programs.signal(it.command_pid, SIGKILL);
  it.cluster.run_for(4min);
  it.notifications.clear();
  it.cluster.run_for(16min);
  for (std::size_t machine = 0; machine < 3; ++machine) {
    EXPECT_THAT(it.notifications[machine], ::testing::Each("failed"));
    EXPECT_THAT(it.notifications[machine].size(), ::testing::AnyOf(1U, 2U));
  }

  it.command = {};
  it.starts.clear();
  ASSERT_TRUE(it.moves_within(1min));
  const std::size_t active = it.starts.back();
  it.cluster.run_for(12s);
  EXPECT_EQ(it.notifications[active].back(), "running");
  it.cluster.run_for(6min);
  EXPECT_EQ(it.notifications[(active + 1) % 3].back(), "ready");
}

TEST(ChangeHook, does_not_hear_of_a_handover_if_a_failed_service_moves_to_a_late_spare) {
  for (const bool has_store : {false, true}) {
    CheckedService it{{.machines = 1, .has_store = has_store}};
    it.run_with_broken({0}, 33s);
    it.start_runner(1, {.has_store = has_store});
    ASSERT_TRUE(it.moves_within(1min));
    EXPECT_THAT(it.causes[0], ::testing::HasSubstr("the service has failed on this machine"));
    EXPECT_FALSE(it.causes[0].contains("handed over")) << it.causes[0];
  }
}

TEST(ChangeHook, does_not_hear_of_a_recovery_in_a_crash_loop) {
  CheckedService it{{}};
  it.command = {.runs_for = 500ms, .exit_code = 1};
  it.cluster.world.programs.signal(it.command_pid, SIGKILL);
  it.cluster.run_for(15s);
  EXPECT_THAT(it.causes[0], ::testing::HasSubstr("the service has started after a failure"));
  EXPECT_THAT(it.causes[0], ::testing::Not(::testing::ContainsRegex("recovered|handed over")));
}

}  // namespace
}  // namespace duckduckgoose::runner::testing
