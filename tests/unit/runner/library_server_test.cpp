#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <csignal>
#include <deque>
#include <string>

#include "fake/loop_impl.hpp"
#include "net/local.hpp"
#include "sidecars.hpp"
#include "wire/runner_protocol.hpp"

namespace duckduckgoose::runner::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

/// Two sidecars with a lease of 40 s, and programs whose requests each test sends by hand.
struct LibrarySidecar : Sidecars {
  static constexpr auto path = "/run/duckduckgoose/4001.sock";
  static constexpr Duration delay = 20s;
  /// A spare that cannot watch the store notices a release within this time.
  static constexpr Duration next_poll = 2s + moment;

  struct Program {
    std::unique_ptr<net::Loop> loop{};
    std::unique_ptr<net::LocalConnection> connection{};
    names::NodeHello hello{};
    names::RunnerResponse response{};
    int wakeups = 0;
    bool is_dropped = false;
  };

  LibrarySidecar() {
    store.overwrite(elector::to_text({.token = Token{7}}));
    n1.on_line = [this](std::string_view line) { log += line; };
    for (Runner* const it : {&n1, &n2}) {
      it->settings.external_store->ttl = 40s;
      it->settings.external_store->library_socket = path;
      it->start();
    }
    cluster.run_for(moment);
  }

  Program& connect(const Runner& sidecar) {
    Program& it = programs.emplace_back();
    const auto on_line = [&it](std::string_view text) {
      const auto message = wire::decode_node_message(text).value();
      if (const auto* const hello = std::get_if<names::NodeHello>(&message)) it.hello = *hello;
      if (const auto* const response = std::get_if<names::RunnerResponse>(&message))
        it.response = *response;
      if (std::holds_alternative<names::RunnerWakeup>(message)) ++it.wakeups;
    };
    cluster.world.visit(sidecar.machine, [&] {
      it.loop = std::make_unique<net::Loop>();
      it.connection =
          net::LocalConnection::connect(*it.loop, path, {on_line, [&it] { it.is_dropped = true; }});
    });
    return it;
  }
  Program& join(const Runner& sidecar, const names::RunnerHello& hello) {
    Program& it = connect(sidecar);
    it.connection->send(wire::encode_line(hello));
    cluster.run_for(1ms);
    return it;
  }
  Program& join(const Runner& sidecar, std::uint8_t id) {
    return join(sidecar, {.version = "library", .run = {id}, .name = "mail", .delay = delay});
  }

  names::RunnerResponse ask(Program& program, names::RunnerRequest request = {}) {
    request.number = program.response.number + 1;
    program.connection->send(wire::encode_line(request));
    const Instant sent_at = cluster.world.now();
    cluster.run_for(1ms);
    if (program.response.number != request.number) return {};
    if (program.response.lasts > 0s) held_until = sent_at + program.response.lasts + delay;
    return program.response;
  }
  names::RunnerResponse report(Program& program, names::ClaimState state) {
    return ask(program, {.is = state, .token = token, .cluster_id = ClusterId{token.value}});
  }
  names::RunnerResponse renew(Program& program) { return report(program, names::ClaimState::runs); }
  /// Keeps the program waiting until it gets a turn. False: it got none within `time`.
  bool gets_turn(Program& program, Duration time = moment) {
    if (!cluster.run_until([&] { return ask(program).token.has_value(); }, time)) return false;
    token = *program.response.token;
    return true;
  }
  /// Starts a program beside n1, and waits for its turn.
  Program& first_leader() {
    Program& it = join(n1, 1);
    EXPECT_TRUE(gets_turn(it));
    cluster.run_for(moment);
    return it;
  }
  void expect_turn_after_grant(Program& program, Duration margin = next_poll) {
    const Instant end = held_until;
    ASSERT_TRUE(gets_turn(program, end + margin - cluster.world.now()));
    EXPECT_GE(cluster.world.now(), end);
  }
  void expect_state(const std::string& state, const std::string& sentence) {
    cluster.run_for(moment);
    const std::string metrics = get(n1, n1, "/metrics").body;
    EXPECT_THAT(metrics, HasSubstr("state=\"" + state + "\"} 1"));
    EXPECT_EQ(metrics.contains("name_running{name=\"mail\"} 1"), state == "running");
    EXPECT_EQ(metrics.contains("name_spare{name=\"mail\"} 1"), state == "waiting");
    EXPECT_EQ(metrics.contains("name_healthy{name=\"mail\"} 0"), state == "aside");
    EXPECT_THAT(ask(join(n1, 99), {.is = names::ClaimState::over}).why, HasSubstr(sentence));
    EXPECT_THAT(log, HasSubstr(sentence));
  }
  void TearDown() override {
    n1.on_line = [](std::string_view) {};
  }

