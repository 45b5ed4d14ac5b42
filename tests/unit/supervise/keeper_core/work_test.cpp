#include <gtest/gtest.h>

#include "scene.hpp"

namespace duckduckgoose::keeper {
namespace {

/// Returns the keeper of a goose that is running a command, by default with a grace period of
/// 250 ms. The lease expires at 1,000 ms.
Scene working(const WorkBegan& work = WorkBegan{250ms}) {
  Scene keeper;
  keeper.give(0ms, VoterCount{2});
  keeper.give(10ms, as_goose(1000ms));
  keeper.give(20ms, work);
  return keeper;
}

TEST(Work, runs_as_long_as_the_lease_is_renewed) {
  Scene keeper = working();
  for (Duration now = 100ms; now < 3s; now += 200ms) {
    EXPECT_EQ(keeper.give(now, as_goose(now + 950ms)), "");
  }
}

// The command gets its full grace period and is still dead before the lease expires.
TEST(Work, is_killed_before_an_unrenewed_lease_expires) {
  Scene keeper = working();
  for (Duration now = 200ms; now < 730ms; now += 200ms) keeper.give(now, as_goose(1000ms));
  EXPECT_EQ(keeper.give(729ms, as_goose(1000ms)), "");
  EXPECT_EQ(keeper.run(800ms), "[730] end work");
  keeper.give(900ms, as_goose(1000ms));
  EXPECT_EQ(keeper.run(999ms), "[980] kill work");
}

// The node is not killed, because it is only waiting for a CPU. Its command is still stopped in
// time.
TEST(Work, is_killed_before_the_lease_expires_if_the_node_is_starved_of_cpu) {
  Scene keeper = working();
  keeper.sees([](Instant) { return ProcessSample{ProcessSample::State::ready, 1h}; });
  EXPECT_EQ(keeper.run(999ms), "[730] end work; [980] kill work");
  EXPECT_EQ(keeper.run(10s), "");
}

TEST(Work, has_an_unplanned_kill_only_once_its_lease_has_run_low_or_is_lost) {
  const auto kill_at = [](Duration now, const Event& event) {
    KeeperCore core;
    static_cast<void>(core.step(at(10ms), as_goose(1000ms)));
    static_cast<void>(core.step(at(20ms), WorkBegan{250ms}));
    static_cast<void>(core.step(at(now), event));
    return core.unplanned_kill_at();
  };
  EXPECT_EQ(kill_at(729ms, as_goose(1000ms)), std::nullopt);
  EXPECT_EQ(kill_at(730ms, as_goose(1000ms)), at(980ms));
  EXPECT_EQ(kill_at(100ms, Beat{.promise = promise}), at(350ms));
  EXPECT_EQ(kill_at(100ms, EndWork{.limit = at(300ms)}), std::nullopt);
  EXPECT_EQ(kill_at(730ms, EndWork{.limit = at(8s)}), at(980ms));
  EXPECT_EQ(kill_at(100ms, EndWork{.limit = at(300ms), .is_superseded = true}), at(300ms));
}

// If the keeper and its node are both stalled, the kernel kills the keeper and all its programs at
// Effects::dead_by.
TEST(Work, has_a_kill_deadline_5_ms_before_the_current_lease_expires) {
  KeeperCore guard;
  EXPECT_EQ(guard.step(at(10ms), as_goose(1000ms)).dead_by, std::nullopt);
  EXPECT_EQ(guard.step(at(20ms), WorkBegan{250ms}).dead_by, at(995ms));
  EXPECT_EQ(guard.step(at(30ms), as_goose(1020ms)).dead_by, at(1015ms));
  EXPECT_EQ(guard.step(at(40ms), NodeEnded{}).dead_by, std::nullopt);
}

// After SIGTERM the tenure is over, even if the lease is renewed later.
TEST(Work, is_still_killed_if_the_lease_is_renewed_after_sigterm) {
  Scene keeper = working();
  for (Duration now = 200ms; now < 740ms; now += 180ms) keeper.give(now, as_goose(1000ms));
  EXPECT_EQ(keeper.give(740ms, as_goose(1700ms)), "[730] end work");
  keeper.give(900ms, as_goose(1850ms));
  EXPECT_EQ(keeper.run(1100ms), "[980] kill work");
}

// The command is killed immediately, because the next goose has to wait for it, and because nothing
// would be left to kill it if the keeper died too.
TEST(Work, is_killed_immediately_when_the_node_dies) {
  Scene keeper = working();
  EXPECT_EQ(keeper.give(100ms, NodeEnded{}), "end work, kill work");
  EXPECT_EQ(keeper.give(101ms, WorkEnded{}), "over, release");
}

// The voters are not notified while any descendant of the command is alive.
TEST(Work, delays_the_release_until_all_its_processes_are_dead) {
  Scene keeper = working();
  EXPECT_EQ(keeper.give(100ms, NodeEnded{}), "end work, kill work");
  EXPECT_EQ(keeper.run(10s), "");
}

// A process can survive SIGKILL, for example in uninterruptible sleep. The keeper must not send a
// Release in that case, but must not wait indefinitely either.
TEST(Work, is_abandoned_without_a_release_if_it_cannot_be_killed) {
  Scene keeper = working();
  keeper.give(100ms, NodeEnded{});
  EXPECT_EQ(keeper.run(1h), "[10100] end");
}

TEST(Work, is_killed_together_with_a_hung_node) {
  Scene keeper = working();
  EXPECT_EQ(keeper.run(300ms), "[260] kill node, end work, kill work");
}

// A planned stop has its own time limit, because the lease is still being renewed.
TEST(Work, gets_the_full_time_limit_of_a_planned_stop) {
  Scene keeper = working();
  EXPECT_EQ(keeper.give(100ms, EndWork{at(2s)}), "end work");
  for (Duration now = 200ms; now < 1900ms; now += 200ms) {
    EXPECT_EQ(keeper.give(now, as_goose(now + 950ms)), "");
  }
  EXPECT_EQ(keeper.run(2s), "[2000] kill work");
}

TEST(Work, is_killed_before_the_lease_expires_even_during_a_planned_stop) {
  Scene keeper = working();
  keeper.give(100ms, EndWork{at(8s)});
  for (Duration now = 200ms; now < 980ms; now += 200ms) keeper.give(now, as_goose(1000ms));
  EXPECT_EQ(keeper.run(999ms), "[980] kill work");
}

// The goose was deposed. The voters still honour its last lease, so the command can use its grace
// period until that lease expires.
TEST(Work, is_stopped_when_the_node_becomes_a_duck) {
  Scene keeper = working();
  EXPECT_EQ(keeper.give(200ms, as_duck()), "end work");
  EXPECT_EQ(keeper.run(5s), "[450] kill work");
}

TEST(Work, is_killed_before_the_lease_expires_if_the_goose_is_deposed_after_sigterm) {
  Scene keeper = working();
  for (Duration now = 200ms; now < 500ms; now += 200ms) keeper.give(now, as_goose(800ms));
  EXPECT_EQ(keeper.give(620ms, as_duck()), "[530] end work");
  EXPECT_EQ(keeper.run(5s), "[780] kill work");
}

TEST(Work, is_not_signalled_if_it_exits_on_its_own) {
  Scene keeper = working();
  EXPECT_EQ(keeper.give(100ms, WorkEnded{}), "over");
  EXPECT_EQ(keeper.give(110ms, NodeEnded{}), "release");
}

// A keeper that wakes up late extends the node's hang timeout, but not the command's deadline.
TEST(Work, is_killed_immediately_by_a_keeper_that_wakes_up_late) {
  Scene keeper = working();
  EXPECT_EQ(keeper.give_alone(990ms, Tick{}), "end work, kill work");
}

TEST(Work, is_killed_immediately_on_a_second_stop_signal) {
  Scene keeper = working();
  EXPECT_EQ(keeper.give(100ms, ForceStop{}), "kill node, end work, kill work");
}

/// Like working(), but with a last hook (--on-duck) that has a timeout of 2 s.
Scene working_with_last_hook() { return working(WorkBegan{.grace = 250ms, .hook_timeout = 2s}); }

TEST(LastHook, runs_after_the_other_programs_are_dead_and_before_the_release) {
  Scene keeper = working_with_last_hook();
  EXPECT_EQ(keeper.give(100ms, NodeEnded{}), "end work, kill work");
  EXPECT_EQ(keeper.give(110ms, WorkEnded{}), "last hook");
  EXPECT_EQ(keeper.give(120ms, WorkEnded{}), "over, release");
}

TEST(LastHook, gets_half_of_the_grace_period_if_the_command_ignores_sigterm) {
  Scene keeper = working_with_last_hook();
  EXPECT_EQ(keeper.give(100ms, as_duck()), "end work");
  EXPECT_EQ(keeper.give(226ms, WorkEnded{}), "[225] kill work; last hook");
  EXPECT_EQ(keeper.give(240ms, WorkEnded{}), "over");
}

// If the last hook fails or has to be killed, the Release is withheld until the promise has
// expired.
TEST(LastHook, delays_the_release_by_one_promise_if_it_fails) {
  Scene keeper = working_with_last_hook();
  keeper.give(100ms, NodeEnded{});
  keeper.give(110ms, WorkEnded{});
  EXPECT_EQ(keeper.give(120ms, WorkEnded{.ok = false}), "over badly");
  EXPECT_EQ(keeper.run(1200ms), "[1120] release");
}

TEST(LastHook, delays_the_release_by_one_promise_if_it_times_out) {
  Scene keeper = working_with_last_hook();
  keeper.give(100ms, NodeEnded{});
  EXPECT_EQ(keeper.give(110ms, WorkEnded{}), "last hook");
  EXPECT_EQ(keeper.give(2111ms, WorkEnded{.ok = false}), "[2110] kill work; over badly");
  EXPECT_EQ(keeper.run(3200ms), "[3111] release");
}

// The hook might have cleanup to do even after the lease has expired, such as removing an address
// from this host.
TEST(LastHook, keeps_running_after_the_lease_expires) {
  Scene keeper = working_with_last_hook();
  for (Duration now = 200ms; now < 730ms; now += 200ms) keeper.give(now, as_goose(1000ms));
  EXPECT_EQ(keeper.give(800ms, as_goose(1000ms)), "[730] end work");
  EXPECT_EQ(keeper.give(900ms, as_goose(1000ms)), "[855] kill work");
  EXPECT_EQ(keeper.give(905ms, WorkEnded{}), "last hook");
  EXPECT_EQ(keeper.give(1100ms, as_duck()), "");
  EXPECT_EQ(keeper.give(1400ms, WorkEnded{}), "over");
}

// The keeper and the node were stalled until long after the lease expired.
TEST(LastHook, starts_even_if_the_lease_has_already_expired) {
  Scene keeper = working_with_last_hook();
  EXPECT_EQ(keeper.give_alone(3s, Tick{}), "end work, kill work");
  EXPECT_EQ(keeper.give(3001ms, WorkEnded{}), "last hook");
  EXPECT_EQ(keeper.give(3010ms, WorkEnded{}), "over");
}

// A node also runs its last hook at startup, and runs it again after a failure.
TEST(LastHook, starts_immediately_on_a_duck) {
  Scene keeper;
  keeper.give(0ms, as_duck());
  EXPECT_EQ(keeper.give(10ms, WorkBegan{.grace = 250ms, .hook_timeout = 2s}),
            "end work, kill work");
  EXPECT_EQ(keeper.give(10ms, EndWork{at(10ms)}), "");
  EXPECT_EQ(keeper.give(11ms, WorkEnded{}), "last hook");
  EXPECT_EQ(keeper.give(1s, EndWork{at(10ms)}), "")
      << "expected a repeated EndWork not to interrupt the last hook";
  EXPECT_EQ(keeper.give(1500ms, WorkEnded{.ok = false}), "over badly");
  EXPECT_EQ(keeper.give(2s, WorkBegan{.grace = 250ms, .hook_timeout = 2s}), "end work, kill work");
  EXPECT_EQ(keeper.give(2001ms, WorkEnded{}), "last hook");
  EXPECT_EQ(keeper.give(2002ms, WorkEnded{}), "over");
}

TEST(LastHook, is_skipped_after_a_second_stop_signal) {
  Scene keeper = working_with_last_hook();
  EXPECT_EQ(keeper.give(100ms, ForceStop{}), "kill node, end work, kill work");
  keeper.give(101ms, NodeEnded{});
  EXPECT_EQ(keeper.give(110ms, WorkEnded{}), "over badly, end");
}

TEST(LastHook, is_killed_on_a_second_stop_signal) {
  Scene keeper = working_with_last_hook();
  keeper.give(100ms, NodeEnded{});
  keeper.give(110ms, WorkEnded{});
  EXPECT_EQ(keeper.give(120ms, ForceStop{}), "kill work");
  EXPECT_EQ(keeper.give(121ms, WorkEnded{.ok = false}), "over badly, end");
}

TEST(LastHook, has_half_a_grace_period_reserved_at_the_end_of_a_planned_stop) {
  Scene keeper = working_with_last_hook();
  EXPECT_EQ(keeper.give(100ms, EndWork{at(2s)}), "end work");
  for (Duration now = 200ms; now < 1850ms; now += 50ms) {
    EXPECT_EQ(keeper.give(now, as_goose(now + 950ms)), "");
  }
  EXPECT_EQ(keeper.give(1880ms, as_goose(2830ms)), "[1875] kill work");
  EXPECT_EQ(keeper.give(1890ms, WorkEnded{}), "last hook");
  EXPECT_EQ(keeper.give(1900ms, WorkEnded{}), "over");
}

/// Like working_with_last_hook(), but the command keeps running without a lease (--warm).
Scene working_warm() {
  return working(WorkBegan{.grace = 250ms, .hook_timeout = 2s, .is_warm = true});
}

TEST(Standby, keeps_running_if_the_last_hook_succeeds_in_time) {
  Scene keeper = working_warm();
  EXPECT_EQ(keeper.give(100ms, as_duck()), "end work");
  EXPECT_EQ(keeper.give(101ms, WorkEnded{}), "last hook");
  EXPECT_EQ(keeper.give(200ms, WorkEnded{}), "over");
  EXPECT_EQ(keeper.run(2s), "");
}

// If the warm command were not killed, it would still be active when the next goose starts.
TEST(Standby, is_killed_before_the_lease_expires_if_the_last_hook_is_too_slow) {
  Scene keeper = working_warm();
  for (Duration now = 200ms; now < 730ms; now += 200ms) keeper.give(now, as_goose(1000ms));
  EXPECT_EQ(keeper.give(731ms, WorkEnded{}), "[730] end work; last hook");
  EXPECT_EQ(keeper.give(800ms, as_goose(1000ms)), "");
  EXPECT_EQ(keeper.run(999ms), "[980] kill work, kill standby");
}

TEST(Standby, is_killed_at_the_time_limit_of_a_planned_handover) {
  Scene keeper = working_warm();
  EXPECT_EQ(keeper.give(100ms, EndWork{at(500ms)}), "end work");
  EXPECT_EQ(keeper.give(101ms, WorkEnded{}), "last hook");
  for (Duration now = 200ms; now < 500ms; now += 100ms) keeper.give(now, as_goose(now + 950ms));
  EXPECT_EQ(keeper.run(510ms), "[500] kill work, kill standby");
}

TEST(Standby, is_killed_when_its_node_dies_even_during_the_last_hook) {
  Scene keeper = working_warm();
  EXPECT_EQ(keeper.give(100ms, NodeEnded{}), "end work, kill work, kill standby");
  EXPECT_EQ(keeper.give(101ms, WorkEnded{}), "over, release");
  keeper = working_warm();
  keeper.give(100ms, as_duck());
  EXPECT_EQ(keeper.give(101ms, WorkEnded{}), "last hook");
  EXPECT_EQ(keeper.give(110ms, NodeEnded{}), "kill work, kill standby");
  EXPECT_EQ(keeper.give(111ms, WorkEnded{}), "over, release");
}

// Only a warm command's hook is bound by the lease. Any other hook gets its full timeout.
TEST(Standby, last_hook_is_cut_short_if_another_machine_has_taken_over) {
  const auto is_cut_short = [](bool is_warm, bool is_superseded) {
    KeeperCore core;
    const WorkBegan began{.grace = 250ms, .hook_timeout = 2s, .is_warm = is_warm};
    static_cast<void>(core.step(at(10ms), as_goose(1000ms)));
    static_cast<void>(core.step(at(20ms), began));
    static_cast<void>(core.step(at(100ms), EndWork{at(300ms), is_superseded}));
    static_cast<void>(core.step(at(101ms), WorkEnded{}));
    return core.is_hook_cut_short();
  };
  EXPECT_TRUE(is_cut_short(true, true));
  EXPECT_FALSE(is_cut_short(true, false)) << "a planned handover";
  EXPECT_FALSE(is_cut_short(false, true)) << "a command that is not warm";
}

// At startup, the on-duck hook tells the command that it is a standby. No other machine is waiting
// for the hook to finish.
TEST(Standby, last_hook_gets_its_full_timeout_if_there_is_no_lease) {
  Scene keeper;
  keeper.give(0ms, as_duck());
  keeper.give(10ms, WorkBegan{.grace = 250ms, .hook_timeout = 2s, .is_warm = true});
  EXPECT_EQ(keeper.give(11ms, WorkEnded{}), "last hook");
  EXPECT_EQ(keeper.give(1900ms, WorkEnded{.ok = false}), "over badly");
}

}  // namespace
}  // namespace duckduckgoose::keeper
