#include "supervise/supervisor/supervisor.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "fake/world.hpp"

/// Tests the effects of a Supervisor without starting any process. `duckduckgoose-sim search` tests
/// it together with the keeper, and tests/unit/node/work_test.cpp tests it in a whole cluster.
namespace duckduckgoose::supervise {
namespace {

using namespace std::chrono_literals;
using keeper::ProgramExited;
using keeper::ProgramKind;
using ::testing::ElementsAre;

class Supervised : public ::testing::Test {
 protected:
  static WorkloadSettings workload() {
    return {.programs = {.command = {"command"},
                         .on_goose = "on-goose",
                         .on_duck = "on-duck",
                         .health_check = "check",
                         .containment = *os::Containment::choose(os::ContainLevel::sweep, "")}};
  }
  explicit Supervised(std::optional<Duration> warm = {}) {
    settings.programs.warm_stop_timeout = warm;
    supervisor = Supervisor{&settings, {}};
  }

  /// Delivers `event`, then grants each resulting request until none is left. Returns the effects
  /// of the last step.
  Effects step(const Supervisor::Event& event) {
    Effects effects = supervisor.step(in, event);
    if (!effects.request) return effects;
    if (effects.request > Request::begin) started.push_back(*effects.request);
    return step(Supervisor::Response{*effects.request, true});
  }
  /// Runs the on-duck hook successfully, as happens after every start.
  void clean_up() {
    step(Supervisor::Started{});
    step(Timer::last_hook);
    step(keeper::LastHookBegan{});
    step(ProgramExited{.kind = ProgramKind::on_duck});
    step(keeper::WorkEnded{});
    ASSERT_TRUE(supervisor.is_clean());
    started.clear();
  }
  void get_lease() {
    clean_up();
    in.lease = LeaseSource::WorkLease{.until = in.now + 1s};
    step(Supervisor::LeaseChanged{});
  }
  [[nodiscard]] Service::State state() const { return supervisor.service().state(); }