  std::deque<Program> programs;
  Token token;      ///< The token of the latest turn.
  std::string log;  ///< The log of n1.
};

TEST_F(LibrarySidecar, competes_only_once_a_program_is_waiting) {
  Program& program = join(n1, 1);
  EXPECT_TRUE(program.hello.delays);
  cluster.run_for(1min);
  EXPECT_EQ(elector::parse_record(store.text()).value().token, Token{7});
  expect_state("aside", "no program has joined service mail");
  ask(program);
  cluster.run_for(moment);
  EXPECT_GT(program.wakeups, 0);
  EXPECT_THAT(get(n1, n1, "/metrics").body, HasSubstr("state=\"starting\"} 1"));
  EXPECT_EQ(ask(program).lasts, 5s);
  EXPECT_EQ(program.response.promise, 5s);
  expect_state("running", "mail is on this machine");
  EXPECT_THAT(log, Not(HasSubstr("waiting for a response")));
}

TEST_F(LibrarySidecar, releases_a_lease_that_a_frozen_program_does_not_use) {
  ask(join(n1, 1));
  cluster.run_for(moment);
  ASSERT_EQ(holder(), "n1");
  EXPECT_TRUE(gets_turn(join(n2, 2), 5s + next_poll));
}

TEST_F(LibrarySidecar, refuses_a_runner_another_service_and_too_long_a_delay) {
  const auto refusal = [this](const names::RunnerHello& hello) {
    const Program& it = join(n1, hello);
    EXPECT_TRUE(it.is_dropped);
    return it.hello.refused.value_or("");
  };
  EXPECT_THAT(refusal({.version = "0.7.0", .name = "mail"}), HasSubstr("use the library"));
  EXPECT_THAT(refusal({.version = "library", .name = "web"}), HasSubstr("is for service mail"));
  EXPECT_THAT(refusal({.version = "library", .name = "mail", .delay = 21s}),
              HasSubstr("set DUCK_LEASE to at least 42s"));
  EXPECT_THAT(get(n1, n1, "/readyz").body, HasSubstr("set DUCK_LEASE to at least 42s"));
}

TEST_F(LibrarySidecar, limits_its_clients_and_drops_silent_ones) {
  for (int i = 0; i < 512; ++i) connect(n1);
  EXPECT_THAT(join(n1, 1).hello.refused.value_or(""), HasSubstr("limit of 512"));
  cluster.run_for(5s);
  EXPECT_TRUE(gets_turn(join(n1, 1)));
}

TEST_F(LibrarySidecar, repeats_a_missed_grant_only_to_the_same_program) {
  Program& leader = first_leader();
  EXPECT_FALSE(ask(join(n1, 2)).token);
  EXPECT_EQ(ask(leader).token, token);
}

TEST_F(LibrarySidecar, ignores_the_old_connection_of_a_program_that_has_reconnected) {
  Program& old = first_leader();
  Program& again = join(n1, 1);
  ask(old, {.is = names::ClaimState::over});
  EXPECT_EQ(renew(again).token, token);
}

TEST_F(LibrarySidecar, hands_over_as_soon_as_the_call_has_finished) {
  Program& leader = first_leader();
  Program& spare = join(n2, 2);
  const int wakeups = leader.wakeups;
  request_handover();
  EXPECT_FALSE(gets_turn(spare));
  EXPECT_GT(leader.wakeups, wakeups);
  expect_state("stopping", "is finishing its call");
  for (int second = 0; second < 19; ++second) {
    EXPECT_TRUE(renew(leader).end);
    EXPECT_EQ(leader.response.token, token);
    EXPECT_FALSE(gets_turn(spare, 1s));
  }
  report(leader, names::ClaimState::waits);
  EXPECT_TRUE(gets_turn(spare, next_poll));
  expect_state("waiting", "waiting as a spare for mail, which is on n2");
  EXPECT_THAT(log, Not(HasSubstr("which is on n1")));
}

