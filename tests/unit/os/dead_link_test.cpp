#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <chrono>
#include <string>
#include <thread>

#include "children.hpp"
#include "network_namespace.hpp"
#include "os/clock.hpp"
#include "os/vip/virtual_address.hpp"

namespace duckduckgoose::os {
namespace {

using namespace std::chrono_literals;

/// An interface without carrier that has a virtual IP of each family.
struct Unplugged {
  Unplugged() {
    shell("ip link add dead up type veth peer name switch");
    wait_until([this] { return is_link_down(addresses[0]); });
    for (const VirtualAddress& it : addresses) EXPECT_TRUE(renew_address(it, 60s));
  }
  ~Unplugged() { shell("ip link del dead"); }
  Unplugged(const Unplugged&) = delete;
  Unplugged& operator=(const Unplugged&) = delete;

  std::array<VirtualAddress, 2> addresses{*parse_virtual_address("10.0.3.1/24@dead"),
                                          *parse_virtual_address("fd03::1/64@dead")};
};

/// Renews the address if it is present, as the keeper does, and returns whether it was.
bool renew_if_listed(const VirtualAddress& address) {
  const AddressCache cache;
  if (!has_address(address, cache)) return false;
  EXPECT_TRUE(renew_address(address, 1h, cache));
  return true;
}

/// The kernel's timestamps change only every 10 ms.
void renew_until_the_next_timestamp(const VirtualAddress& address) {
  for (const Instant end = now() + 25ms; now() < end;) ASSERT_TRUE(renew_if_listed(address));
}

TEST(DeadLink, keeps_an_address_that_is_renewed) {
  in_network_namespace([] {
    const Unplugged link;
    for (const VirtualAddress& it : link.addresses) {
      renew_until_the_next_timestamp(it);
      shell("ip address show to " + it.text + " | grep -q 'valid_lft 3...sec'");
    }
  });
}

TEST(DeadLink, reports_a_renewal_that_the_kernel_rejects) {
  in_network_namespace([] {
    const Unplugged link;
    for (const VirtualAddress& it : link.addresses) EXPECT_FALSE(renew_address(it, 0s)) << it.text;
  });
}

void remove_just_before_renewal(const VirtualAddress& address) {
  const AddressCache cache;
  ASSERT_TRUE(has_address(address, cache) && remove_address(address));
  EXPECT_TRUE(renew_address(address, 60s, cache));
}

TEST(DeadLink, does_not_regain_an_address_that_was_removed_just_before_its_renewal) {
  in_network_namespace([] {
    const Unplugged link;
    for (const VirtualAddress& it : link.addresses) {
      remove_just_before_renewal(it);
      EXPECT_FALSE(has_address(it)) << it.text;
    }
  });
}

TEST(DeadLink, does_not_mistake_another_address_for_the_removed_one) {
  in_network_namespace([] {
    const Unplugged link;
    for (const char* other : {"10.0.3.2@dead", "10.0.3.1@switch"})
      ASSERT_TRUE(renew_address(*parse_virtual_address(other), 60s));
    remove_just_before_renewal(link.addresses[0]);
    EXPECT_FALSE(has_address(link.addresses[0]));
  });
}

TEST(DeadLink, regains_a_removed_address_once_it_has_carrier) {
  in_network_namespace([] {
    const Unplugged link;
    shell("ip link set switch up");
    wait_until([&] { return !is_link_down(link.addresses[0]); });
    remove_just_before_renewal(link.addresses[0]);
    EXPECT_TRUE(has_address(link.addresses[0]));
  });
}

void remove_during_renewals(const VirtualAddress& address) {
  std::atomic<bool> is_removed = false;
  const std::jthread manager{[&] {
    shell("ip address del " + address.text + (address.text.contains(':') ? "/128" : "/32") +
          " dev dead");
    is_removed = true;
  }};
  while (!is_removed) renew_if_listed(address);
}

TEST(DeadLink, does_not_regain_an_address_that_was_removed_during_its_renewal) {
  in_network_namespace([] {
    const Unplugged link;
    for (int round = 0; round < 20; ++round) {
      for (const VirtualAddress& it : link.addresses) {
        ASSERT_TRUE(renew_address(it, 60s));
        renew_until_the_next_timestamp(it);
        remove_during_renewals(it);
        ASSERT_FALSE(has_address(it)) << it.text << " in round " << round;
      }
    }
  });
}

}  // namespace
}  // namespace duckduckgoose::os
