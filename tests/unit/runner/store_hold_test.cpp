#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>
#include <string>

#include "sidecars.hpp"

namespace duckduckgoose::runner::testing {
namespace {

using ::testing::HasSubstr;
using StoreHold = Sidecars;

TEST_F(StoreHold, is_granted_only_by_the_holder_and_both_runners_name_it) {
  start();
  const wire::StoreStatus goose = status(n1, "?hold=500");
  const wire::StoreStatus duck = status(n2, "?hold=500");
  EXPECT_EQ(goose.mode, wire::Mode::goose);
  EXPECT_EQ(goose.held_for_ms, 500U);
  EXPECT_EQ(duck.mode, wire::Mode::duck);
  EXPECT_EQ(duck.held_for_ms, 0U);
  for (const wire::StoreStatus& it : {goose, duck}) {
    EXPECT_EQ(it.goose.value().address, "n1");
    EXPECT_EQ(it.token, elector::parse_record(store.text()).value().token);
  }
  EXPECT_EQ(get(n2, n1, "/names/mail/goose").status, 200U);
  EXPECT_EQ(get(n1, n2, "/names/mail/goose").status, 503U);
  EXPECT_THAT(get(n1, n2, "/names/mail/goose").body, HasSubstr("mail is on n1"));
}

TEST_F(StoreHold, is_refused_with_a_cause_while_the_record_is_new) {
  n1.start();
  cluster.run_for(1s);
  EXPECT_EQ(hold(), 0s);
  EXPECT_THAT(get(n1, n1, "/names/mail/status").body, HasSubstr(R"("goose":null)"));
  EXPECT_THAT(get(n1, n1, "/names/mail/goose").body, HasSubstr("the lease record for mail is new"));
}

TEST_F(StoreHold, is_refused_for_another_machine_another_service_or_an_invalid_time) {
  start();
  EXPECT_EQ(get(n2, n1, "/names/mail/status?hold=3000").status, 403U);
  EXPECT_EQ(get(n1, n1, "/names/other/status?hold=3000").status, 404U);
  EXPECT_EQ(get(n1, n1, "/names/mail/status?hold=3s").status, 400U);
  EXPECT_EQ(get(n1, n1, "/names/mail/status?hold=3000", net::Method::head).status, 200U);
  n1.keeper->take_signal(SIGTERM);
  EXPECT_TRUE(n2_takes_over_within(moment)) << "expected none of the requests to delay the release";
}

TEST_F(StoreHold, lasts_at_most_a_quarter_of_the_lease) {
  start();
  EXPECT_EQ(hold(), 3675ms) << "expected 3.75 s, less the margin for clock drift";
}

TEST_F(StoreHold, lasts_at_most_5_s) {
  n1.settings.external_store->ttl = 1min;
  start();
  EXPECT_EQ(hold(), 4900ms);
}

TEST_F(StoreHold, never_outlasts_the_lease) {
  n1.settings.workload->grace = 1s;
  start();
  store.cut_off.insert(n1.machine);
  const Instant lease_end = cluster.world.now() + 1ms * status(n1).lease_ms.value();
  while (hold() > 0s) cluster.run_for(100ms);
  EXPECT_GT(held_until, lease_end - moment);
  EXPECT_LE(held_until, lease_end);
}

TEST_F(StoreHold, delays_the_release_after_a_lapse) {
  start();
  store.cut_off.insert(n1.machine);
  while (hold() > 0s) cluster.run_for(100ms);
  const std::string before = store.text();
  store.come_back();
  EXPECT_FALSE(cluster.run_until(
      [&] {
        return elector::parse_record(store.text())->holder != elector::parse_record(before)->holder;
      },
      held_until - cluster.world.now()));
}

TEST_F(StoreHold, delays_a_handover) {
  start();
  hold();
  hold(1ms);
  request_handover();
  expect_takeover_when_hold_ends();
}

TEST_F(StoreHold, is_refused_once_a_handover_has_begun) {
  n1.settings.workload->programs.command = {"mail"};
  start();
  request_handover();
  cluster.run_for(moment);
  EXPECT_EQ(status(n1).mode, wire::Mode::goose) << "expected the command to be stopping";
  EXPECT_EQ(hold(), 0s);
}

TEST_F(StoreHold, delays_the_handover_after_a_failed_health_check) {
  start();
  is_ill = true;
  while (hold() > 0s) cluster.run_for(100ms);
  expect_takeover_when_hold_ends();
}

TEST_F(StoreHold, delays_the_exit_of_a_runner_that_is_stopped) {
  start();
  hold();
  n1.keeper->take_signal(SIGTERM);
  cluster.run_for(held_until - cluster.world.now());
  EXPECT_EQ(hold(), 0s);
  expect_takeover_when_hold_ends();
}

TEST_F(StoreHold, survives_the_death_of_the_runner) {
  start();
  hold();
  n1.kill();
  expect_takeover_when_hold_ends();
}

TEST_F(StoreHold, survives_the_death_of_the_keeper) {
  start();
  hold();
  n1.kill_keeper();
  expect_takeover_when_hold_ends();
}

TEST_F(StoreHold, survives_a_restart_of_the_sidecar_and_a_stop) {
  start();
  hold();
  restart_sidecar();
  n1.keeper->take_signal(SIGTERM);
  expect_takeover_when_hold_ends();
}

TEST_F(StoreHold, survives_a_restart_of_the_sidecar_and_a_crash) {
  start();
  hold();
  restart_sidecar();
  n1.kill();
  expect_takeover_when_hold_ends();
}

TEST_F(StoreHold, survives_a_restart_of_the_sidecar_with_a_shorter_lease) {
  n1.settings.external_store->ttl = 1min;
  start();
  hold();
  n1.settings.external_store->ttl = 15s;
  restart_sidecar();
  n1.keeper->take_signal(SIGTERM);
  expect_takeover_when_hold_ends();
}

TEST_F(StoreHold, is_not_assumed_by_a_restarted_runner_with_a_command) {
  n1.settings.workload->programs.command = {"mail"};
  start();
  restart_sidecar();
  n1.kill();
  EXPECT_TRUE(n2_takes_over_within(moment));
}

}  // namespace
}  // namespace duckduckgoose::runner::testing
