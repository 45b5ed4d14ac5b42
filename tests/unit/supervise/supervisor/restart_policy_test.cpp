#include "supervise/supervisor/restart_policy.hpp"

#include <gtest/gtest.h>

namespace duckduckgoose::supervise::testing {
namespace {

using namespace std::chrono_literals;

/// A policy with health checks and a 10 s start timeout, whose command started at time zero.
RestartPolicy started_policy() {
  RestartPolicy policy{true, 10s};
  policy.on_turn_start();
  policy.on_command_start(Instant{});
  return policy;
}

/// Fails a health check every 2 s until the policy asks for a failover. Returns the time from
/// `start` to the last check.
Duration moves_after(RestartPolicy& policy, Instant start) {
  for (Duration at{0}; at < 10min; at += 2s) {
    if (policy.on_check_result(start + at, false)) return at;
  }
  return Duration::max();
}

TEST(RestartPolicy, doubles_the_start_timeout_after_each_unsuccessful_start) {
  RestartPolicy policy{true, 10s};
  Instant now{};
  for (const Duration expected : {10s, 20s, 40s, 80s, 90s, 90s}) {
    policy.on_turn_start();
    policy.on_command_start(now);
    EXPECT_EQ(moves_after(policy, now), expected);
    now += 10min;
  }
}

TEST(RestartPolicy, does_not_count_the_time_for_which_the_command_has_waited) {
  RestartPolicy policy = started_policy();
  for (Instant now{}; now <= Instant{1min}; now += 2s) {
    policy.on_command_wait(now);
    EXPECT_FALSE(policy.on_check_result(now, false));
  }
  policy.on_command_wait(Instant{1s});  // from an earlier run
  EXPECT_EQ(policy.uptime(Instant{61s}), 1s);
  EXPECT_EQ(moves_after(policy, Instant{1min}), 10s);
}

TEST(RestartPolicy, stops_tolerating_failed_checks_once_a_check_has_passed) {
  RestartPolicy policy = started_policy();
  EXPECT_FALSE(policy.on_check_result(Instant{1s}, false));
  EXPECT_FALSE(policy.on_check_result(Instant{2s}, true));
  EXPECT_EQ(moves_after(policy, Instant{3s}), 4s);
}

TEST(RestartPolicy, resets_the_failed_check_count_when_a_check_passes) {
  RestartPolicy policy = started_policy();
  for (int i = 0; i < 100; ++i) {
    EXPECT_FALSE(policy.on_check_result(Instant{i * 2s}, i % 3 == 0)) << i;
  }
}

TEST(RestartPolicy, resets_the_failed_check_count_when_no_other_machine_takes_over) {
  RestartPolicy policy{true, 0s};
  policy.on_turn_start();
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(moves_after(policy, Instant{}), 4s);
    EXPECT_FALSE(policy.on_check_result(Instant{}, false))
        << "expected no second failover request while the first is still pending";
    policy.on_stayed();
  }
}

// A machine that found no spare at first must still hand over promptly to one that appears later.
TEST(RestartPolicy, retries_a_failover_without_waiting_for_the_start_timeout_again) {
  RestartPolicy policy = started_policy();
  EXPECT_EQ(moves_after(policy, Instant{}), 10s);
  policy.on_stayed();
  EXPECT_EQ(moves_after(policy, Instant{12s}), 4s);
}

TEST(RestartPolicy, does_not_reset_the_start_timeout_on_a_restart_if_no_check_has_passed) {
  RestartPolicy policy = started_policy();
  EXPECT_FALSE(policy.on_command_exit(Instant{6s}, os::RunResult{0}));
  policy.on_command_start(Instant{7s});
  EXPECT_EQ(moves_after(policy, Instant{7s}), 4s);
}

TEST(RestartPolicy, resets_the_start_timeout_on_a_restart_after_a_check_has_passed) {
  RestartPolicy policy = started_policy();
  EXPECT_FALSE(policy.on_check_result(Instant{2s}, true));
  EXPECT_FALSE(policy.on_command_exit(Instant{100s}, os::RunResult{1}));
  policy.on_command_start(Instant{101s});
  EXPECT_EQ(moves_after(policy, Instant{101s}), 10s);
}

TEST(RestartPolicy, derives_the_next_start_timeout_from_the_last_successful_start) {
  RestartPolicy policy{true, 10s};
  for (const auto& [took, next] : {std::pair{20s, 40s}, {80s, 90s}, {1s, 10s}}) {
    policy.on_turn_start();
    policy.on_command_start(Instant{});
    EXPECT_FALSE(policy.on_check_result(Instant{took}, true));
    EXPECT_EQ(policy.start_timeout(), next);
  }
}

TEST(RestartPolicy, begins_with_the_configured_start_timeout) {
  for (const auto& [given, then] : {std::pair{60s, 90s}, {200s, 200s}, {1s, 2s}, {0s, 0s}}) {
    RestartPolicy policy{true, given};
    policy.on_turn_start();
    EXPECT_EQ(policy.start_timeout(), given);
    policy.on_command_start(Instant{});
    policy.on_turn_start();
    EXPECT_EQ(policy.start_timeout(), then);
  }
}

TEST(RestartPolicy, gives_the_on_goose_hook_more_time_until_it_succeeds) {
  RestartPolicy policy{false, 10s};
  policy.on_turn_start();
  policy.on_hook_start(Instant{});
  policy.on_stayed();
  policy.on_hook_start(Instant{10s});
  EXPECT_EQ(policy.start_timeout(), 20s);
  policy.on_hook_success(Instant{12s});
  policy.on_turn_start();
  EXPECT_EQ(policy.start_timeout(), 10s);
}

TEST(RestartPolicy, gives_a_failing_check_more_time_up_to_the_maximum_start_timeout) {
  RestartPolicy policy{true, 40s};
  for (const bool expected : {true, true, false}) {
    policy.on_turn_start();
    policy.on_command_start(Instant{});
    EXPECT_EQ(policy.check_gets_more_time(Instant{10min}, false), expected);
    EXPECT_TRUE(policy.check_gets_more_time(Instant{89s}, true));
    EXPECT_FALSE(policy.check_gets_more_time(Instant{90s}, true));
  }
}

TEST(RestartPolicy, gives_a_timed_out_hook_more_time_up_to_the_maximum_start_timeout) {
  RestartPolicy policy{false, 40s};
  for (const bool expected : {true, true, false}) {
    policy.on_hook_start(Instant{});
    policy.on_hook_failure(Instant{policy.start_timeout()});
    policy.on_stayed();
    EXPECT_EQ(policy.hook_gets_more_time(), expected);
  }
}

TEST(RestartPolicy, measures_the_uptime_of_a_command_from_its_latest_start) {
  RestartPolicy policy{false, 10s};
  policy.on_turn_start();
  policy.on_command_start(Instant{});
  EXPECT_FALSE(policy.on_command_exit(Instant{12s}, os::RunResult{1}));
  for (int i = 1; i <= 3; ++i) {
    policy.on_command_start(Instant{i * 20s});
    EXPECT_EQ(policy.on_command_exit(Instant{i * 20s + 1s}, os::RunResult{1}), i == 3);
  }
}

/// Simulates one run of the command, which exits with `exit_code` after `ran`. Returns true if the
/// policy asks for a failover.
bool fails(RestartPolicy& policy, int exit_code = 1, Duration ran = 10ms) {
  policy.on_command_start(Instant{});
  return policy.on_command_exit(Instant{ran}, os::RunResult{exit_code});
}

TEST(RestartPolicy, backs_off_exponentially_while_no_other_machine_takes_over) {
  RestartPolicy policy{false, 0s};
  int failures = 0;
  for (const Duration pause : {1s, 2s, 4s, 8s, 16s, 30s, 30s}) {
    const bool must_move = fails(policy, ++failures == 3 ? 137 : 1);
    EXPECT_EQ(must_move, failures % 3 == 0);
    EXPECT_EQ(policy.backoff(), pause);
    if (must_move) policy.on_stayed();
  }
  policy.on_moved();
  EXPECT_FALSE(fails(policy));
  EXPECT_EQ(policy.backoff(), 1s);
}

TEST(RestartPolicy, resets_the_backoff_after_a_stable_run_or_a_successful_exit) {
  for (const auto& [exit_code, ran] : {std::pair<int, Duration>{1, 10s}, {0, 10ms}}) {
    RestartPolicy policy{false, 0s};
    EXPECT_FALSE(fails(policy));
    EXPECT_FALSE(fails(policy));
    EXPECT_FALSE(fails(policy, exit_code, ran));
    EXPECT_EQ(policy.backoff(), 1s);
    EXPECT_FALSE(fails(policy));
    EXPECT_EQ(policy.backoff(), 1s);
  }
}

}  // namespace
}  // namespace duckduckgoose::supervise::testing
