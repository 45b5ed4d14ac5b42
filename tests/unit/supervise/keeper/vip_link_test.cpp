#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>

#include <optional>

#include "vip_fixture.hpp"

namespace duckduckgoose::keeper {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

/// A fixture in which the test plays NetworkManager.
struct ManagedLink : AddressesOfKeeper {
  void lose_carrier() { world.addresses.links_down = {0}; }
  void regain_carrier() { world.addresses.links_down.clear(); }
  void flush() {
    world.addresses.unconfigured = {0};
    world.addresses.remove(0, "10.0.0.5");
  }
  void configure() { world.addresses.unconfigured.clear(); }

  void begin_turn() {
    if (!holder) holder.emplace(clock, settings);
    holder->acquire({});
    run_for(100ms);
  }
  void run_for(Duration time) {
    for (const Duration end = at + time; at < end; at += 100ms) maintain(*holder, at);
  }
  [[nodiscard]] bool is_set() const { return world.addresses.is_set(0, "10.0.0.5"); }
  [[nodiscard]] bool is_unplugged() {
    bool result = false;
    world.call(keeper, [&] { result = holder->is_unplugged(); });
    return result;
  }
  /// Begins a turn on a working link, which then loses its carrier and its addresses.
  void begin_turn_and_lose_link() {
    begin_turn();
    lose_carrier();
    run_for(6s);
    EXPECT_TRUE(is_set()) << "expected a lost carrier alone to leave the address in place";
    flush();
    had_it.clear();
    run_for(10s);
  }
  void begin_turn_without_link() {
    lose_carrier();
    flush();
    begin_turn();
  }

