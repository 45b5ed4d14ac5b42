#include "cli/commands/moved_service.hpp"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

namespace duckduckgoose::cli {
namespace {

/// The service web is asked to leave n1, where it has the token 1.
struct PlannedMove : testing::Test {
  using State = names::ServiceState;

  static wire::ServiceStatus on(std::uint64_t node, State state, std::uint64_t state_ms = 0) {
    return {.name = "web",
            .holder = wire::GooseStatus{.id = NodeId{node}, .address = "n" + std::to_string(node)},
            .token = Token{2},
            .state = state,
            .state_ms = state_ms};
  }
  static wire::ServiceStatus original() {
    auto status = on(1, State::running);
    status.token = Token{1};
    return status;
  }
  static wire::ServiceStatus crashing() {
    auto status = on(2, State::failing, 5000);
    status.why = "crash";
    return status;
  }
  static wire::ServiceStatus given_up(wire::ServiceStatus status) {
    status.machines = {{.id = NodeId{2}, .address = "n2", .why = "hook", .gave_up = true}};
    return status;
  }

  /// Reports the status once, and returns the verdict so far.
  std::string glimpse(const wire::ServiceStatus& status) {
    move.update(now, status, [this](const auto&) { return is_successor_alive; });
    now += MovedService::report_lag;
    return (move.is_settled() ? "settled" : "open") +
           (move.failure().empty() ? "" : ": " + move.failure());
  }
  /// Like glimpse(), but the status lasts for as long as a report can lag.
  std::string see(const wire::ServiceStatus& status) {
    glimpse(status);
    return glimpse(status);
  }