  fake::World world{1};
  WorkloadSettings settings = workload();
  Supervisor supervisor{nullptr, {}};
  Inputs in{.now = Instant{1h}, .promise = 1s, .keeper_responds = true};
  std::vector<Request> started;
};

TEST_F(Supervised, service_state_tracks_startup_command_restart_and_shutdown) {
  get_lease();
  EXPECT_EQ(state(), Service::State::inactive)
      << "expected the start to be deferred until the lease source has finished its own step";
  step(Timer::start);
  EXPECT_EQ(state(), Service::State::start_hook);
  step(ProgramExited{.kind = ProgramKind::on_goose});
  EXPECT_EQ(state(), Service::State::running);
  EXPECT_THAT(started,
              ElementsAre(Request::start_hook, Request::start_command, Request::start_check));
  step(ProgramExited{.kind = ProgramKind::command, .exit_code = 1});
  EXPECT_EQ(state(), Service::State::start_command);
  step(Timer::start);
  step(keeper::WorkStopping{});
  EXPECT_EQ(state(), Service::State::stopping);
  step(ProgramExited{.kind = ProgramKind::command});
  EXPECT_EQ(state(), Service::State::inactive);
}

TEST_F(Supervised, on_duck_hook_can_outlive_the_lease) {
  get_lease();
  step(Timer::start);
  step(keeper::WorkStopping{});
  EXPECT_EQ(step(keeper::LastHookBegan{}).arm_watchdog, Instant::max());
}

TEST_F(Supervised, on_duck_hook_is_retried_silently_if_the_watchdog_kills_it_at_launch) {
  get_lease();
  step(Timer::start);
  step(keeper::WorkStopping{});
  // The watchdog fires just after the supervisor has read its inputs. If the supervisor disarmed
  // the watchdog now, it would never learn that the watchdog had fired.
  in.watchdog_has_killed = !step(keeper::LastHookBegan{}).disarm_watchdog;
  step(ProgramExited{.kind = ProgramKind::on_duck, .exit_code = 137});
  const Effects effects = supervisor.step(in, keeper::WorkEnded{false});
  EXPECT_THAT(effects.log, ::testing::IsEmpty());
  EXPECT_EQ(effects.request, Request::prepare_hook)
      << "expected the on-duck hook to be retried while the lease is still held";
}

TEST_F(Supervised, crash_looping_command_is_shown_as_failing_until_it_is_stable) {
  using enum names::ServiceState;
  const auto shown = [this] { return supervisor.condition(in.now).state; };
  get_lease();
  in.lease->until += 1h;
  step(Timer::start);
  step(ProgramExited{.kind = ProgramKind::on_goose});
  EXPECT_EQ(shown(), starting);
  for (const auto after_restart : {running, failing, failing}) {
    const Effects effects = step(ProgramExited{.kind = ProgramKind::command, .exit_code = 1});
    EXPECT_EQ(shown(), failing);
    if (effects.offer) step(Supervisor::OfferAnswered{.cause = *effects.offer});
    step(Timer::start);
    step(ProgramExited{.kind = ProgramKind::health});
    EXPECT_EQ(shown(), after_restart);
  }
  EXPECT_FALSE(supervisor.is_healthy(in.now));
  in.now += RestartPolicy::stable_uptime;
  step(Supervisor::LeaseChanged{});
  EXPECT_EQ(shown(), running);
  EXPECT_TRUE(supervisor.is_healthy(in.now));
}

TEST_F(Supervised, unit_that_keeps_exiting_immediately_is_offered_to_other_machines) {
  settings.unit = "web.service";
  get_lease();
  in.lease->until += 1h;
  step(Timer::start);
  step(ProgramExited{.kind = ProgramKind::on_goose});
  const auto succeeds_after = [this](Duration uptime) {
    in.now += uptime;
    const Effects effects = step(ProgramExited{.kind = ProgramKind::command});
    step(Timer::start);
    return effects.offer;
  };
  for (int run = 0; run < RestartPolicy::failures_max; ++run) EXPECT_FALSE(succeeds_after(2s));
  for (int run = 1; run < RestartPolicy::failures_max; ++run) EXPECT_FALSE(succeeds_after(10ms));
  EXPECT_EQ(succeeds_after(10ms), GiveUpCause::crash_loop);
}

/// A command that exits repeatedly. No other machine takes over unless a test says so.
class LateCrash : public Supervised {
 protected:
  LateCrash() {
    settings.programs.on_goose.clear();
    settings.programs.health_check.clear();
    supervisor = Supervisor{&settings, {}};
    get_lease();
    in.lease->until += 24h;
    step(Timer::start);
  }
  /// Ends the current run. Returns true if that makes the supervisor offer the work.
  bool exits_after(Duration uptime, int exit_code = 1) {
    in.now += uptime;
    const Effects effects =
        step(ProgramExited{.kind = ProgramKind::command, .exit_code = exit_code});
    offer = effects.offer;
    takers = effects.takers;
    return offer.has_value();
  }
  /// Lets the command crash after each of these times. Returns an `o` for each crash that led to an
  /// offer, a `u` if that was only for unfailed machines, and a dot for every other one.
  std::string offers_after(const std::vector<Duration>& uptimes) {
    std::string offers;
    for (const Duration uptime : uptimes) {
      offers += !exits_after(uptime) ? '.' : takers == LeaseSource::Takers::any ? 'o' : 'u';
      if (offer) step(Supervisor::OfferAnswered{.cause = *offer});
      step(Timer::start);
    }
    return offers;
  }
  void begin_new_turn() {
    step(keeper::WorkStopping{});
    step(keeper::WorkEnded{});
    EXPECT_TRUE(supervisor.is_healthy(in.now));
    step(Supervisor::LeaseChanged{});
    step(Timer::start);
    ASSERT_EQ(state(), Service::State::running);
  }

