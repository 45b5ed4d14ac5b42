#include <gtest/gtest.h>

#include "scene.hpp"

namespace duckduckgoose::keeper {
namespace {

Scene with_two_other_voters() {
  Scene keeper;
  keeper.give(0ms, VoterCount{2});
  return keeper;
}

// These values are documented in docs/internals/safety.md.
TEST(KeeperCore, timeouts_match_the_documentation) {
  EXPECT_EQ(leader_hang_timeout(1s), 250ms);
  EXPECT_EQ(leader_hang_timeout(50ms), 25ms);
  EXPECT_EQ(grace_default(1s), 250ms);
  EXPECT_EQ(grace_max(1s), 500ms);
  EXPECT_EQ(release_timeout(1s), 500ms);
  EXPECT_EQ(release_timeout(promise_min), 50ms);
}

// The voters end their promises early only if they have proof that the node is dead.
TEST(KeeperCore, releases_the_lease_when_the_node_dies) {
  Scene keeper;
  EXPECT_EQ(keeper.give(0ms, VoterCount{2}), "");
  EXPECT_EQ(keeper.give(10ms, as_goose(900ms)), "");
  EXPECT_EQ(keeper.give(50ms, NodeEnded{}), "release");
}

TEST(KeeperCore, exits_once_one_voter_has_acked_and_the_others_are_unreachable) {
  Scene keeper = with_two_other_voters();
  keeper.give(1ms, NodeEnded{});
  EXPECT_EQ(keeper.give(2ms, VoterAcked{}), "");
  EXPECT_EQ(keeper.give(2ms, VoterSettled{}), "");
  EXPECT_EQ(keeper.give(3ms, VoterSettled{}), "end");
}

TEST(KeeperCore, gives_up_on_unreachable_voters_after_the_release_timeout) {
  Scene keeper = with_two_other_voters();
  keeper.give(1ms, NodeEnded{});
  keeper.give(2ms, VoterSettled{});
  keeper.give(2ms, VoterSettled{});
  EXPECT_EQ(keeper.run(1s), "[501] end");
}

TEST(KeeperCore, exits_as_soon_as_the_node_dies_if_there_are_no_other_voters) {
  Scene keeper;
  keeper.give(0ms, as_goose(900ms));
  EXPECT_EQ(keeper.give(1ms, NodeEnded{}), "end");
}

TEST(KeeperCore, does_not_report_the_death_of_a_node_that_has_released_its_lease) {
  Scene keeper = with_two_other_voters();
  keeper.give(1ms, CleanExit{});
  EXPECT_EQ(keeper.give(2ms, NodeEnded{}), "end");
}

// A node that has sent nothing yet might be loading its state file or waiting for DNS.
TEST(KeeperCore, does_not_apply_a_hang_timeout_while_the_node_is_starting) {
  Scene keeper;
  EXPECT_EQ(keeper.give(0ms, VoterCount{2}), "");
  EXPECT_FALSE(keeper.wake_at());
}

/// Runs the keeper until `end` and returns its effects. The node sends its last Beat at 100 ms, and
/// from then on stays in `state` and uses `share` percent of a CPU.
std::string watched(ProcessSample::State state, int share, Duration end) {
  Scene keeper = with_two_other_voters();
  keeper.give(100ms, as_goose(1080ms));
  keeper.sees([state, share](Instant now) {
    return ProcessSample{state, 1h + (now - at(100ms)) * share / 100};
  });
  keeper.give(100ms, Tick{});
  return keeper.run(end);
}

TEST(KeeperCore, kills_a_stopped_or_sleeping_goose_within_a_quarter_of_the_promise) {
  EXPECT_EQ(watched(ProcessSample::State::stopped, 0, 5s), "[350] kill node");
  EXPECT_EQ(watched(ProcessSample::State::sleeping, 0, 5s), "[350] kill node");
}

TEST(KeeperCore, kills_a_goose_in_an_infinite_loop_even_on_a_contended_cpu) {
  EXPECT_EQ(watched(ProcessSample::State::ready, 100, 5s), "[350] kill node");
  EXPECT_EQ(watched(ProcessSample::State::ready, 20, 5s), "[350] kill node");
  EXPECT_EQ(watched(ProcessSample::State::ready, 5, 5s), "[725] kill node");
}

TEST(KeeperCore, tolerates_a_goose_that_waits_for_cpu_or_disk_for_up_to_a_minute) {
  EXPECT_EQ(watched(ProcessSample::State::ready, 0, 50s), "");
  EXPECT_EQ(watched(ProcessSample::State::ready, 0, 2min), "[60100] kill node")
      << "expected the node to be killed after waiting for CPU for a minute";
  EXPECT_EQ(watched(ProcessSample::State::blocked, 0, 50s), "");
}

TEST(KeeperCore, hang_detection_ignores_cpu_time_used_before_the_last_liveness_message) {
  Scene keeper;
  keeper.sees([](Instant) { return ProcessSample{ProcessSample::State::ready, 5h}; });
  keeper.give(0ms, VoterCount{2});
  keeper.give(0ms, as_goose(1000ms));
  keeper.give(0ms, Tick{});
  // The extra hour of CPU time was used before the next beat.
  keeper.sees([](Instant) { return ProcessSample{ProcessSample::State::ready, 6h}; });
  keeper.give(100ms, as_goose(1080ms));
  keeper.give(100ms, Tick{});
  EXPECT_EQ(keeper.run(10s), "");
}

TEST(KeeperCore, uses_the_long_hang_timeout_for_a_goose_without_other_voters) {
  Scene keeper;
  keeper.give(10ms, as_goose(1000ms));
  EXPECT_EQ(keeper.run(20s), "[10010] kill node");
}

TEST(KeeperCore, kills_a_goose_that_hangs) {
  Scene keeper = with_two_other_voters();
  keeper.give(100ms, as_goose(1080ms));
  EXPECT_EQ(keeper.run(349ms), "");
  EXPECT_EQ(keeper.run(5s), "[350] kill node");
  EXPECT_EQ(keeper.give(5s, NodeEnded{}), "release");
}

// If the node survives SIGKILL, there is no proof of its death, so the promise must expire.
TEST(KeeperCore, does_not_release_the_lease_until_the_node_is_confirmed_dead) {
  Scene keeper = with_two_other_voters();
  keeper.give(100ms, as_goose(1080ms));
  EXPECT_EQ(keeper.run(1h), "[350] kill node");
}

TEST(KeeperCore, uses_the_long_hang_timeout_for_a_duck) {
  Scene keeper;
  keeper.give(0ms, as_duck());
  EXPECT_EQ(keeper.run(1min), "[10000] kill node");
}

TEST(KeeperCore, does_not_kill_a_node_that_keeps_sending_liveness_messages) {
  Scene keeper;
  for (Duration now = 0ms; now < 2s; now += 200ms) {
    EXPECT_EQ(keeper.give(now, as_goose(now + 900ms)), "");
  }
}

// If the keeper was stalled, the node might have been stalled too, so its silence proves nothing.
TEST(KeeperCore, restarts_the_hang_timeout_after_waking_up_late) {
  Scene keeper = with_two_other_voters();
  keeper.give(100ms, as_goose(1080ms));  // considered hung at 350 ms
  EXPECT_EQ(keeper.give_alone(500ms, Tick{}), "");
  EXPECT_EQ(keeper.run(5s), "[750] kill node");
}

TEST(KeeperCore, still_kills_a_hung_goose_after_waking_up_slightly_late) {
  Scene keeper = with_two_other_voters();
  keeper.give(100ms, as_goose(1080ms));
  EXPECT_EQ(keeper.run(349ms), "");
  EXPECT_EQ(keeper.give_alone(399ms, Tick{}), "kill node");
}

// The whole machine is paused, and resumes just after the goose's next Beat was due. The keeper can
// tell this from a hung node only because it woke up late itself.
TEST(KeeperCore, does_not_mistake_a_pause_of_the_whole_machine_for_a_hung_node) {
  for (Duration pause = 10ms; pause < 1s; pause += 10ms) {
    Scene keeper = with_two_other_voters();
    keeper.give(100ms, as_goose(1080ms));
    keeper.give(160ms, as_goose(1080ms));
    const Duration end = 165ms + pause;
    EXPECT_EQ(keeper.give_alone(end, Tick{}), "") << pause / 1ms;
    EXPECT_EQ(keeper.run(end + 60ms), "") << pause / 1ms;  // the next Beat is due by then
  }
}

Beat as_runner(Duration lease_end) {
  return {.promise = promise, .lease_end = at(lease_end), .is_granted_by_goose = true};
}

TEST(KeeperCore, polls_a_runner_rarely_until_it_is_late_and_kills_it_after_half_a_promise) {
  Scene keeper = with_two_other_voters();
  keeper.give(100ms, as_runner(2s));
  EXPECT_EQ(keeper.wake_at(), at(350ms));
  EXPECT_EQ(keeper.run(350ms), "");
  EXPECT_EQ(keeper.wake_at(), at(450ms));
  EXPECT_EQ(keeper.run(5s), "[600] kill node");
}

// In the worst case, the runner's last sign of life is almost due when the keeper goes to sleep.
TEST(KeeperCore, does_not_mistake_a_pause_of_the_whole_machine_for_a_hung_runner) {
  for (Duration pause = 10ms; pause < 1s; pause += 10ms) {
    Scene keeper = with_two_other_voters();
    keeper.give(100ms, as_runner(2s));
    const Duration begin = 99ms + runner_beat_interval(promise);
    EXPECT_EQ(keeper.give_alone(begin, Tick{}), "");
    EXPECT_EQ(keeper.give_alone(begin + pause, Tick{}), "") << pause / 1ms;
    EXPECT_EQ(keeper.run(begin + pause + 60ms), "") << pause / 1ms;
  }
}

// The keeper polls for signs of life, so it can find one that was written just before the pause.
TEST(KeeperCore, does_not_count_a_pause_that_follows_an_unread_sign_of_life) {
  for (Beat beat : {as_goose(5s), as_runner(5s)}) {
    Scene keeper = with_two_other_voters();
    keeper.give(100ms, beat);
    beat.at = at(150ms);
    const Duration end = beat.is_granted_by_goose ? 660ms : 410ms;  // just after the hang timeout
    EXPECT_EQ(keeper.give_alone(end, beat), "");
    EXPECT_EQ(keeper.give_alone(end, Tick{}), "");
    EXPECT_EQ(keeper.run(4s), beat.is_granted_by_goose ? "[1160] kill node" : "[660] kill node");
  }
}

TEST(KeeperCore, applies_a_minimum_hang_timeout_with_a_very_short_promise) {
  Scene keeper = with_two_other_voters();
  keeper.give(100ms, Beat{.promise = 50ms, .lease_end = at(148ms)});
  EXPECT_EQ(keeper.run(5s), "[125] kill node");
}

// A goose is never killed for a save that completes within its lease. If the save takes longer, the
// node is no longer the goose, so there is no need to kill it.
TEST(KeeperCore, does_not_kill_a_node_for_a_save_that_outlasts_the_lease) {
  Scene keeper = with_two_other_voters();
  keeper.give(100ms, as_goose(1000ms));
  keeper.give(110ms, Saving{at(1080ms)});
  EXPECT_EQ(keeper.run(5s), "");
  EXPECT_EQ(keeper.give(5s, Saved{}), "");
  EXPECT_EQ(keeper.run(9s), "[5250] kill node");
}

TEST(KeeperCore, kills_a_node_whose_save_never_completes) {
  Scene keeper;
  keeper.give(100ms, as_goose(1000ms));
  keeper.give(110ms, Saving{at(1080ms)});
  EXPECT_EQ(keeper.run(1min), "[10110] kill node");
}

TEST(KeeperCore, does_not_kill_a_goose_during_a_save_until_its_long_lease_expires) {
  Scene keeper = with_two_other_voters();
  keeper.give(100ms, Beat{.promise = 1min, .lease_end = at(59s)});
  keeper.give(3s, Saving{at(59s)});
  EXPECT_EQ(keeper.run(58s), "");
  EXPECT_EQ(keeper.run(1min), "[59000] kill node");
}

// A candidate that is saving its own vote is not the goose yet.
TEST(KeeperCore, does_not_kill_a_duck_during_a_slow_save) {
  Scene keeper;
  keeper.give(0ms, as_duck());
  keeper.give(1s, Saving{});
  EXPECT_EQ(keeper.run(9s), "");
  EXPECT_EQ(keeper.give(9s, Saved{}), "");
  EXPECT_EQ(keeper.run(18s), "");
}

// The keeper waits for every hold, even one granted in an earlier tenure.
TEST(KeeperCore, delays_the_release_until_all_holds_have_expired) {
  Scene keeper = with_two_other_voters();
  keeper.give(1ms, as_goose(900ms));
  keeper.give(2ms, HoldGranted{at(700ms)});
  keeper.give(3ms, as_duck());
  keeper.give(4ms, as_goose(950ms));
  keeper.give(5ms, HoldGranted{at(200ms)});
  EXPECT_EQ(keeper.give(10ms, NodeEnded{}), "");
  EXPECT_EQ(keeper.run(5s), "[700] release; [1200] end");
}

// The node tells its keeper about a hold before granting it, but the keeper might read that message
// only after it has learned of the node's death.
TEST(KeeperCore, delays_the_release_for_a_hold_reported_after_the_node_has_died) {
  Scene keeper = with_two_other_voters();
  keeper.give(1ms, HoldGranted{at(50ms)});
  EXPECT_EQ(keeper.give(10ms, NodeEnded{}), "");
  EXPECT_EQ(keeper.give(11ms, HoldGranted{at(300ms)}), "");
  EXPECT_EQ(keeper.run(5s), "[300] release; [800] end");
}

TEST(KeeperCore, kills_the_node_immediately_on_a_second_stop_signal) {
  Scene keeper = with_two_other_voters();
  keeper.give(1ms, as_goose(900ms));
  EXPECT_EQ(keeper.give(10ms, ForceStop{}), "kill node");
  EXPECT_EQ(keeper.give(11ms, NodeEnded{}), "release");
}

// Exiting without a Release is always safe, because the promise expires on its own.
TEST(KeeperCore, exits_without_a_release_on_a_second_stop_signal_during_a_hold) {
  Scene keeper = with_two_other_voters();
  keeper.give(1ms, as_goose(900ms));
  keeper.give(2ms, HoldGranted{at(800ms)});
  EXPECT_EQ(keeper.give(10ms, ForceStop{}), "kill node");
  EXPECT_EQ(keeper.give(11ms, NodeEnded{}), "end");
}

TEST(KeeperCore, exits_without_waiting_for_the_node_on_a_third_stop_signal) {
  Scene keeper;
  keeper.give(1ms, as_goose(900ms));
  EXPECT_EQ(keeper.give(10ms, ForceStop{}), "kill node");
  EXPECT_EQ(keeper.give(11ms, ForceStop{}), "end");
}

}  // namespace
}  // namespace duckduckgoose::keeper
