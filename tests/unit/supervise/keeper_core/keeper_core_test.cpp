#include <gtest/gtest.h>

#include "scene.hpp"

namespace duckduckgoose::keeper {
namespace {

// The times that docs/safety.md names.
TEST(KeeperCore, has_the_times_that_are_documented) {
  EXPECT_EQ(leader_hang_timeout(1s), 250ms);
  EXPECT_EQ(leader_hang_timeout(50ms), 25ms);
  EXPECT_EQ(grace_default(1s), 250ms);
  EXPECT_EQ(grace_max(1s), 500ms);
  EXPECT_EQ(release_timeout(1s), 500ms);
  EXPECT_EQ(release_timeout(promise_min), 50ms);
}

// Only the proof that a node is dead ends the promises to it early.
TEST(KeeperCore, releases_when_the_node_is_dead) {
  Scene keeper;
  EXPECT_EQ(keeper.give(0ms, Voters{2}), "");
  EXPECT_EQ(keeper.give(10ms, as_goose(900ms)), "");
  EXPECT_EQ(keeper.give(50ms, NodeEnded{}), "release");
}

TEST(KeeperCore, ends_when_one_voter_has_answered_and_no_other_will) {
  Scene keeper;
  keeper.give(0ms, Voters{2});
  keeper.give(1ms, NodeEnded{});
  EXPECT_EQ(keeper.give(2ms, VoterAcked{}), "");
  EXPECT_EQ(keeper.give(2ms, VoterSettled{}), "");
  EXPECT_EQ(keeper.give(3ms, VoterSettled{}), "end");
}

TEST(KeeperCore, does_not_wait_long_for_voters_that_cannot_be_reached) {
  Scene keeper;
  keeper.give(0ms, Voters{2});
  keeper.give(1ms, NodeEnded{});
  keeper.give(2ms, VoterSettled{});
  keeper.give(2ms, VoterSettled{});
  EXPECT_EQ(keeper.run(1s), "[501] end");
}

TEST(KeeperCore, ends_at_once_if_no_other_node_votes) {
  Scene keeper;
  keeper.give(0ms, as_goose(900ms));
  EXPECT_EQ(keeper.give(1ms, NodeEnded{}), "end");
}

TEST(KeeperCore, does_not_report_the_death_of_a_node_that_has_released_its_lease) {
  Scene keeper;
  keeper.give(0ms, Voters{2});
  keeper.give(1ms, CleanExit{});
  EXPECT_EQ(keeper.give(2ms, NodeEnded{}), "end");
}

// A node that has said nothing yet may be loading its record, or waiting for a name server.
TEST(KeeperCore, lets_a_node_start_for_as_long_as_it_takes) {
  Scene keeper;
  EXPECT_EQ(keeper.give(0ms, Voters{2}), "");
  EXPECT_FALSE(keeper.wake_at());
}

/// The orders of the keeper if it sees this state of its node at each wake-up from 100 ms on. The
/// node was last heard at 100 ms, and has had a core for `share` percent of the time since then.
std::string watched(ProcessSample::State state, int share, Duration end) {
  Scene keeper;
  keeper.give(0ms, Voters{2});
  keeper.give(100ms, as_goose(1080ms));
  keeper.sees([state, share](Instant now) {
    return ProcessSample{state, 1h + (now - at(100ms)) * share / 100};
  });
  keeper.give(100ms, Tick{});
  return keeper.run(end);
}

TEST(KeeperCore, kills_a_stopped_or_sleeping_goose_within_a_quarter_of_the_promise) {
  EXPECT_EQ(watched(ProcessSample::State::stopped, 0, 5s), "[350] kill node");
  EXPECT_EQ(watched(ProcessSample::State::asleep, 0, 5s), "[350] kill node");
}

TEST(KeeperCore, kills_an_endless_loop_also_when_others_want_its_core) {
  EXPECT_EQ(watched(ProcessSample::State::ready, 100, 5s), "[350] kill node");
  EXPECT_EQ(watched(ProcessSample::State::ready, 20, 5s), "[350] kill node");
  EXPECT_EQ(watched(ProcessSample::State::ready, 5, 5s), "[725] kill node");
}

TEST(KeeperCore, leaves_a_goose_alone_that_waits_for_a_core_or_for_a_disk) {
  EXPECT_EQ(watched(ProcessSample::State::ready, 0, 50s), "");
  EXPECT_EQ(watched(ProcessSample::State::ready, 0, 2min), "[60100] kill node")
      << "every wait has a limit";
  EXPECT_EQ(watched(ProcessSample::State::blocked, 0, 50s), "");
}

TEST(KeeperCore, counts_no_time_before_the_last_message) {
  Scene keeper;
  keeper.sees([](Instant) { return ProcessSample{ProcessSample::State::ready, 5h}; });
  keeper.give(0ms, Voters{2});
  keeper.give(0ms, as_goose(1000ms));
  keeper.give(0ms, Tick{});
  keeper.sees(
      [](Instant) { return ProcessSample{ProcessSample::State::ready, 6h}; });  // a long time ago
  keeper.give(100ms, as_goose(1080ms));
  keeper.give(100ms, Tick{});
  EXPECT_EQ(keeper.run(10s), "");
}

TEST(KeeperCore, is_patient_with_a_goose_that_nobody_could_follow) {
  Scene keeper;
  keeper.give(10ms, as_goose(1000ms));
  EXPECT_EQ(keeper.run(20s), "[10010] kill node");
}

TEST(KeeperCore, kills_a_goose_that_hangs) {
  Scene keeper;
  keeper.give(0ms, Voters{2});
  keeper.give(100ms, as_goose(1080ms));
  EXPECT_EQ(keeper.run(349ms), "");
  EXPECT_EQ(keeper.run(5s), "[350] kill node");
  EXPECT_EQ(keeper.give(5s, NodeEnded{}), "release");
}

// If SIGKILL does not end the node, there is no proof of its death, and the promise has to run out.
TEST(KeeperCore, releases_nothing_before_the_node_is_dead) {
  Scene keeper;
  keeper.give(0ms, Voters{2});
  keeper.give(100ms, as_goose(1080ms));
  EXPECT_EQ(keeper.run(1h), "[350] kill node");
}

TEST(KeeperCore, has_more_patience_with_a_duck) {
  Scene keeper;
  keeper.give(0ms, as_duck());
  EXPECT_EQ(keeper.run(1min), "[10000] kill node");
}

TEST(KeeperCore, leaves_a_node_alone_that_goes_on_speaking) {
  Scene keeper;
  for (Duration now = 0ms; now < 2s; now += 200ms) {
    EXPECT_EQ(keeper.give(now, as_goose(now + 900ms)), "");
  }
}

// A keeper that was late itself cannot know whether its node was silent.
TEST(KeeperCore, kills_nobody_when_it_was_late_itself) {
  Scene keeper;
  keeper.give(0ms, Voters{2});
  keeper.give(100ms, as_goose(1080ms));  // silent from 350 ms on
  EXPECT_EQ(keeper.give_alone(500ms, Tick{}), "");
  EXPECT_EQ(keeper.run(5s), "[750] kill node");
}

TEST(KeeperCore, that_wakes_a_little_late_still_counts_the_silence) {
  Scene keeper;
  keeper.give(0ms, Voters{2});
  keeper.give(100ms, as_goose(1080ms));
  EXPECT_EQ(keeper.run(349ms), "");
  EXPECT_EQ(keeper.give_alone(399ms, Tick{}), "kill node");
}

// The whole machine stands still, and goes on just after the goose should have spoken. Only its own
// lateness tells the keeper that the node does not hang.
TEST(KeeperCore, kills_nobody_after_a_pause_of_any_length) {
  for (Duration pause = 10ms; pause < 1s; pause += 10ms) {
    Scene keeper;
    keeper.give(0ms, Voters{2});
    keeper.give(100ms, as_goose(1080ms));
    keeper.give(160ms, as_goose(1080ms));
    const Duration end = 165ms + pause;
    EXPECT_EQ(keeper.give_alone(end, Tick{}), "") << pause / 1ms;
    EXPECT_EQ(keeper.run(end + 60ms), "") << pause / 1ms;  // by then its next beat is due
  }
}

TEST(KeeperCore, gives_a_goose_some_time_however_short_the_promise) {
  Scene keeper;
  keeper.give(0ms, Voters{2});
  keeper.give(100ms, Beat{.promise = 50ms, .lease_end = at(148ms)});
  EXPECT_EQ(keeper.run(5s), "[125] kill node");
}

// A goose is never killed because of a save that ends before the lease does. If the save takes
// longer, the node is no goose any more, and may live.
TEST(KeeperCore, waits_for_a_save_however_long_the_lease_lasts) {
  Scene keeper;
  keeper.give(0ms, Voters{2});
  keeper.give(100ms, as_goose(1000ms));
  keeper.give(110ms, Saving{at(1080ms)});
  EXPECT_EQ(keeper.run(5s), "");
  EXPECT_EQ(keeper.give(5s, Saved{}), "");
  EXPECT_EQ(keeper.run(9s), "[5250] kill node");
}

TEST(KeeperCore, does_not_wait_for_a_save_for_ever) {
  Scene keeper;
  keeper.give(100ms, as_goose(1000ms));
  keeper.give(110ms, Saving{at(1080ms)});
  EXPECT_EQ(keeper.run(1min), "[10110] kill node");
}

TEST(KeeperCore, waits_for_a_save_until_a_long_lease_ends) {
  Scene keeper;
  keeper.give(0ms, Voters{2});
  keeper.give(100ms, Beat{.promise = 1min, .lease_end = at(59s)});
  keeper.give(3s, Saving{at(59s)});
  EXPECT_EQ(keeper.run(58s), "");
  EXPECT_EQ(keeper.run(1min), "[59000] kill node");
}

// A candidate that saves its own vote is no goose yet.
TEST(KeeperCore, waits_for_the_save_of_a_duck) {
  Scene keeper;
  keeper.give(0ms, as_duck());
  keeper.give(1s, Saving{});
  EXPECT_EQ(keeper.run(9s), "");
  EXPECT_EQ(keeper.give(9s, Saved{}), "");
  EXPECT_EQ(keeper.run(18s), "");
}

// The keeper waits for the end of each hold, in whatever tenure it was given.
TEST(KeeperCore, waits_for_the_end_of_a_hold) {
  Scene keeper;
  keeper.give(0ms, Voters{2});
  keeper.give(1ms, as_goose(900ms));
  keeper.give(2ms, Held{at(700ms)});
  keeper.give(3ms, as_duck());
  keeper.give(4ms, as_goose(950ms));
  keeper.give(5ms, Held{at(200ms)});
  EXPECT_EQ(keeper.give(10ms, NodeEnded{}), "");
  EXPECT_EQ(keeper.run(5s), "[700] release; [1200] end");
}

// The node tells its keeper of a hold before it answers. But the keeper may read that only after it
// has learnt of the node's death.
TEST(KeeperCore, waits_for_a_hold_that_it_reads_late) {
  Scene keeper;
  keeper.give(0ms, Voters{2});
  keeper.give(1ms, Held{at(50ms)});
  EXPECT_EQ(keeper.give(10ms, NodeEnded{}), "");
  EXPECT_EQ(keeper.give(11ms, Held{at(300ms)}), "");
  EXPECT_EQ(keeper.run(5s), "[300] release; [800] end");
}

TEST(KeeperCore, kills_at_once_for_an_impatient_operator) {
  Scene keeper;
  keeper.give(0ms, Voters{2});
  keeper.give(1ms, as_goose(900ms));
  EXPECT_EQ(keeper.give(10ms, EndNow{}), "kill node");
  EXPECT_EQ(keeper.give(11ms, NodeEnded{}), "release");
}

// To end without a Release is always safe, because the promise runs out.
TEST(KeeperCore, waits_for_no_hold_with_an_impatient_operator) {
  Scene keeper;
  keeper.give(0ms, Voters{2});
  keeper.give(1ms, as_goose(900ms));
  keeper.give(2ms, Held{at(800ms)});
  EXPECT_EQ(keeper.give(10ms, EndNow{}), "kill node");
  EXPECT_EQ(keeper.give(11ms, NodeEnded{}), "end");
}

TEST(KeeperCore, waits_for_nothing_with_a_very_impatient_operator) {
  Scene keeper;
  keeper.give(1ms, as_goose(900ms));
  EXPECT_EQ(keeper.give(10ms, EndNow{}), "kill node");
  EXPECT_EQ(keeper.give(11ms, EndNow{}), "end");
}

}  // namespace
}  // namespace duckduckgoose::keeper
