#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <initializer_list>

#include "cluster/sim_store.hpp"
#include "machine.hpp"

/// A turn is the period during which this machine holds a name. These tests cover when it starts,
/// continues and ends.
namespace duckduckgoose::runner::testing {
namespace {

constexpr fake::Behaviour ok{.runs_for = 1ms};
constexpr fake::Behaviour badly{.runs_for = 1ms, .exit_code = 1};

void with_hook(supervise::WorkloadSettings& workload) { workload.programs.on_duck = "on-duck"; }

// Otherwise each wakeup from the node would renew the name on a machine where nothing is running.
TEST(Turn, expires_after_a_failed_cleanup_however_often_the_node_wakes_the_runner) {
  Machine it{with_hook};
  leave_work_undone(it);
  Duration lasted{0};
  for (; it.said.back() == "runs 7" && lasted < 10s; lasted += 100ms) {
    it.call();
    it.run_for(100ms);
  }
  EXPECT_EQ(it.said.back(), "over 7");
  EXPECT_GT(lasted, 3500ms)
      << "expected the runner to hold the service until its 4 s lease had almost expired";
  EXPECT_LT(lasted, 4500ms);
}

TEST(Turn, expires_after_a_failed_cleanup_however_often_the_node_repeats_its_answer) {
  Machine it{with_hook};
  leave_work_undone(it);
  Duration lasted{0};
  for (; it.said.back() == "runs 7" && lasted < 10s; lasted += 100ms) {
    it.repeat_answer();
    it.run_for(100ms);
  }
  EXPECT_LT(lasted, 4500ms);
}

void with_warm_command(supervise::WorkloadSettings& workload) {
  with_hook(workload);
  workload.programs.on_goose = "on-goose";
  workload.programs.warm_stop_timeout = 8s;
}

void promote_warm_command(Machine& it) {
  it.give(7);
  it.until([&] { return !it.programs.empty() && it.programs.back() == "on-goose ends"; });
  it.until_said("runs 7");
}

// `handover` asks about the hook as soon as the service has moved. A busy runner learns of the
// hook's failure and of the end of the work at the same time.
TEST(Turn, of_a_warm_command_is_released_only_after_its_failed_cleanup_has_been_reported) {
  Machine it{with_warm_command};
  promote_warm_command(it);
  it.behaviours["on-duck"] = {.runs_for = 10ms, .exit_code = 1};
  it.revoke();
  it.until([&] { return it.programs.back() == "on-duck starts"; });
  it.runner.freeze();
  it.until([&] { return it.programs.back() == "command ends"; });
  it.run_for(10ms);
  it.runner.resume();
  it.until_said("over 7");
  EXPECT_EQ(it.reports_before.back().on_duck_failure, "exit code 1");
}

TEST(Turn, of_a_warm_command_reports_a_cleanup_that_has_timed_out) {
  Machine it{with_warm_command};
  promote_warm_command(it);
  it.behaviours["on-duck"] = {.runs_for = 1h};
  it.revoke();
  it.until_said("over 7");
  EXPECT_THAT(it.reports_before.back().on_duck_failure.value_or(""),
              ::testing::HasSubstr("timed out"));
}

TEST(Turn, of_a_warm_command_does_not_blame_the_stop_timeout_if_its_lease_expires) {
  Machine it{with_warm_command};
  promote_warm_command(it);
  it.behaviours["on-duck"] = {.runs_for = 1h};
  it.answers = false;
  it.until([&] { return it.report.on_duck_failure.has_value(); });
  EXPECT_EQ(it.report.on_duck_failure, "signal 9");
}

TEST(Turn, is_renewed_by_repeated_answers_without_further_requests) {
  Machine it;
  it.give(7);
  it.until_runs();
  it.until_said("runs 7");
  const names::RunnerRequest request = it.last_request;
  EXPECT_TRUE(request.repeat);
  for (int i = 0; i < 50; ++i) {
    it.run_for(200ms);
    it.repeat_answer();
  }
  EXPECT_EQ(it.last_request, request);
  EXPECT_THAT(it.programs, ::testing::ElementsAre("command starts"));
}

// The goose moves a failing service as soon as a spare appears, so it must not learn of this late.
TEST(Turn, tells_the_node_immediately_that_its_command_counts_as_failing) {
  Machine it;
  it.behaviours["command"] = badly;
  it.give(7);
  it.until_said("leaves 7");
  it.until_said("runs 7");
  EXPECT_LT(it.until([&] { return it.last_request.failed; }), 10ms);
}

TEST(Turn, is_renewed_normally_after_an_earlier_turn_failed_to_clean_up) {
  Machine it{with_hook};
  leave_work_undone(it);
  it.until_said("over 7");
  it.behaviours["on-duck"] = ok;
  it.until_said("waits 7");
  it.told.end = false;
  it.give(8);
  it.until_runs();
  it.run_for(20s);
  EXPECT_EQ(it.programs.back(), "command starts");
}

// The runner has to withdraw its offer to hand over. Otherwise the next spare to appear would take
// the name from a command that might have recovered.
TEST(Turn, continues_if_no_other_machine_takes_over_a_failing_command) {
  Machine it;
  it.behaviours["command"] = badly;
  it.give(7);
  it.until_said("leaves 7");
  EXPECT_EQ(std::ranges::count(it.programs, "command starts"), 3);
  EXPECT_EQ(it.until_said("runs 7"), 1s)
      << "expected the runner to withdraw its handover offer after half of the 2 s promise";
  it.end_node();
  it.start_node();  // the restarted node must also learn of the problem
  it.trouble.clear();
  it.until([&] { return it.trouble == "its command failed repeatedly"; });
  it.behaviours["command"] = {};
  it.until_runs();
  it.run_for(20s);
  EXPECT_EQ(it.said.back(), "runs 7");
  EXPECT_EQ(it.programs.back(), "command starts");
}

TEST(Turn, ends_if_another_machine_takes_over_a_failing_command) {
  Machine it;
  it.behaviours["command"] = badly;
  it.give(7);
  it.until_said("leaves 7");
  it.revoke();
  EXPECT_LT(it.until_said("last resort 7"), 100ms);
  it.until([&] {
    return it.trouble ==
           "this machine will not run mail for up to 1 min, because its command failed repeatedly";
  });
  EXPECT_GT(it.until_said("waits 7"), 59s);
}

TEST(Turn, is_not_requested_even_as_a_last_resort_while_the_on_duck_hook_fails) {
  Machine it{with_hook};
  it.behaviours["command"] = badly;
  it.give(7);
  it.until_said("leaves 7");
  it.behaviours["on-duck"] = badly;
  it.revoke();
  it.run_for(20s);
  EXPECT_EQ(it.said.back(), "over 7");
  EXPECT_EQ(std::ranges::count(it.said, "last resort 7"), 0);
  it.behaviours["on-duck"] = ok;
  it.until_said("last resort 7");
}

// The previous machine has timed out. If no process is left there to remove the virtual IP, its
// kernel removes it. The shorter the promise, the longer the address can outlast the lease.
TEST(Turn, adds_a_vip_only_when_the_previous_machine_can_no_longer_have_it) {
  struct Case {
    Duration promise_before, promise;
    bool is_late;
    Duration waits;
  };
  for (const auto& [before, promise, is_late, waits] : {Case{2s, 2s, false, 0ms},
                                                        {2s, 2s, true, 650ms},
                                                        {100ms, 2s, true, 2170ms},
                                                        {2s, 100ms, true, 2170ms}}) {
    Machine it{[](auto& workload) {
      workload.programs.addresses = {{.text = "10.0.9.9", .interface = "eth0"}};
    }};
    bool is_here = false;
    it.world.addresses.on_change = [&](std::size_t, bool comes) { is_here = comes; };
    it.told.promise = before;
    it.give(7);
    it.until([&] { return is_here; });
    it.told.end = true;
    it.until_said("waits 7");
    it.told = {.lasts = 4s, .promise = promise, .cluster_id = it.told.cluster_id, .late = is_late};
    it.give(8);
    const Duration waited = it.until([&] { return is_here; });
    EXPECT_GE(waited, waits);
    EXPECT_LE(waited, waits + 10ms);
  }
}

// The runner must not lose the name when its node restarts, even if the promise is very short.
TEST(Turn, in_progress_makes_the_runner_try_to_reconnect_to_its_node_every_10_ms) {
  enum class Name { never, here, gone };
  for (const Name name : {Name::never, Name::here, Name::gone}) {
    Machine it;
    it.run_for(10ms);
    if (name != Name::never) {
      it.give(7);
      it.until_runs();
    }
    if (name == Name::gone) {
      it.told.end = true;
      it.until_said("waits 7");
    }
    it.end_node();
    it.run_for(1600ms);
    it.start_node();
    const Duration found_after = it.until([&] { return it.hellos == 2; });
    if (name == Name::here) {
      EXPECT_LE(found_after, 11ms);
    } else {
      EXPECT_GT(found_after, 500ms)
          << "expected a runner that does not hold the service to back off from 50 ms to 1 s";
    }
    it.run_for(1ms);
    it.say("quack\n");  // not a valid message
    EXPECT_LE(it.until([&] { return it.hellos == 3; }), 51ms)
        << "expected a reconnect within 50 ms, because a successful connection resets the backoff";
  }
}

TEST(Turn, expires_if_the_node_does_not_respond) {
  Machine it;
  it.give(7);
  it.until_runs();
  it.answers = false;
  it.run_for(2s);
  it.answers = true;  // the runner keeps retrying, so it gets a response in time
  it.run_for(20s);
  EXPECT_EQ(it.programs.back(), "command starts");
  it.answers = false;
  const Duration went_on = it.until([&] { return it.programs.back() == "command ends"; });
  EXPECT_GT(went_on, 2500ms);
  EXPECT_LT(went_on, 4s);
}

// A handover is cancelled if the spare disappears before the command has stopped.
TEST(Turn, of_an_unhealthy_command_ends_even_if_the_handover_is_cancelled) {
  Machine it{[](auto& workload) { workload.programs.health_check = "health"; }};
  it.behaviours["health"] = badly;
  it.behaviours["command"].stops_after = 3s;
  it.give(7);
  it.until_said("leaves 7");
  it.revoke();
  it.run_for(100ms);
  it.told.end = false;
  const std::size_t known = it.said.size();
  EXPECT_GT(it.until_said("last resort 7"), 2500ms);
  EXPECT_EQ(it.said.size(), known + 1)
      << "expected only 'last resort 7' to follow the cancelled handover; all requests: "
      << ::testing::PrintToString(it.said);
}

TEST(Turn, ends_immediately_when_a_command_that_needs_no_cleanup_exits_successfully) {
  Machine it{[](auto& workload) { workload.on_exit = supervise::OnExit::handover; }};
  it.behaviours["command"] = ok;
  it.give(7);
  EXPECT_LT(it.until_said("waits 7"), 10ms);
  it.give(8);  // no other machine is waiting
  EXPECT_EQ(it.until_runs(), Turn::restart_delay);
  it.until_said("waits 8");
  it.give(9);
  it.run_for(100ms);
  it.revoke();  // the command has not started yet
  EXPECT_LT(it.until_said("waits 9"), 10ms);
}

// With a hook, health check or virtual IP there is more to clean up than the command, and another
// machine must not get the name before that is done.
TEST(Turn, with_hooks_a_health_check_or_a_vip_ends_by_handover_when_the_command_exits) {
  using Adapt = std::function<void(supervise::WorkloadSettings&)>;
  for (const Adapt& adapt : std::initializer_list<Adapt>{
           [](auto& workload) { workload.programs.on_goose = "on-goose"; }, with_hook,
           [](auto& workload) { workload.programs.health_check = "health"; },
           [](auto& workload) {
             workload.programs.addresses = {{.text = "10.0.9.9", .interface = "eth0"}};
           }}) {
    Machine it{[&](auto& workload) {
      adapt(workload);
      workload.on_exit = supervise::OnExit::handover;
    }};
    it.behaviours["command"] = ok;
    it.give(7);
    it.until_said("leaves 7");
    it.revoke();
    it.until_said("waits 7");
  }
}

TEST(Turn, passes_its_name_token_and_cause_to_the_command) {
  for (const bool is_late : {false, true}) {
    Machine it;
    it.told.late = is_late;
    it.give(7);
    it.until_runs();
    EXPECT_EQ(it.variables["NAME"], "mail");
    EXPECT_EQ(it.variables["TOKEN"], "7");
    EXPECT_EQ(it.variables["ID"], "0000000000000007");
    EXPECT_EQ(it.variables["CLUSTER"], "default");
    EXPECT_EQ(it.variables["CAUSE"], is_late ? "no other machine holds a lease on mail"
                                             : "the previous lease on mail has ended");
  }
}

TEST(Turn, passes_the_cause_of_its_end_to_the_on_duck_hook) {
  struct Case {
    fake::Behaviour command, health;
    std::string cause;
  };
  for (const auto& [command, health, cause] :
       {Case{{}, ok, "mail is moving or has been disabled"},
        Case{{}, badly, "its health check failed"}, Case{badly, ok, "its command failed"}}) {
    Machine it{[](auto& workload) {
      workload.programs.on_duck = "on-duck";
      workload.programs.health_check = "health";
    }};
    it.behaviours = {{"command", command}, {"health", health}};
    it.give(7);
    it.until_said(health.exit_code + command.exit_code > 0 ? "leaves 7" : "runs 7");
    it.revoke();
    it.until([&] { return it.programs.back() == "on-duck ends"; });
    EXPECT_EQ(it.variables["CAUSE"], cause);
  }
}

// When the keeper resumes, this machine requests the name again.
TEST(Turn, neither_continues_nor_starts_while_the_keeper_is_frozen) {
  for (const bool has_name : {true, false}) {
    Machine it;
    it.run_for(10ms);
    if (has_name) {
      it.give(7);
      it.until_runs();
    }
    it.runner.freeze_keeper();
    it.until_said(has_name ? "over 7" : "over");
    EXPECT_EQ(it.programs.size(), has_name ? 2U : 0U)
        << "expected a running command to be stopped and no new one to start; got "
        << ::testing::PrintToString(it.programs);
    it.runner.resume();
    EXPECT_LT(it.until_said(has_name ? "waits 7" : "waits"), 150ms);
    it.give(8);
    it.until_runs();
  }
}

// The node's reason for refusing a runner can go away, for example after an operator changes the
// configuration.
TEST(Turn, can_start_after_the_node_first_refused_the_runner) {
  Machine it;
  it.refused = "this node has too many names";
  it.run_for(1s);
  it.refused.reset();
  it.give(7);
  EXPECT_EQ(it.said.size(), 0U);
  it.until_runs();
  EXPECT_EQ(it.hellos, 2) << "expected the runner to connect exactly once more after being refused";
}

Turn working_turn() {
  Turn turn{{}};
  static_cast<void>(turn.on_lease(Instant{1s}, {.until = Instant{5s}, .token = Token{7}}));
  static_cast<void>(turn.begin_work());
  return turn;
}

// Nothing else wakes the supervisor of a job whose service has been taken over.
TEST(Turn, that_is_already_stopping_announces_that_it_has_been_superseded) {
  Turn turn = working_turn();
  static_cast<void>(turn.stop(Instant{2s}, ReleaseReason::stopped));
  EXPECT_TRUE(turn.supersede(Instant{3s}).has_changed);
}

// After a lapse, the service would return to the machine on which it fails.
TEST(Turn, does_not_count_as_lapsed_if_its_work_was_failing) {
  for (const bool is_failing : {false, true}) {
    Turn turn = working_turn();
    turn.set_failing(is_failing);
    EXPECT_EQ(turn.give_back(Instant{4s}, ReleaseReason::lease_ran_low).lapsed_at.has_value(),
              !is_failing);
  }
}

// With an external store, the next machine gets this reason as DUCK_CAUSE.
TEST(Turn, ends_for_its_first_reason_even_if_the_runner_is_then_stopped) {
  Turn turn = working_turn();
  static_cast<void>(turn.give_back(Instant{2s}, ReleaseReason::keeper_silent));
  static_cast<void>(turn.stop(Instant{3s}, ReleaseReason::stopped));
  EXPECT_EQ(turn.on_work_ended(Instant{4s}, true).why, ReleaseReason::keeper_silent);
}

/// The only runner of an external store. Its command fails three times, and then stays up.
struct FailingStoreRunner {
  FailingStoreRunner() {
    cluster.world.programs.behaviour = [this](const fake::Program& /*program*/) {
      return ++starts <= 3 ? badly : fake::Behaviour{};
    };
    auto& runner = cluster.add_runner(cluster.world.add_machine("10.0.0.1"), "mail");
    runner.on_line = [](std::string_view /*line*/) {};
    runner.settings.external_store = StoreSettings{
        .location = "the store",
        .machine = "n1",
        .ttl = 15s,
        .open = [this](net::Loop& loop, const auto& /*listener*/) { return store.open(loop, 1s); },
        .release_address = sim::SimKeeper::mailbox};
    runner.start();
  }
  [[nodiscard]] bool seeks_successor() const {
    const auto record = elector::parse_record(store.text());
    return record && record->handover_to == elector::any_machine;
  }

  int starts = 0;
  sim::SimStore store{cluster.world, Prng{1}};  ///< It must outlive the runner's connection.
  sim::SimCluster cluster{1};
};

TEST(Turn, in_a_store_continues_if_no_other_machine_takes_over_a_failing_command) {
  FailingStoreRunner it;
  ASSERT_TRUE(it.cluster.run_until([&] { return it.seeks_successor(); }, 60s));
  EXPECT_TRUE(it.cluster.run_until([&] { return it.starts == 4; }, 2 * elector::successor_timeout))
      << "expected the command to restart once the search for a successor had timed out";
}

TEST(Turn, in_a_store_stays_on_offer_while_its_command_counts_as_failing) {
  FailingStoreRunner it;
  ASSERT_TRUE(it.cluster.run_until([&] { return it.starts == 4 && it.seeks_successor(); }, 60s));
  EXPECT_FALSE(
      it.cluster.run_until([&] { return !it.seeks_successor(); }, elector::successor_timeout + 3s))
      << "expected the record to keep asking for a successor, because a spare might still appear";
}

}  // namespace
}  // namespace duckduckgoose::runner::testing