  os::Workload settings = workload(true);
  os::VirtualAddress& address = settings.addresses.front();
  std::optional<VipHolder> holder;
  Duration at{0};
};

TEST_F(ManagedLink, gets_its_address_back_only_after_its_own_and_announces_it) {
  begin_turn_and_lose_link();
  regain_carrier();
  run_for(10min);
  EXPECT_THAT(had_it, IsEmpty());
  configure();
  int announcements = 0;
  world.addresses.on_announcement = [&](std::size_t) { announcements += is_set() ? 1 : 0; };
  for (const Duration end = at + 1100ms; at < end && !is_set();) run_for(100ms);
  EXPECT_THAT(had_it, ElementsAre(true));
  run_for(100ms);
  EXPECT_EQ(announcements, 2);
}

TEST_F(ManagedLink, gets_an_address_with_a_prefix_back_soon_even_without_one_of_its_own) {
  address.prefix = 24;
  begin_turn_and_lose_link();
  regain_carrier();
  run_for(1500ms);
  EXPECT_FALSE(is_set());
  run_for(3s);
  EXPECT_TRUE(is_set());
}

TEST_F(ManagedLink, is_left_alone_if_it_was_flushed_just_before_its_carrier_returned) {
  address.prefix = 24;
  begin_turn();
  lose_carrier();
  run_for(6s);
  flush();
  regain_carrier();
  run_for(1500ms);
  EXPECT_FALSE(is_set());
}

TEST_F(ManagedLink, is_left_alone_while_its_addresses_are_being_removed_one_by_one) {
  begin_turn();
  lose_carrier();
  world.addresses.remove(0, "10.0.0.5");
  run_for(5s);
  EXPECT_FALSE(is_set());
}

TEST_F(ManagedLink, counts_as_unplugged_from_the_loss_of_its_addresses_until_they_return) {
  begin_turn();
  lose_carrier();
  run_for(2s);
  EXPECT_FALSE(is_unplugged());
  flush();
  EXPECT_TRUE(is_unplugged());
  regain_carrier();
  run_for(5s);
  EXPECT_TRUE(is_unplugged());
  configure();
  run_for(1100ms);
  EXPECT_FALSE(is_unplugged());
}

TEST_F(ManagedLink, does_not_count_as_unplugged_with_carrier_if_there_is_a_hook) {
  settings.on_goose = "true";
  begin_turn_and_lose_link();
  EXPECT_TRUE(is_unplugged());
  regain_carrier();
  run_for(5s);
  EXPECT_FALSE(is_set() || is_unplugged());
}

// When an interface is set down, the kernel removes only its IPv6 addresses.
TEST_F(ManagedLink, counts_as_unplugged_if_it_has_lost_only_one_of_two_addresses) {
  settings.addresses.push_back({.text = "10.0.0.6", .interface = "eth0", .is_guarded = true});
  begin_turn_and_lose_link();
  EXPECT_TRUE(is_unplugged());
}

TEST_F(ManagedLink, does_not_count_as_unplugged_while_another_link_works) {
  settings.addresses.push_back({.text = "10.0.0.6", .interface = "reliable", .is_guarded = true});
  begin_turn_and_lose_link();
  EXPECT_FALSE(is_unplugged());
}

TEST_F(ManagedLink, delays_a_turn_until_it_is_configured) {
  begin_turn_without_link();
  run_for(10s);
  regain_carrier();
  run_for(10s);
  EXPECT_FALSE(holder->has_addresses() || is_set());
  configure();
  run_for(100ms);
  EXPECT_TRUE(holder->has_addresses() && is_set());
}

TEST_F(ManagedLink, delays_the_turn_of_a_service_even_if_it_has_a_health_check) {
  settings.health_check = "true";
  is_granted_by_goose = true;
  begin_turn_without_link();
  EXPECT_FALSE(holder->has_addresses());
}

TEST_F(ManagedLink, does_not_delay_the_health_check_that_would_move_the_goose) {
  settings.health_check = "true";
  begin_turn_without_link();
  run_for(10s);
  EXPECT_TRUE(holder->has_addresses());
  EXPECT_FALSE(is_set());
}

TEST_F(ManagedLink, does_not_delay_a_turn_that_has_an_address_on_another_interface) {
  settings.addresses.push_back({.text = "10.0.0.6", .interface = "bridge", .is_guarded = true});
  begin_turn_without_link();
  EXPECT_TRUE(holder->has_addresses() && world.addresses.is_set(0, "10.0.0.6"));
  EXPECT_FALSE(is_set());
}

TEST_F(ManagedLink, gets_the_first_address_without_carrier_if_it_has_one_of_its_own) {
  lose_carrier();
  begin_turn();
  EXPECT_TRUE(is_set());
}

TEST_F(ManagedLink, gets_the_first_address_if_it_has_carrier_but_no_address) {
  flush();
  begin_turn();
  EXPECT_TRUE(is_set());
}

TEST_F(ManagedLink, gets_the_first_address_if_it_is_administratively_down) {
  address.interface = "disabled";
  begin_turn_without_link();
  EXPECT_TRUE(is_set());
}

TEST_F(ManagedLink, gets_the_first_address_if_a_hook_might_configure_it) {
  settings.on_goose = "true";
  begin_turn_without_link();
  EXPECT_TRUE(is_set());
}

TEST_F(ManagedLink, gets_the_first_address_of_a_later_turn_if_a_hook_might_configure_it) {
  settings.on_goose = "true";
  begin_turn_and_lose_link();
  EXPECT_FALSE(is_set());
  world.call(keeper, [&] { EXPECT_TRUE(holder->release()); });
  begin_turn();
  EXPECT_TRUE(is_set());
}

TEST_F(ManagedLink, always_gets_the_address_if_it_is_a_bridge) {
  address.interface = "bridge";
  begin_turn_without_link();
  EXPECT_TRUE(is_set());
  flush();
  run_for(1100ms);
  EXPECT_TRUE(is_set());
}

TEST_F(ManagedLink, excuses_a_rejected_ipv6_address_only_until_it_has_been_up_for_a_while) {
  address.family = AF_INET6;
  begin_turn();
  lose_carrier();
  world.addresses.cannot_add = {0};
  run_for(10s);
  regain_carrier();
  run_for(1500ms);
  EXPECT_FALSE(try_maintain(*holder, at + 3s));
}

TEST_F(ManagedLink, does_not_excuse_a_rejected_ipv4_address) {
  begin_turn();
  lose_carrier();
  world.addresses.cannot_add = {0};
  EXPECT_FALSE(try_maintain(*holder, 1s));
}

TEST_F(ManagedLink, does_not_excuse_a_rejected_address_that_another_program_has_configured) {
  address.family = AF_INET6;
  begin_turn();
  lose_carrier();
  world.addresses.cannot_add = world.addresses.conflicting = {0};
  EXPECT_FALSE(try_maintain(*holder, 1s));
}

TEST_F(ManagedLink, does_not_excuse_a_rejected_address_if_it_was_deleted) {
  address.family = AF_INET6;
  address.interface = "missing";
  begin_turn();
  lose_carrier();
  flush();
  world.addresses.cannot_add = {0};
  EXPECT_FALSE(try_maintain(*holder, 1s));
}

}  // namespace
}  // namespace duckduckgoose::keeper
