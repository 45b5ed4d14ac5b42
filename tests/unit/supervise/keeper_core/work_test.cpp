#include <gtest/gtest.h>

#include "scene.hpp"

namespace duckduckgoose::keeper {
namespace {

/// A goose whose lease ends at 1,000 ms runs a command with a grace of 250 ms.
Scene working() {
  Scene keeper;
  keeper.give(0ms, Voters{2});
  keeper.give(10ms, as_goose(1000ms));
  keeper.give(20ms, WorkBegan{250ms});
  return keeper;
}

TEST(Work, runs_as_long_as_the_lease_is_renewed) {
  Scene keeper = working();
  for (Duration now = 100ms; now < 3s; now += 200ms) {
    EXPECT_EQ(keeper.give(now, as_goose(now + 950ms)), "");
  }
}

// The command gets its whole grace, and is dead before the lease ends.
TEST(Work, is_dead_before_a_lease_ends_that_is_not_renewed) {
  Scene keeper = working();
  for (Duration now = 200ms; now < 730ms; now += 200ms) keeper.give(now, as_goose(1000ms));
  EXPECT_EQ(keeper.give(729ms, as_goose(1000ms)), "");
  EXPECT_EQ(keeper.run(800ms), "[730] end work");
  keeper.give(900ms, as_goose(1000ms));
  EXPECT_EQ(keeper.run(999ms), "[980] kill work");
}

// The node is not killed, because it only waits for a core. Its command still ends in time.
TEST(Work, is_dead_before_the_lease_ends_of_a_node_that_waits_for_a_core) {
  Scene keeper = working();
  keeper.sees([](Instant) { return ProcessSample{ProcessSample::State::ready, 1h}; });
  EXPECT_EQ(keeper.run(999ms), "[730] end work; [980] kill work");
  EXPECT_EQ(keeper.run(10s), "");
}

// If the keeper and its node are both stopped, the kernel kills the keeper at this time.
TEST(Work, has_to_be_dead_before_the_lease_ends_until_it_was_killed) {
  KeeperCore guard;
  EXPECT_EQ(guard.step(at(10ms), as_goose(1000ms)).dead_by, std::nullopt);
  EXPECT_EQ(guard.step(at(20ms), WorkBegan{250ms}).dead_by, at(995ms));
  EXPECT_EQ(guard.step(at(30ms), as_goose(1020ms)).dead_by, at(1015ms));
  EXPECT_EQ(guard.step(at(40ms), NodeEnded{}).dead_by, std::nullopt);
}

// After SIGTERM the tenure is over, even if the lease is renewed later.
TEST(Work, is_not_saved_by_a_late_renewal) {
  Scene keeper = working();
  for (Duration now = 200ms; now < 740ms; now += 180ms) keeper.give(now, as_goose(1000ms));
  EXPECT_EQ(keeper.give(740ms, as_goose(1700ms)), "[730] end work");
  keeper.give(900ms, as_goose(1850ms));
  EXPECT_EQ(keeper.run(1100ms), "[980] kill work");
}

// The command is killed at once, because the next goose has to wait for that. And if the keeper
// died as well, no process could kill it.
TEST(Work, is_killed_with_the_node) {
  Scene keeper = working();
  EXPECT_EQ(keeper.give(100ms, NodeEnded{}), "end work, kill work");
  EXPECT_EQ(keeper.give(101ms, WorkEnded{}), "over, release");
}

// The voters are not told while a grandchild of the command lives.
TEST(Work, keeps_the_release_back_until_all_of_it_is_dead) {
  Scene keeper = working();
  EXPECT_EQ(keeper.give(100ms, NodeEnded{}), "end work, kill work");
  EXPECT_EQ(keeper.run(10s), "");
}

// A process may sleep uninterruptibly, for example. Then nothing is released, and the keeper does
// not wait for ever.
TEST(Work, that_cannot_be_killed_is_left_and_nothing_is_released) {
  Scene keeper = working();
  keeper.give(100ms, NodeEnded{});
  EXPECT_EQ(keeper.run(1h), "[10100] end");
}

TEST(Work, is_killed_with_a_node_that_hangs) {
  Scene keeper = working();
  EXPECT_EQ(keeper.run(300ms), "[260] kill node, end work, kill work");
}

// A planned stop has a limit of its own, because the lease is renewed meanwhile.
TEST(Work, may_take_its_time_when_the_stop_is_planned) {
  Scene keeper = working();
  EXPECT_EQ(keeper.give(100ms, EndWork{at(2s)}), "end work");
  for (Duration now = 200ms; now < 1900ms; now += 200ms) {
    EXPECT_EQ(keeper.give(now, as_goose(now + 950ms)), "");
  }
  EXPECT_EQ(keeper.run(2s), "[2000] kill work");
}

TEST(Work, of_a_planned_stop_is_dead_before_the_lease_ends_all_the_same) {
  Scene keeper = working();
  keeper.give(100ms, EndWork{at(8s)});
  for (Duration now = 200ms; now < 980ms; now += 200ms) keeper.give(now, as_goose(1000ms));
  EXPECT_EQ(keeper.run(999ms), "[980] kill work");
}

// The goose was deposed. Its last lease still binds the others, so its command may live until that
// ends.
TEST(Work, ends_when_the_node_is_no_goose_any_more) {
  Scene keeper = working();
  EXPECT_EQ(keeper.give(200ms, as_duck()), "end work");
  EXPECT_EQ(keeper.run(5s), "[450] kill work");
}

TEST(Work, has_what_is_left_of_the_lease_when_the_node_is_deposed_late) {
  Scene keeper = working();
  for (Duration now = 200ms; now < 500ms; now += 200ms) keeper.give(now, as_goose(800ms));
  EXPECT_EQ(keeper.give(620ms, as_duck()), "[530] end work");
  EXPECT_EQ(keeper.run(5s), "[780] kill work");
}

TEST(Work, that_ends_by_itself_needs_no_signal) {
  Scene keeper = working();
  EXPECT_EQ(keeper.give(100ms, WorkEnded{}), "over");
  EXPECT_EQ(keeper.give(110ms, NodeEnded{}), "release");
}

// If the keeper was late, it has more patience with its node, but not with the command.
TEST(Work, is_killed_by_a_keeper_that_was_late) {
  Scene keeper = working();
  EXPECT_EQ(keeper.give_alone(990ms, Tick{}), "end work, kill work");
}

TEST(Work, is_killed_at_once_for_an_impatient_operator) {
  Scene keeper = working();
  EXPECT_EQ(keeper.give(100ms, EndNow{}), "kill node, end work, kill work");
}

/// The same goose, with a last hook that may take 2 s.
Scene working_with_last_hook() {
  Scene keeper;
  keeper.give(0ms, Voters{2});
  keeper.give(10ms, as_goose(1000ms));
  keeper.give(20ms, WorkBegan{.grace = 250ms, .last_hook = 2s});
  return keeper;
}

TEST(LastHook, comes_when_the_rest_is_dead_and_before_the_release) {
  Scene keeper = working_with_last_hook();
  EXPECT_EQ(keeper.give(100ms, NodeEnded{}), "end work, kill work");
  EXPECT_EQ(keeper.give(110ms, WorkEnded{}), "last hook");
  EXPECT_EQ(keeper.give(120ms, WorkEnded{}), "over, release");
}

TEST(LastHook, has_half_of_the_grace_left_by_a_command_that_does_not_end) {
  Scene keeper = working_with_last_hook();
  EXPECT_EQ(keeper.give(100ms, as_duck()), "end work");
  EXPECT_EQ(keeper.give(226ms, WorkEnded{}), "[225] kill work; last hook");
  EXPECT_EQ(keeper.give(240ms, WorkEnded{}), "over");
}

// If the last hook fails or has to be killed, there is no Release, and the promise runs out.
TEST(LastHook, that_fails_keeps_the_release_back_for_a_promise) {
  Scene keeper = working_with_last_hook();
  keeper.give(100ms, NodeEnded{});
  keeper.give(110ms, WorkEnded{});
  EXPECT_EQ(keeper.give(120ms, WorkEnded{.ok = false}), "over badly");
  EXPECT_EQ(keeper.run(1200ms), "[1120] release");
}

TEST(LastHook, that_must_be_killed_keeps_the_release_back_for_a_promise) {
  Scene keeper = working_with_last_hook();
  keeper.give(100ms, NodeEnded{});
  EXPECT_EQ(keeper.give(110ms, WorkEnded{}), "last hook");
  EXPECT_EQ(keeper.give(2111ms, WorkEnded{.ok = false}), "[2110] kill work; over badly");
  EXPECT_EQ(keeper.run(3200ms), "[3111] release");
}

// The hook has to take an address from this host, for example, even if the lease is over by then.
TEST(LastHook, goes_on_when_the_lease_is_over) {
  Scene keeper = working_with_last_hook();
  for (Duration now = 200ms; now < 730ms; now += 200ms) keeper.give(now, as_goose(1000ms));
  EXPECT_EQ(keeper.give(800ms, as_goose(1000ms)), "[730] end work");
  EXPECT_EQ(keeper.give(900ms, as_goose(1000ms)), "[855] kill work");
  EXPECT_EQ(keeper.give(905ms, WorkEnded{}), "last hook");
  EXPECT_EQ(keeper.give(1100ms, as_duck()), "");
  EXPECT_EQ(keeper.give(1400ms, WorkEnded{}), "over");
}

// Keeper and node stood still until long after the end of the lease.
TEST(LastHook, comes_also_when_the_lease_is_over_already) {
  Scene keeper = working_with_last_hook();
  EXPECT_EQ(keeper.give_alone(3s, Tick{}), "end work, kill work");
  EXPECT_EQ(keeper.give(3001ms, WorkEnded{}), "last hook");
  EXPECT_EQ(keeper.give(3010ms, WorkEnded{}), "over");
}

// A node runs its last hook when it starts, too, and again if it has failed.
TEST(LastHook, comes_at_once_for_a_duck) {
  Scene keeper;
  keeper.give(0ms, as_duck());
  EXPECT_EQ(keeper.give(10ms, WorkBegan{.grace = 250ms, .last_hook = 2s}), "end work, kill work");
  EXPECT_EQ(keeper.give(10ms, EndWork{at(10ms)}), "");
  EXPECT_EQ(keeper.give(11ms, WorkEnded{}), "last hook");
  EXPECT_EQ(keeper.give(1s, EndWork{at(10ms)}), "") << "said again, it does not cut it short";
  EXPECT_EQ(keeper.give(1500ms, WorkEnded{.ok = false}), "over badly");
  EXPECT_EQ(keeper.give(2s, WorkBegan{.grace = 250ms, .last_hook = 2s}), "end work, kill work");
  EXPECT_EQ(keeper.give(2001ms, WorkEnded{}), "last hook");
  EXPECT_EQ(keeper.give(2002ms, WorkEnded{}), "over");
}

TEST(LastHook, is_not_for_an_impatient_operator) {
  Scene keeper = working_with_last_hook();
  EXPECT_EQ(keeper.give(100ms, EndNow{}), "kill node, end work, kill work");
  keeper.give(101ms, NodeEnded{});
  EXPECT_EQ(keeper.give(110ms, WorkEnded{}), "over badly, end");
}

TEST(LastHook, that_runs_is_killed_for_an_impatient_operator) {
  Scene keeper = working_with_last_hook();
  keeper.give(100ms, NodeEnded{});
  keeper.give(110ms, WorkEnded{});
  EXPECT_EQ(keeper.give(120ms, EndNow{}), "kill work");
  EXPECT_EQ(keeper.give(121ms, WorkEnded{.ok = false}), "over badly, end");
}

TEST(LastHook, of_a_planned_stop_has_half_a_grace_before_the_limit) {
  Scene keeper = working_with_last_hook();
  EXPECT_EQ(keeper.give(100ms, EndWork{at(2s)}), "end work");
  for (Duration now = 200ms; now < 1850ms; now += 50ms) {
    EXPECT_EQ(keeper.give(now, as_goose(now + 950ms)), "");
  }
  EXPECT_EQ(keeper.give(1880ms, as_goose(2830ms)), "[1875] kill work");
  EXPECT_EQ(keeper.give(1890ms, WorkEnded{}), "last hook");
  EXPECT_EQ(keeper.give(1900ms, WorkEnded{}), "over");
}

/// The same goose with a command that goes on after the work (--warm).
Scene working_warm() {
  Scene keeper;
  keeper.give(0ms, Voters{2});
  keeper.give(10ms, as_goose(1000ms));
  keeper.give(20ms, WorkBegan{.grace = 250ms, .last_hook = 2s, .is_warm = true});
  return keeper;
}

TEST(Standby, goes_on_if_the_last_hook_is_in_time) {
  Scene keeper = working_warm();
  EXPECT_EQ(keeper.give(100ms, as_duck()), "end work");
  EXPECT_EQ(keeper.give(101ms, WorkEnded{}), "last hook");
  EXPECT_EQ(keeper.give(200ms, WorkEnded{}), "over");
  EXPECT_EQ(keeper.run(2s), "");
}

// Otherwise the next goose would begin while this command still does the work.
TEST(Standby, is_dead_before_the_lease_ends_if_the_last_hook_is_late) {
  Scene keeper = working_warm();
  for (Duration now = 200ms; now < 730ms; now += 200ms) keeper.give(now, as_goose(1000ms));
  EXPECT_EQ(keeper.give(731ms, WorkEnded{}), "[730] end work; last hook");
  EXPECT_EQ(keeper.give(800ms, as_goose(1000ms)), "");
  EXPECT_EQ(keeper.run(999ms), "[980] kill work, kill standby");
}

TEST(Standby, dies_at_the_limit_of_a_planned_move) {
  Scene keeper = working_warm();
  EXPECT_EQ(keeper.give(100ms, EndWork{at(500ms)}), "end work");
  EXPECT_EQ(keeper.give(101ms, WorkEnded{}), "last hook");
  for (Duration now = 200ms; now < 500ms; now += 100ms) keeper.give(now, as_goose(now + 950ms));
  EXPECT_EQ(keeper.run(510ms), "[500] kill work, kill standby");
}

TEST(Standby, dies_with_its_node_also_during_the_last_hook) {
  Scene keeper = working_warm();
  EXPECT_EQ(keeper.give(100ms, NodeEnded{}), "end work, kill work, kill standby");
  EXPECT_EQ(keeper.give(101ms, WorkEnded{}), "over, release");
  keeper = working_warm();
  keeper.give(100ms, as_duck());
  EXPECT_EQ(keeper.give(101ms, WorkEnded{}), "last hook");
  EXPECT_EQ(keeper.give(110ms, NodeEnded{}), "kill work, kill standby");
  EXPECT_EQ(keeper.give(111ms, WorkEnded{}), "over, release");
}

// It hears that it is a standby when it starts. Nobody else has to wait for that.
TEST(Standby, has_the_whole_time_of_the_hook_without_a_lease) {
  Scene keeper;
  keeper.give(0ms, as_duck());
  keeper.give(10ms, WorkBegan{.grace = 250ms, .last_hook = 2s, .is_warm = true});
  EXPECT_EQ(keeper.give(11ms, WorkEnded{}), "last hook");
  EXPECT_EQ(keeper.give(1900ms, WorkEnded{.ok = false}), "over badly");
}

}  // namespace
}  // namespace duckduckgoose::keeper