TEST_F(LibrarySidecar, ends_the_turn_when_the_health_check_fails) {
  Program& leader = first_leader();
  Program& spare = join(n2, 2);
  is_ill = true;
  EXPECT_TRUE(cluster.run_until([&] { return !ask(spare).token && renew(leader).end; }, 1min));
}

TEST_F(LibrarySidecar, gives_a_sibling_a_new_token_when_the_leader_leaves) {
  Program& leader = first_leader();
  const Token first = token;
  report(leader, names::ClaimState::waits);
  report(leader, names::ClaimState::over);
  EXPECT_TRUE(gets_turn(join(n1, 2)));
  EXPECT_GT(token, first);
}

TEST_F(LibrarySidecar, stands_aside_for_3_s_when_a_program_yields) {
  Program& leader = first_leader();
  report(leader, names::ClaimState::waits);
  EXPECT_FALSE(gets_turn(join(n1, 2), 3s - moment));
  EXPECT_EQ(holder(), "");
  EXPECT_TRUE(gets_turn(leader, 2 * moment));
}

TEST_F(LibrarySidecar, waits_for_the_delay_of_a_program_that_disconnects) {
  first_leader().connection.reset();
  expect_state("failing", "disconnected without ending its turn");
  expect_turn_after_grant(join(n2, 2));
  EXPECT_THAT(store.text(), HasSubstr("lost-its-program"));
  EXPECT_THAT(get(n1, n1, "/metrics").body, HasSubstr(R"(name_failures_total{name="mail"} 1)"));
}

TEST_F(LibrarySidecar, stands_aside_for_3_s_after_an_unconfirmed_stop) {
  first_leader().connection.reset();
  const Instant end = held_until;
  Program& sibling = join(n1, 2);
  EXPECT_FALSE(gets_turn(sibling, end + 3s - moment - cluster.world.now()));
  EXPECT_EQ(holder(), "");
  cluster.run_for(2 * moment);
  EXPECT_EQ(holder(), "n1") << "expected the pause to end without another request";
  EXPECT_TRUE(gets_turn(sibling));
}

TEST_F(LibrarySidecar, does_not_stand_aside_if_the_store_has_cut_the_last_grant_short) {
  Program& leader = first_leader();
  store.cut_off.insert(n1.machine);
  while (renew(leader).lasts == 5s) cluster.run_for(100ms);
  leader.connection.reset();
  store.come_back();
  expect_turn_after_grant(join(n1, 2), moment);
}

TEST_F(LibrarySidecar, does_not_claim_the_service_while_it_releases_the_lease) {
  first_leader().connection.reset();
  log.clear();
  ASSERT_TRUE(cluster.run_until([this] { return holder().empty(); }, 1min));
  EXPECT_THAT(log, Not(HasSubstr("mail is on this machine")));
}

TEST_F(LibrarySidecar, does_not_report_a_frozen_program_as_running) {
  first_leader();
  cluster.run_for(5s);
  expect_state("stopping", "is finishing its call");
}

TEST_F(LibrarySidecar, shows_a_problem_without_ending_the_turn) {
  Program& leader = first_leader();
  EXPECT_TRUE(leader.hello.problems);
  leader.connection->send(wire::encode_line(names::Problem{"the task raised OSError", 2}));
  EXPECT_FALSE(renew(leader).end);
  EXPECT_THAT(log, HasSubstr("reported a problem: the task raised OSError"));
  EXPECT_THAT(get(n1, n1, "/metrics").body, HasSubstr(R"(name_healthy{name="mail"} 0)"));
  EXPECT_THAT(get(n1, n1, "/metrics").body, HasSubstr(R"(name_running{name="mail"} 1)"));
  EXPECT_EQ(get(n1, n1, "/healthz").status, 200U);
  leader.connection->send(wire::encode_line(names::Problem{"", 1}));
  expect_state("running", "mail is on this machine");
  EXPECT_THAT(get(n1, n1, "/metrics").body, HasSubstr(R"(name_failures_total{name="mail"} 3)"));
}