  std::optional<GiveUpCause> offer;
  LeaseSource::Takers takers{};
};

TEST_F(LateCrash, offers_the_work_at_every_third_crash) {
  EXPECT_EQ(offers_after({10s, 119s, 60s, 10s, 10s, 10s, 10s}), "..o..o.");
}

TEST_F(LateCrash, count_is_not_affected_by_early_crashes) {
  EXPECT_EQ(offers_after({4s, 4s, 12s, 4s, 9s, 12s, 4s, 4s, 12s}), "........o");
}

TEST_F(LateCrash, count_is_reset_by_a_run_of_2_min) {
  EXPECT_EQ(offers_after({12s, 12s, 12s, 12s, 12s, 2min, 12s, 12s, 12s}), "..o.....o");
}

TEST_F(LateCrash, count_is_reset_by_exit_code_0) {
  offers_after({12s, 12s});
  EXPECT_FALSE(exits_after(12s, 0));
  step(Timer::start);
  EXPECT_TRUE(supervisor.is_healthy(in.now));
  EXPECT_EQ(offers_after({12s, 12s, 12s}), "..o");
}

TEST_F(LateCrash, count_is_not_affected_by_sigterm) {
  offers_after({12s, 12s});
  for (int i = 0; i < 3; ++i) {
    EXPECT_FALSE(exits_after(30s, 143));
    step(Timer::start);
  }
  EXPECT_TRUE(supervisor.service().last_crash_text().ends_with(" after 12 s"));
  EXPECT_EQ(offers_after({12s}), "o");
}

TEST_F(LateCrash, count_is_reset_by_a_run_of_2_min_that_sigterm_ends) {
  offers_after({12s, 12s});
  EXPECT_FALSE(exits_after(2min, 143));
  step(Timer::start);
  EXPECT_EQ(offers_after({12s, 12s, 12s}), "..o");
}

TEST_F(LateCrash, count_is_reset_by_a_new_turn) {
  offers_after({12s, 12s});
  begin_new_turn();
  EXPECT_EQ(offers_after({12s, 12s, 12s}), "..o");
}

TEST_F(LateCrash, is_still_reported_while_a_restart_is_pending_2_min_after_the_last_start) {
  offers_after({12s});
  exits_after(119s);
  EXPECT_FALSE(supervisor.is_healthy(in.now + 2s));
}

TEST_F(LateCrash, refused_offer_changes_neither_the_state_nor_the_backoff) {
  offers_after({12s, 12s});
  ASSERT_TRUE(exits_after(12s));
  const Effects effects = step(Supervisor::OfferAnswered{.cause = *offer});
  EXPECT_EQ(effects.wake_at.at(std::size_t(Timer::start)), in.now + 1s);
  step(Timer::start);
  EXPECT_EQ(supervisor.condition(in.now).state, names::ServiceState::running);
}

TEST_F(LateCrash, offers_the_work_only_to_unfailed_machines_for_10_min_after_a_move) {
  offers_after({12s, 12s});
  ASSERT_TRUE(exits_after(12s));
  step(Supervisor::OfferAnswered{.cause = *offer, .is_taken = true});
  begin_new_turn();
  EXPECT_EQ(offers_after({100s, 100s, 100s, 100s, 100s, 99s, 10s, 10s, 10s}), "..u..u..o");
}

TEST_F(LateCrash, unit_that_never_became_active_has_failed_to_start_however_long_that_took) {
  in.waits_for_unit = true;
  exits_after(1min, 0);
  step(Timer::start);
  EXPECT_EQ(offers_after({11s, 3min}), "..");
  in.now += 11s;
  EXPECT_THAT(step(Supervisor::LeaseChanged{}).log, ::testing::IsEmpty());
  EXPECT_EQ(supervisor.condition(in.now).state, names::ServiceState::failing);
  ASSERT_TRUE(exits_after(0s));
  EXPECT_EQ(offer, GiveUpCause::crash_loop);

  step(Supervisor::OfferAnswered{.cause = *offer});
  step(Timer::start);
  in.now += 11s;
  EXPECT_FALSE(supervisor.is_healthy(in.now));
  in.waits_for_unit = false;
  EXPECT_THAT(step(Supervisor::LeaseChanged{}).log.at(0).message,
              ::testing::HasSubstr("has recovered"));
  EXPECT_TRUE(supervisor.is_healthy(in.now));
}

TEST_F(LateCrash, unit_that_succeeds_before_it_is_seen_active_has_not_failed) {
  settings.unit = "batch.service";
  in.waits_for_unit = true;
  for (int i = 0; i < 5; ++i) {
    EXPECT_FALSE(exits_after(2s, 0));
    step(Timer::start);
  }
  EXPECT_TRUE(supervisor.is_healthy(in.now));
}

TEST_F(LateCrash, can_move_the_work_soon_after_a_move_for_another_reason) {
  step(Supervisor::OfferAnswered{.cause = GiveUpCause::crash_loop, .is_taken = true});
  in.now += 1min;
  begin_new_turn();
  EXPECT_EQ(offers_after({12s, 12s, 12s}), "..o");
}

TEST_F(LateCrash, is_reported_with_on_exit_handover_if_there_is_no_spare) {
  settings.on_exit = OnExit::handover;
  EXPECT_EQ(offers_after({12s, 12s}), "oo");
  in.now += 11s;
  step(Supervisor::LeaseChanged{});
  EXPECT_FALSE(supervisor.is_healthy(in.now));
}

/// A workload that consists only of a health check, like HOLD=yes.
class Checked : public Supervised {
 protected:
  void begin(Duration interval, int retries) {
    settings.programs.command.clear();
    settings.programs.on_goose.clear();
    settings.health_interval = interval;
    settings.health_retries = retries;
    supervisor = Supervisor{&settings, {}};
    get_lease();
    in.lease->until += 24h;
    step(Timer::start);
  }
  /// Makes the running check exit, and starts the next one when it is due. Returns the effects of
  /// the exit.
  Effects check_exits(int exit_code) {
    Effects effects = step(ProgramExited{.kind = ProgramKind::health, .exit_code = exit_code});
    const Instant next = *effects.wake_at.at(std::size_t(Timer::health));
    gap = next - std::exchange(in.now, next);
    step(Timer::health);
    return effects;
  }

