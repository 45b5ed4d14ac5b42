#include "supervise/keeper/vip_holder.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <vector>

#include "supervise/keeper_core/vip_timing.hpp"
#include "vip_fixture.hpp"

namespace duckduckgoose::keeper {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

TEST_F(AddressesOfKeeper, are_removed_if_the_lease_expired_while_they_were_being_added) {
  on_change = [this] { clock.time += 1s; };  // simulates a stall of this process
  VipHolder addresses{clock, workload(false)};
  addresses.acquire({});
  maintain(addresses, 0s);
  EXPECT_THAT(had_it, ElementsAre(true, false));
  EXPECT_FALSE(addresses.has_addresses());
}

TEST_F(AddressesOfKeeper, are_announced_again_when_their_interface_comes_back_up) {
  int announcements = 0;
  world.addresses.on_announcement = [&](std::size_t /*machine*/) { ++announcements; };
  VipHolder addresses{clock, workload(true)};
  addresses.acquire({});
  const auto announcements_between = [&](Duration from, Duration until) {
    announcements = 0;
    for (Duration at = from; at < until; at += 100ms) maintain(addresses, at);
    return announcements;
  };
  world.addresses.links_down = {0};
  announcements_between(0s, 15s);
  world.addresses.links_down.clear();
  EXPECT_GE(announcements_between(15s, 17500ms), 3);
  announcements_between(17500ms, 30s);
  EXPECT_LE(announcements_between(30s, 45s), 10)
      << "expected only the periodic announcements, at least 1.5 s apart";
}

TEST_F(AddressesOfKeeper, are_blocked_after_half_a_promise_without_a_renewal) {
  VipHolder addresses{clock, workload(true)};
  addresses.acquire({});
  maintain(addresses, 0ms);
  maintain(addresses, 100ms);
  world.run_until(began + 599ms);
  EXPECT_THAT(had_it, ElementsAre(true));
  world.run_until(began + 601ms);
  EXPECT_THAT(had_it, ElementsAre(true, false));
  maintain(addresses, 700ms);
  EXPECT_THAT(had_it, ElementsAre(true, false, true));
}

TEST_F(AddressesOfKeeper, are_not_renewed_when_the_lease_is_about_to_expire) {
  VipHolder addresses{clock, workload(true)};
  addresses.acquire({});
  maintain(addresses, 0ms);
  maintain(addresses, 400ms, 500ms);
  world.run_until(began + 501ms);
  EXPECT_THAT(had_it, ElementsAre(true, false));
}

TEST_F(AddressesOfKeeper, are_reopened_and_announced_as_soon_as_the_lease_is_renewed) {
  VipHolder addresses{clock, workload(true)};
  addresses.acquire({});
  for (Duration at{0}; at <= 3s; at += 100ms) maintain(addresses, at, 1900ms);
  maintain(addresses, 4400ms, 500ms);
  EXPECT_THAT(had_it, ElementsAre(true, false));
  int announcements = 0;
  world.addresses.on_announcement = [&](std::size_t /*machine*/) { ++announcements; };
  maintain(addresses, 4401ms, 1900ms);
  EXPECT_EQ(announcements, 1);
  EXPECT_THAT(had_it, ElementsAre(true, false, true));
}

// The lifetime of the address is much shorter than a long promise.
TEST_F(AddressesOfKeeper, are_renewed_in_time_even_with_a_long_promise) {
  VipHolder addresses{clock, workload(true)};
  addresses.acquire({});
  maintain(addresses, 0s, 59s, 60s);
  for (int turn = 0; turn < 100; ++turn) {
    maintain(addresses, *addresses.wake_at() - began, 59s, 60s);
    world.call(keeper, [&] { static_cast<void>(addresses.probe_result()); });
  }
  EXPECT_GT(clock.time, began + 30s);
  EXPECT_THAT(had_it, ElementsAre(true));
}

/// A fixture in which the lease is no longer renewed, and the keeper wakes up as rarely as
/// possible.
struct AddressesInLastLease : AddressesOfKeeper, testing::WithParamInterface<Duration> {
  /// Returns how much of the lease remains when the address goes down.
  Duration left_at_end(bool is_guarded) {
    const Duration promise = GetParam();
    std::optional<Instant> gone_at;
    on_change = [&] { gone_at = had_it.back() ? gone_at : gone_at.value_or(world.now()); };
    VipHolder addresses{clock, workload(is_guarded)};
    addresses.acquire({});
    for (Duration at{0}; at < promise;) {
      maintain(addresses, at, promise - at, promise);
      world.call(keeper, [&] { static_cast<void>(addresses.probe_result()); });
      at = std::min(*addresses.wake_at() - began, at + keeper::poll_interval(promise));
    }
    world.run_until(began + promise + 10s);
    return began + promise - gone_at.value();
  }
};

TEST_P(AddressesInLastLease, stay_up_until_sigterm_is_due_but_not_past_the_lease) {
  const Duration left = left_at_end(true);
  EXPECT_GT(left, 0s);
  EXPECT_LT(left, std::min<Duration>(keeper::grace_default(GetParam()), 500ms));
}

TEST_P(AddressesInLastLease, go_down_close_to_lease_expiry_without_an_nftables_guard) {
  const Duration left = left_at_end(false);
  EXPECT_GE(left, -keeper::address_linger(GetParam()));
  EXPECT_LT(left, 1400ms);
}

INSTANTIATE_TEST_SUITE_P(Promises, AddressesInLastLease,
                         testing::Values(1s, 2s, 5s, 10s, 60s, 10min));

// If the lease is too short to renew the addresses, an immediate wake-up would make the keeper spin
// in a busy loop.
TEST_F(AddressesOfKeeper, do_not_cause_a_busy_loop_if_the_lease_is_too_short_to_renew_them) {
  VipHolder addresses{clock, workload(true)};
  addresses.acquire({});
  maintain(addresses, 0ms, 500ms);
  EXPECT_EQ(addresses.wake_at(), std::nullopt);
  maintain(addresses, 100ms);
  for (int turn = 0; turn < 4; ++turn) maintain(addresses, 1500ms, 500ms);
  EXPECT_GT(*addresses.wake_at(), clock.time);
}

TEST_F(AddressesOfKeeper, are_restored_and_guarded_again_if_the_nftables_rules_are_removed) {
  VipHolder addresses{clock, workload(true)};
  addresses.acquire({});
  maintain(addresses, 0ms);
  world.addresses.remove_guard(0, "10.0.0.5");
  maintain(addresses, 1s);
  EXPECT_TRUE(world.addresses.is_guarded(0, "10.0.0.5"));
  EXPECT_TRUE(addresses.has_addresses());
}

TEST_F(AddressesOfKeeper, are_kept_if_one_renewal_of_their_rules_fails_but_it_is_reported) {
  VipHolder addresses{clock, workload(true)};
  addresses.acquire({});
  maintain(addresses, 0ms);
  maintain(addresses, 400ms);
  EXPECT_FALSE(addresses.take_refusal());
  world.addresses.cannot_open = {0};
  maintain(addresses, 700ms);
  EXPECT_THAT(addresses.take_refusal().value().message, HasSubstr("the frame was not sent"));
  world.addresses.cannot_open.clear();
  maintain(addresses, 800ms);
  EXPECT_EQ(addresses.take_refusal().value().message, "");
  maintain(addresses, 900ms);
  EXPECT_FALSE(addresses.take_refusal());
  EXPECT_THAT(had_it, ElementsAre(true));
}

// The rules lapse 10 s after their last renewal, which would leave the addresses unguarded.
TEST_F(AddressesOfKeeper, are_given_up_once_their_rules_have_closed_and_cannot_be_renewed) {
  VipHolder addresses{clock, workload(true)};
  addresses.acquire({});
  maintain(addresses, 0ms);
  world.addresses.cannot_open = {0};
  EXPECT_TRUE(try_maintain(addresses, 400ms));
  EXPECT_FALSE(try_maintain(addresses, 500ms));
  EXPECT_FALSE(addresses.has_addresses());
}

TEST_F(AddressesOfKeeper, are_not_added_if_their_rules_cannot_be_opened) {
  VipHolder addresses{clock, workload(true)};
  addresses.acquire({});
  maintain(addresses, 0ms);
  world.call(keeper, [&] { EXPECT_TRUE(addresses.release()); });
  world.addresses.cannot_open = {0};
  addresses.acquire({});
  EXPECT_FALSE(try_maintain(addresses, 100ms));
  EXPECT_FALSE(world.addresses.is_set(0, "10.0.0.5"));
}

// Without a new announcement, neighbours would keep sending traffic to the machine that held the
// addresses in the meantime.
TEST_F(AddressesOfKeeper, are_announced_each_time_they_are_added) {
  VipHolder addresses{clock, workload(true)};
  for (const Duration came : {0s, 10s}) {
    addresses.acquire({});
    maintain(addresses, came, 9s, 10s);
    EXPECT_EQ(addresses.wake_at(), clock.time + 100ms)
        << "expected a wake-up in 100 ms for the next announcement";
    for (Duration at = came; at < came + 4s; at += 100ms) maintain(addresses, at, 9s, 10s);
    world.call(keeper, [&] { EXPECT_TRUE(addresses.release()); });
  }
}

TEST_F(AddressesOfKeeper, are_announced_4_times_within_3_s_and_then_at_least_every_2_s) {
  std::vector<Duration> times;
  world.addresses.on_announcement = [&](std::size_t) { times.push_back(clock.time - began); };
  VipHolder addresses{clock, workload(true)};
  addresses.acquire({});
  for (Duration at{0}; at < 140s; at += 100ms) maintain(addresses, at);
  ASSERT_GE(times.size(), 72U);
  EXPECT_THAT(std::vector(times.begin(), times.begin() + 4), ElementsAre(0s, 100ms, 1100ms, 3s));
  for (std::size_t i = 4; i < times.size(); ++i) {
    EXPECT_GE(times[i] - times[i - 1], 1500ms);
    EXPECT_LE(times[i] - times[i - 1], 2s);
  }
}

// The switch drops any frame that follows within 100 ms of the last one that it forwarded.
TEST(Announcements, of_every_address_get_through_a_switch_that_limits_arp) {
  constexpr std::size_t count = 64;
  Announcements announcements{count, 1};
  announcements.restart(Instant{});
  std::set<std::size_t> immediate;
  std::set<std::size_t> forwarded;
  Instant free_at{};
  for (Instant now{}; now < Instant{60s}; now = announcements.next_at()) {
    for (std::size_t i = 0; i < count; ++i) {
      if (!announcements.take_due(i, now)) continue;
      if (now == Instant{}) immediate.insert(i);
      if (now < free_at) continue;
      forwarded.insert(i);
      free_at = now + 100ms;
    }
  }
  EXPECT_EQ(immediate.size(), count);
  EXPECT_EQ(forwarded.size(), count);
}

TEST(Announcements, spread_their_first_repeats_evenly) {
  Announcements announcements{2, 1};
  announcements.restart(Instant{});
  std::vector<Duration> times;
  for (Instant now{}; now <= Instant{3s}; now = announcements.next_at()) {
    for (std::size_t i = 0; i < 2; ++i) {
      if (announcements.take_due(i, now)) times.push_back(now.time_since_epoch());
    }
  }
  EXPECT_THAT(times, ElementsAre(0s, 0s, 50ms, 100ms, 600ms, 1100ms, 2050ms, 3s));
}

// Each address is removed behind the keeper's back, so its return shows when it was renewed.
TEST_F(AddressesOfKeeper, are_renewed_a_few_at_a_time_but_each_once_a_second) {
  os::Workload many = workload(true);
  for (int i = 101; i < 164; ++i)
    many.addresses.push_back({.text = "10.0.0." + std::to_string(i), .is_guarded = true});
  VipHolder addresses{clock, many};
  addresses.acquire({});
  maintain(addresses, 0ms);
  EXPECT_EQ(had_it.size(), 64U);
  for (const Duration second : {0s, 1s, 2s}) {
    for (const os::VirtualAddress& it : many.addresses) world.addresses.remove(0, it.text);
    std::ptrdiff_t renewed = 0;
    for (Duration at = second + 100ms; at <= second + 1s; at += 100ms) {
      had_it.clear();
      maintain(addresses, at);
      EXPECT_LE(std::ranges::count(had_it, true), 7);
      renewed += std::ranges::count(had_it, true);
    }
    EXPECT_EQ(renewed, 64);
  }
}

TEST_F(AddressesOfKeeper, wake_the_keeper_as_soon_as_the_first_of_them_needs_a_renewal) {
  VipHolder addresses{clock, two_addresses()};
  addresses.acquire({});
  maintain(addresses, 0ms, 1900ms);
  maintain(addresses, 100ms, 1900ms);
  EXPECT_EQ(addresses.wake_at(), began + 500ms);
}

// The second address is removed behind the keeper's back, so its return shows that it was renewed.
TEST_F(AddressesOfKeeper, are_all_included_in_the_last_renewal_of_a_lease) {
  VipHolder addresses{clock, two_addresses()};
  addresses.acquire({});
  const Duration left = lease_at_last_renewal(1s, true);
  maintain(addresses, 0ms, left + 200ms);
  world.addresses.remove(0, "10.0.0.6");
  maintain(addresses, 200ms, left);
  EXPECT_TRUE(world.addresses.is_set(0, "10.0.0.6"));
}

// The kernel can reset the connections to an IPv4 address only while the address is assigned.
TEST_F(AddressesOfKeeper, stay_assigned_until_the_connections_to_all_of_them_are_reset) {
  VipHolder addresses{clock, two_addresses()};
  addresses.acquire({});
  maintain(addresses, 0ms);
  world.call(keeper, [&] { EXPECT_TRUE(addresses.release()); });
  world.addresses.keep(1, "10.0.0.5", 1min);
  Duration at = 1ms;
  for (; at < os::VipRelease::timeout; at += 1ms) maintain(addresses, at);
  EXPECT_TRUE(world.addresses.is_set(0, "10.0.0.6"));
  for (; at < 2 * os::VipRelease::timeout; at += 1ms) maintain(addresses, at);
  EXPECT_FALSE(world.addresses.is_set(0, "10.0.0.5") || world.addresses.is_set(0, "10.0.0.6"));
}

TEST_F(AddressesOfKeeper, are_probed_and_the_one_that_another_machine_has_is_reported) {
  world.addresses.keep(1, "10.0.0.6", 1min);
  VipHolder addresses{clock, two_addresses()};
  addresses.acquire({});
  for (Duration at{0}; at <= 1500ms; at += 100ms) maintain(addresses, at);
  std::optional<AddressProbed> result;
  world.call(keeper, [&] { result = addresses.probe_result(); });
  EXPECT_EQ(result.value().conflict.value().index, 1U);
}

TEST_F(AddressesOfKeeper, stay_open_when_their_rules_are_replaced_for_a_new_promise) {
  VipHolder addresses{clock, workload(true)};
  addresses.acquire({});
  maintain(addresses, 0ms);
  maintain(addresses, 10ms, 3900ms, 2s);
  EXPECT_TRUE(had_it.back());
}

// Another machine might have taken over the addresses while this machine was frozen.
TEST_F(AddressesOfKeeper, are_not_announced_after_the_lease_has_expired) {
  int announcements = 0;
  world.addresses.on_announcement = [&](std::size_t) { ++announcements; };
  VipHolder addresses{clock, workload(true)};
  addresses.acquire({});
  maintain(addresses, 0s);
  maintain(addresses, 5s, -4s);
  EXPECT_EQ(announcements, 1);
}

/// Another machine's kernel keeps the address for longer than it should.
TEST_F(AddressesOfKeeper, are_not_added_while_another_machine_responds_to_probes) {
  world.addresses.keep(1, "10.0.0.5", 1min);
  VipHolder addresses{clock, workload(false)};
  addresses.acquire({.free_at = began + 1450ms, .surely_free_at = began + 6s});
  for (Duration at{0}; at < 3s; at += 10ms) maintain(addresses, at);
  EXPECT_FALSE(addresses.has_addresses());
  world.addresses.remove(1, "10.0.0.5");
  for (Duration at = 3s; at < 3050ms; at += 10ms) maintain(addresses, at);
  EXPECT_TRUE(addresses.has_addresses());
}

TEST_F(AddressesOfKeeper, are_probed_less_often_the_more_there_are) {
  world.addresses.keep(1, "10.0.0.5", 1min);
  os::Workload many = workload(false);
  many.addresses.resize(64, {.text = "10.0.0.6"});
  VipHolder addresses{clock, many};
  addresses.acquire({.free_at = began, .surely_free_at = began + 1s});
  std::vector<Duration> times;
  for (Duration at{0}; !addresses.has_addresses(); at = *addresses.wake_at() - began) {
    maintain(addresses, at);
    times.push_back(at);
  }
  EXPECT_THAT(times, ElementsAre(0s, 20ms, 650ms, 670ms, 980ms, 1s));
}

TEST_F(AddressesOfKeeper, are_added_after_the_linger_time_if_no_probe_is_answered) {
  VipHolder addresses{clock, workload(false)};
  addresses.acquire({.free_at = began + 1450ms, .surely_free_at = began + 6s});
  for (Duration at{0}; at <= 1440ms; at += 10ms) maintain(addresses, at);
  EXPECT_FALSE(addresses.has_addresses());
  maintain(addresses, 1450ms);
  EXPECT_TRUE(addresses.has_addresses());
}

TEST_F(AddressesOfKeeper, are_added_eventually_even_if_another_machine_answers_every_probe) {
  world.addresses.keep(1, "10.0.0.5", 1min);
  VipHolder addresses{clock, workload(false)};
  addresses.acquire({.free_at = began + 1450ms, .surely_free_at = began + 6s});
  for (Duration at{0}; at <= 6s; at += 10ms) maintain(addresses, at);
  EXPECT_TRUE(addresses.has_addresses());
}

TEST_F(AddressesOfKeeper, wait_for_the_next_holder_each_time_they_are_released) {
  os::VipRelease release{workload(false).addresses};
  for (const Instant at : {began, began + 1s}) {
    world.addresses.keep(0, "10.0.0.5", 1min);
    world.call(keeper, [&] {
      EXPECT_TRUE(release.begin(at));
      release.resume(at + os::VipRelease::timeout - 1ms);
      EXPECT_TRUE(release.is_in_progress());
      release.resume(at + os::VipRelease::timeout);
    });
    EXPECT_FALSE(world.addresses.is_set(0, "10.0.0.5"));
  }
}

}  // namespace
}  // namespace duckduckgoose::keeper