TEST_F(LibrarySidecar, does_not_take_a_block_for_a_stop) {
  ask(first_leader(), {.is = names::ClaimState::over, .blocks = true});
  expect_turn_after_grant(join(n2, 2));
}

TEST_F(LibrarySidecar, keeps_the_delay_within_the_lease_in_a_partition) {
  Program& leader = first_leader();
  store.cut_off.insert(n1.machine);
  const Instant asked_at = cluster.world.now();
  const Instant lease_end = asked_at + 1ms * status(n1).lease_ms.value();
  while (renew(leader).lasts > 0s) cluster.run_for(100ms);
  EXPECT_LT(std::chrono::abs(held_until - lease_end), 10ms);
  report(leader, names::ClaimState::waits);
  store.come_back();
  EXPECT_TRUE(gets_turn(leader, next_poll))
      << "expected no pause, because the program did not yield";
  EXPECT_THAT(store.text(), HasSubstr("could-not-renew"));
  EXPECT_THAT(log, HasSubstr("the lease was not renewed in time"));
}

TEST_F(LibrarySidecar, begins_no_turn_with_a_lease_that_is_running_out) {
  Program& leader = first_leader();
  store.cut_off.insert(n1.machine);
  cluster.run_for(16s);
  EXPECT_FALSE(ask(leader).token);
}

TEST_F(LibrarySidecar, keeps_the_turn_when_the_record_is_deleted) {
  Program& leader = first_leader();
  store.overwrite("");
  EXPECT_FALSE(cluster.run_until([&] { return renew(leader).lasts < 5s; }, 1min));
}

TEST_F(LibrarySidecar, tells_a_finishing_program_that_another_machine_has_taken_over) {
  Program& leader = first_leader();
  n1.keeper->take_signal(SIGTERM);
  cluster.run_for(moment);
  store.overwrite(
      elector::to_text({.holder = "n3.1", .token = Token{token.value + 1}, .ttl = 40s}));
  cluster.run_for(moment);
  EXPECT_TRUE(renew(leader).superseded);
  EXPECT_FALSE(leader.response.token);
}

TEST_F(LibrarySidecar, keeps_an_http_hold_after_a_confirmed_stop) {
  Program& leader = first_leader();
  held_until = {};
  ASSERT_GT(hold(), 0s);
  report(leader, names::ClaimState::over);
  expect_turn_after_grant(join(n2, 2));
}

TEST_F(LibrarySidecar, exits_and_releases_only_after_the_call_has_finished) {
  Program& leader = first_leader();
  Program& spare = join(n2, 2);
  n1.keeper->take_signal(SIGTERM);
  EXPECT_FALSE(gets_turn(spare, 18s));
  EXPECT_THAT(log, HasSubstr("stopping the runner once the program has finished its call"));
  report(leader, names::ClaimState::over);
  EXPECT_TRUE(gets_turn(spare, next_poll));
  EXPECT_TRUE(cluster.run_until([this] { return !n1.lives(); }, moment));
}

TEST_F(LibrarySidecar, keeps_a_grant_when_the_keeper_dies) {
  first_leader();
  n1.kill_keeper();
  expect_turn_after_grant(join(n2, 2));
}

TEST_F(LibrarySidecar, keeps_a_grant_when_the_runner_dies) {
  first_leader();
  n1.kill();
  expect_turn_after_grant(join(n2, 2), 15s + next_poll);
}

TEST_F(LibrarySidecar, keeps_a_grant_when_it_restarts) {
  first_leader();
  n1.kill_both();
  n1.start();
  cluster.run_for(moment);
  EXPECT_FALSE(renew(join(n1, 1)).token);
  expect_state("stopping", "is finishing its call");
  expect_turn_after_grant(join(n1, 2), 15s + next_poll);
  EXPECT_THAT(log, HasSubstr("an earlier sidecar on this machine"));
}

}  // namespace
}  // namespace duckduckgoose::runner::testing