  Duration gap{};  ///< The time between the last two checks.
};

TEST_F(Checked, health_check_is_retried_quickly_until_it_first_passes) {
  const Instant began = in.now;
  begin(2s, 100);
  while (in.now < began + 10s) {
    check_exits(1);
    EXPECT_LE(gap, 250ms);
  }
  check_exits(0);
  for (const int exit_code : {0, 1, 1}) {
    check_exits(exit_code);
    EXPECT_EQ(gap, 2s);
  }
}

TEST_F(Checked, health_check_backs_off_to_the_interval_if_it_never_passes) {
  const Instant began = in.now;
  begin(2s, 100);
  while (in.now < began + 90s) check_exits(1);
  check_exits(1);
  EXPECT_EQ(gap, 2s);
}

TEST_F(Checked, failures_do_not_count_while_a_dead_link_withholds_the_virtual_ips) {
  begin(2s, 1);
  check_exits(0);
  for (const bool was_unplugged : {true, true, false}) {
    const Effects effects = step(
        ProgramExited{.kind = ProgramKind::health, .exit_code = 1, .was_unplugged = was_unplugged});
    EXPECT_EQ(effects.offer.has_value(), !was_unplugged);
    in.now += 2s;
    step(Timer::health);
  }
}

TEST_F(Checked, lapse_is_logged_without_mentioning_a_hook_that_does_not_exist) {
  begin(2s, 3);
  settings.programs.on_duck.clear();
  EXPECT_EQ(step(keeper::WorkStopping{}).log.at(0).message,
            "the lease was not renewed in time; ending the turn");
}

TEST_F(Checked, extra_health_checks_at_startup_are_neither_counted_nor_logged) {
  const Instant began = in.now;
  begin(5s, 4);
  std::size_t logged = 0;
  while (in.now < began + 15s) {
    const Effects effects = check_exits(1);
    ASSERT_FALSE(effects.offer);
    logged += effects.log.size();
  }
  EXPECT_EQ(logged, 3U);
  EXPECT_EQ(check_exits(1).offer, GiveUpCause::unhealthy);
}

TEST_F(Checked, last_output_line_is_logged_only_on_failure_and_kept_out_of_the_status) {
  begin(2s, 3);
  in.check_output = "first\npassword\n\n";
  EXPECT_TRUE(check_exits(0).log.empty());
  const Effects failed = check_exits(1);
  ASSERT_EQ(failed.log.size(), 1U);
  EXPECT_TRUE(failed.log.front().message.ends_with(": password"));
  EXPECT_FALSE(supervisor.condition(in.now).why.contains("password"));
}

TEST(CheckOutput, last_line_is_short_printable_utf8) {
  EXPECT_EQ(last_line_of(" \n\n"), "");
  EXPECT_EQ(last_line_of("10%\r  caf\u00e9\tshut\r\n"), "caf\u00e9 shut");
  EXPECT_EQ(last_line_of("\x1b[31m\xff"), "?[31m?");
  EXPECT_EQ(last_line_of(std::string(1000, 'x')), std::string(200, 'x') + "...");
}

/// A node writes its state file before it starts the work, and that write can outlast the lease.
TEST_F(Supervised, does_not_start_work_if_the_lease_expires_during_the_acquire_step) {
  get_lease();
  ASSERT_EQ(supervisor.step(in, Timer::start).request, Request::acquire);
  in.now += 2s;
  const Effects effects = supervisor.step(in, Supervisor::Response{Request::acquire, true});
  EXPECT_FALSE(effects.request);
  EXPECT_EQ(effects.work_ended, true);
}

TEST_F(Supervised, does_not_start_work_if_the_keeper_hangs_during_the_acquire_step) {
  get_lease();
  ASSERT_EQ(supervisor.step(in, Timer::start).request, Request::acquire);
  in.keeper_responds = false;
  EXPECT_FALSE(supervisor.step(in, Supervisor::Response{Request::acquire, true}).request);
  EXPECT_FALSE(step(Supervisor::KeeperLost{ReleaseReason::keeper_silent}).kill_all);
}

TEST_F(Supervised, does_not_start_work_if_the_lease_expires_after_notifying_the_keeper) {
  get_lease();
  ASSERT_EQ(supervisor.step(in, Timer::start).request, Request::acquire);
  ASSERT_TRUE(supervisor.step(in, Supervisor::Response{Request::acquire, true}).begin);
  in.now += 2s;
  EXPECT_TRUE(step(Supervisor::Response{Request::begin, true}).kill_all);
  EXPECT_TRUE(started.empty());
}

/// The keeper ran the on-duck hook successfully, but reported it so late that the node has already
/// run the hook again.
class LateKeeper : public Supervised, public ::testing::WithParamInterface<bool> {};

TEST_P(LateKeeper, hook_success_is_ignored_if_the_nodes_own_rerun_failed_or_was_killed) {
  get_lease();
  step(Timer::start);
  step(keeper::WorkStopping{});
  step(keeper::LastHookBegan{});
  step(Supervisor::KeeperLost{ReleaseReason::keeper_silent});
  EXPECT_TRUE(step(Supervisor::AllKilled{}).run_hook);
  const Supervisor::HookExited failed{.failure = "it failed", .was_interrupted = GetParam()};
  EXPECT_EQ(step(failed).aside_until, Instant::max());
  EXPECT_FALSE(step(Supervisor::LeaseChanged{}).aside_until)
      << "expected the node to keep standing aside, or a lone node would never give up the lease";
  step(ProgramExited{.kind = ProgramKind::on_duck});
  step(keeper::WorkEnded{});
  EXPECT_FALSE(supervisor.is_clean());
  in.lease.reset();
  EXPECT_EQ(supervisor.step(in, Timer::last_hook).request, Request::prepare_hook);
}

INSTANTIATE_TEST_SUITE_P(Hooks, LateKeeper, ::testing::Bool());

/// A command run with --warm. Its machine can get the lease once the on-duck hook has succeeded.
class WarmCommand : public Supervised {
 protected:
  WarmCommand() : Supervised{8s} {}
};

TEST_F(WarmCommand, releases_the_service_when_it_exits_and_restarts_after_the_lease_ends) {
  get_lease();
  step(Timer::start);
  step(ProgramExited{.kind = ProgramKind::on_goose});
  ASSERT_THAT(started, ElementsAre(Request::start_hook, Request::start_check));
  EXPECT_TRUE(step(ProgramExited{.kind = ProgramKind::command, .exit_code = 1}).give_back);
  EXPECT_FALSE(supervisor.is_clean());
  EXPECT_FALSE(supervisor.step(in, Timer::warm_restart).request)
      << "expected no warm restart while the lease is held, because --on-goose would not run again";
  step(keeper::WorkStopping{});
  const Effects over = step(keeper::WorkEnded{});
  EXPECT_EQ(over.work_ended, true);
  EXPECT_EQ(over.aside_until, Instant::max())
      << "expected the machine to stand aside, or it would get the service back immediately";
  in.lease.reset();
  step(Timer::warm_restart);
  EXPECT_EQ(started.back(), Request::start_warm_command);
  EXPECT_FALSE(supervisor.is_clean())
      << "expected an unclean state until the on-duck hook has put the new process on standby";
  step(ProgramExited{.kind = ProgramKind::on_duck});
  step(keeper::WorkEnded{});
  EXPECT_TRUE(supervisor.is_clean());
}

TEST_F(WarmCommand, lowers_its_machines_rank_only_if_it_crashes_while_active) {
  const auto is_demoted_by = [this](int exit_code) {
    Supervisor copy = supervisor;
    static_cast<void>(
        copy.step(in, ProgramExited{.kind = ProgramKind::command, .exit_code = exit_code}));
    EXPECT_EQ(copy.stand_aside().recent_failover(in.now), nullptr);
    return copy.stand_aside().demotion().until == in.now + 10min;
  };
  get_lease();
  EXPECT_FALSE(is_demoted_by(1));
  step(Timer::start);
  EXPECT_TRUE(is_demoted_by(1));
  EXPECT_FALSE(is_demoted_by(0));
  EXPECT_FALSE(is_demoted_by(143));
}

TEST_F(WarmCommand, is_not_in_a_crash_loop_after_being_stopped_for_failed_on_duck_hooks) {
  get_lease();
  for (int turn = 0; turn < 2; ++turn) {
    step(Timer::start);
    step(keeper::WorkStopping{});
    step(ProgramExited{.kind = ProgramKind::on_duck, .exit_code = 1});
    step(ProgramExited{.kind = ProgramKind::command, .exit_code = 143});
    step(keeper::WorkEnded{});
    const auto lease = std::exchange(in.lease, std::nullopt);
    step(Timer::warm_restart);
    step(ProgramExited{.kind = ProgramKind::on_duck});
    step(keeper::WorkEnded{});
    in.lease = lease;
    step(Supervisor::LeaseChanged{});
  }
  step(Timer::start);
  ASSERT_EQ(supervisor.service().counts().starts, 3);
  EXPECT_EQ(supervisor.condition(in.now).state, names::ServiceState::starting);
}

TEST_F(WarmCommand, is_in_a_crash_loop_if_it_keeps_exiting_while_it_is_put_on_standby) {
  step(Supervisor::Started{});
  for (int run = 0; run < 2; ++run) {
    step(ProgramExited{.kind = ProgramKind::command, .exit_code = 1});
    step(keeper::WorkEnded{});
    step(Timer::warm_restart);
  }
  EXPECT_EQ(supervisor.service().crash_loop_text(in.now), "its command failed with exit code 1");
}

TEST_F(WarmCommand, counts_a_crash_while_it_is_active) {
  get_lease();
  step(Timer::start);
  step(ProgramExited{.kind = ProgramKind::command, .exit_code = 1});
  EXPECT_EQ(supervisor.condition(in.now).why, "its command failed with exit code 1");
}

TEST_F(WarmCommand, forgets_its_earlier_crashes_when_it_is_stopped_at_the_end_of_a_turn) {
  step(Supervisor::Started{});
  for (int run = 0; run < 2; ++run) {
    in.now += 1s;
    step(ProgramExited{.kind = ProgramKind::command, .exit_code = 1});
    step(keeper::WorkEnded{});
    step(Timer::warm_restart);
  }
  get_lease();
  step(Timer::start);
  step(keeper::WorkStopping{});
  ASSERT_TRUE(supervisor.service().keeps_crashing(in.now));
  step(ProgramExited{.kind = ProgramKind::command, .exit_code = 143});
  EXPECT_FALSE(supervisor.service().keeps_crashing(in.now));
}

TEST_F(WarmCommand, releases_the_service_if_it_exits_just_before_the_work_begins) {
  get_lease();
  step(ProgramExited{.kind = ProgramKind::command, .exit_code = 1});
  EXPECT_TRUE(step(Timer::start).give_back);
  EXPECT_TRUE(started.empty());
}

TEST_F(WarmCommand, failed_on_goose_hook_is_retried_if_no_other_machine_can_take_over) {
  get_lease();
  step(Timer::start);
  EXPECT_EQ(step(ProgramExited{.kind = ProgramKind::on_goose, .exit_code = 1}).offer,
            GiveUpCause::hook_failed);
  step(Supervisor::OfferAnswered{GiveUpCause::hook_failed, false});
  step(Timer::start);
  EXPECT_THAT(started, ElementsAre(Request::start_hook, Request::start_hook));
}

TEST_F(WarmCommand, is_killed_if_the_keeper_dies) {
  clean_up();
  EXPECT_FALSE(step(Supervisor::KeeperLost{ReleaseReason::keeper_silent}).kill_all);
  EXPECT_TRUE(step(Supervisor::KeeperLost{ReleaseReason::keeper_dead}).kill_all);
}

TEST_F(WarmCommand, is_not_logged_as_outliving_a_lease_that_it_never_had) {
  clean_up();
  const auto is_outlived = [](const Effects::LogEntry& it) { return it.event == "outlived"; };
  const auto ended =
      step(ProgramExited{.kind = ProgramKind::command, .exit_code = 1, .at = in.now});
  EXPECT_TRUE(std::ranges::none_of(ended.log, is_outlived));
  step(Timer::warm_restart);
  step(Supervisor::KeeperLost{ReleaseReason::keeper_dead});
  EXPECT_TRUE(std::ranges::none_of(step(Supervisor::AllKilled{true}).log, is_outlived));
}

}  // namespace
}  // namespace duckduckgoose::supervise