  MovedService move{original(), NodeId{1}};
  Instant now;
  bool is_successor_alive = true;
};

TEST_F(PlannedMove, succeeds_once_the_service_has_run_elsewhere_for_a_second) {
  EXPECT_EQ(see({.waiting = {{.id = NodeId{2}}}}), "open");
  EXPECT_EQ(see(on(2, State::starting, 5000)), "open");
  EXPECT_EQ(see(on(2, State::running, 999)), "open");
  EXPECT_EQ(glimpse(on(2, State::running, 1000)), "settled");
  EXPECT_EQ(see(crashing()), "settled");
}

TEST_F(PlannedMove, succeeds_after_five_seconds_of_short_turns_unless_one_has_failed) {
  for (const bool has_failed : {false, true}) {
    move = {original(), NodeId{1}};
    if (has_failed) glimpse(crashing());
    for (std::uint64_t token = 3; token < 14; ++token) {
      EXPECT_FALSE(move.is_settled());
      auto turn = on(2, State::running, 100);
      turn.token = Token{token};
      glimpse(turn);
    }
    EXPECT_EQ(move.is_settled(), !has_failed);
  }
}

TEST_F(PlannedMove, does_not_take_one_long_start_for_short_turns) {
  for (int i = 0; i < 20; ++i) EXPECT_EQ(see(on(2, State::starting, 100)), "open");
}

TEST_F(PlannedMove, succeeds_on_a_second_spare_after_a_failure) {
  EXPECT_EQ(see(crashing()), "open: web failed on n2: crash");
  EXPECT_EQ(see({}), "open: web failed on n2: crash");
  EXPECT_EQ(see(given_up(on(3, State::running, 10))), "open: web failed on n2: crash");
  EXPECT_EQ(see(given_up(on(3, State::running, 1000))), "settled");
}

TEST_F(PlannedMove, succeeds_if_the_service_stays_ends_returns_or_cannot_be_judged) {
  EXPECT_EQ(glimpse(original()), "settled");
  for (const auto& it : {wire::ServiceStatus{}, on(1, State::running), on(2, State::unknown)}) {
    move = {original(), NodeId{1}};
    glimpse(on(2, State::starting));
    EXPECT_EQ(see(it), "settled");
  }
}

TEST_F(PlannedMove, might_recover_only_while_an_attempt_is_alive_after_a_failure) {
  const auto might_recover = [this](const wire::ServiceStatus& status) {
    glimpse(status);
    return move.might_recover();
  };
  auto restarted = crashing();
  restarted.command_alive = true;
  EXPECT_FALSE(might_recover(on(2, State::starting)));
  EXPECT_FALSE(might_recover(crashing()));
  EXPECT_TRUE(might_recover(restarted));
  EXPECT_FALSE(might_recover(crashing()));
  EXPECT_TRUE(might_recover(on(3, State::starting)));
  EXPECT_TRUE(might_recover(on(3, State::running, 999)));
  EXPECT_FALSE(might_recover(on(1, State::running)));
}

TEST_F(PlannedMove, succeeds_if_the_service_is_disabled) {
  see(crashing());
  EXPECT_EQ(glimpse({.disabled = wire::DisabledStatus{}}), "settled");
}

TEST_F(PlannedMove, waits_for_the_reports_to_reach_a_new_goose) {
  EXPECT_EQ(glimpse({}), "open");
  EXPECT_EQ(glimpse(on(2, State::starting)), "open");
  EXPECT_EQ(glimpse(on(2, State::unknown)), "open");
}

TEST_F(PlannedMove, fails_if_the_service_returns_after_a_failure_between_two_reports) {
  EXPECT_EQ(glimpse(on(1, State::starting)), "open");
  EXPECT_EQ(glimpse(given_up(on(1, State::running, 1000))), "settled: web failed on n2: hook");
  EXPECT_TRUE(move.is_back());
}

TEST_F(PlannedMove, ignores_an_earlier_failure_unless_it_has_left_the_service_down) {
  move = {given_up(original()), NodeId{1}};
  EXPECT_EQ(see(given_up(on(3, State::starting))), "open");
  const wire::ServiceStatus down{
      .name = "web", .machines = {{.id = NodeId{2}, .address = "n2", .state = State::failed}}};
  move = {down, NodeId{1}};
  EXPECT_EQ(see(down), "open: web failed on n2");
}

TEST_F(PlannedMove, follows_a_service_that_had_already_left) {
  move = {crashing(), NodeId{1}};
  EXPECT_EQ(see(crashing()), "open: web failed on n2: crash");
}

TEST_F(PlannedMove, fails_if_the_new_machine_dies_within_the_first_second) {
  auto status = on(2, State::running, 1100);
  status.holder->heard_ms = 600;
  EXPECT_EQ(see(status), "open");
  status.state.reset();
  status.free_in_ms = 900;
  see(status);
  EXPECT_EQ(see({}), "open: web failed on n2: the machine or its runner is not responding");
}

TEST_F(PlannedMove, blames_a_program_that_has_ended_instead_of_its_machine) {
  auto status = on(2, State::running);
  status.state.reset();
  status.free_in_ms = 900;
  status.why = "the program ended";
  EXPECT_EQ(see(status), "open: web failed on n2: the program ended");
}

TEST_F(PlannedMove, lets_a_script_exit_during_its_turn_unless_it_has_a_takeover_delay) {
  auto status = on(2, State::running);
  status.state.reset();
  status.free_in_ms = 900;
  status.why = "the program ended";
  status.machines = {{.id = NodeId{2}, .address = "n2", .state = State::aside}};
  EXPECT_EQ(see(status), "open");
  status.delay_ms = 500;
  EXPECT_EQ(see(status), "open: web failed on n2: the program ended");
}

TEST_F(PlannedMove, fails_if_the_goose_has_forgotten_a_new_machine_that_died) {
  is_successor_alive = false;
  for (const auto& it : {wire::ServiceStatus{}, on(1, State::running), on(2, State::unknown)}) {
    move = {original(), NodeId{1}};
    glimpse(on(2, State::starting));
    see(it);
    EXPECT_EQ(move.failure(), "web failed on n2: the machine or its runner is not responding");
    EXPECT_EQ(move.is_settled(), move.is_back());
  }
}

TEST_F(PlannedMove, fails_for_as_long_as_a_virtual_ip_is_unusable) {
  auto status = on(2, State::running, 10);
  status.vip_unusable = "no route";
  EXPECT_EQ(see(status), "open");
  status.state_ms = 1000;
  EXPECT_EQ(see(status), "open: web failed on n2: no route");
  status.vip_unusable.clear();
  status.link_down = true;
  EXPECT_EQ(see(status), "open: web failed on n2: the link for its virtual IP is down");
  EXPECT_EQ(see(on(2, State::starting)), "open");
}

}  // namespace
}  // namespace duckduckgoose::cli
