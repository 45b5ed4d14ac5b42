#include "os/vip/vip_release.hpp"

#include <gtest/gtest.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "os/clock.hpp"
#include "os/descriptor.hpp"

namespace duckduckgoose::os {
namespace {

using std::chrono::milliseconds;

/// Brings this network namespace's only interface up or down.
void set_interface_up(bool is_up) {
  const Descriptor any{socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  ifreq wanted{};
  std::ranges::copy(std::string_view{"lo"}, wanted.ifr_name);
  wanted.ifr_flags = is_up ? IFF_UP : 0;
  ASSERT_EQ(ioctl(any.get(), SIOCSIFFLAGS, &wanted), 0);
}

bool receives_for(const VirtualAddress& address) {
  const Descriptor receiver{socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  sockaddr_in place{};
  place.sin_family = AF_INET;
  std::ranges::copy(address.bytes, reinterpret_cast<char*>(&place.sin_addr));
  return bind(receiver.get(), reinterpret_cast<const sockaddr*>(&place), sizeof place) == 0;
}

void leave_while_the_interface_is_down_for_a_moment() {
  const VirtualAddress address = *parse_virtual_address("10.9.9.9@lo");
  set_interface_up(true);
  ASSERT_TRUE(renew_address(address, std::chrono::seconds{60}));
  ASSERT_TRUE(receives_for(address));
  VipRelease vip_release{{address}};
  const Instant begin = now();
  ASSERT_TRUE(vip_release.begin(begin));
  EXPECT_FALSE(receives_for(address));
  set_interface_up(false);
  set_interface_up(true);
  ASSERT_TRUE(receives_for(address))
      << "expected the kernel to restore the VIP's route when the interface came back up";
  vip_release.resume(begin + milliseconds{1});
  EXPECT_TRUE(vip_release.is_in_progress());
  EXPECT_FALSE(receives_for(address))
      << "expected the restored route to be removed, because another machine might have the VIP";
}

void in_new_namespace(void (*test)()) {
  bool is_possible = false;
  std::thread{[&is_possible, test] {
    is_possible = unshare(CLONE_NEWNET) == 0;  // only for this thread
    if (is_possible) test();
  }}.join();
  if (!is_possible) GTEST_SKIP() << "only root can create a network namespace";
}

TEST(VirtualAddress, does_not_make_its_interface_count_as_configured) {
  in_new_namespace([] {
    const VirtualAddress address = *parse_virtual_address("10.9.9.9@lo");
    ASSERT_TRUE(renew_address(address, std::chrono::hours{1}));
    EXPECT_TRUE(is_unconfigured(address, {}));
    set_interface_up(true);  // The kernel adds 127.0.0.1.
    EXPECT_FALSE(is_unconfigured(address, {}));
  });
}

TEST(VipRelease, removes_the_address_again_if_the_interface_comes_back_up) {
  in_new_namespace(leave_while_the_interface_is_down_for_a_moment);
}

/// A connection from `address` to itself, which TCP allows.
Descriptor connect_to_itself(const VirtualAddress& address) {
  Descriptor end{socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  sockaddr_in place{.sin_family = AF_INET, .sin_port = htons(7000), .sin_addr = {}, .sin_zero = {}};
  std::ranges::copy(address.bytes, reinterpret_cast<char*>(&place.sin_addr));
  EXPECT_EQ(bind(end.get(), reinterpret_cast<const sockaddr*>(&place), sizeof place), 0);
  EXPECT_EQ(connect(end.get(), reinterpret_cast<const sockaddr*>(&place), sizeof place), 0);
  return end;
}

bool is_connected(const Descriptor& end) {
  return recv(end.get(), nullptr, 0, MSG_DONTWAIT) < 0 && errno == EAGAIN;
}

void reset_all_but_one_address() {
  set_interface_up(true);
  std::vector<VirtualAddress> addresses{*parse_virtual_address("fd00::1@lo")};
  std::vector<Descriptor> ends;
  for (int i = 1; i < 64; ++i) {
    addresses.push_back(*parse_virtual_address("127.0.1." + std::to_string(i) + "@lo"));
    ends.push_back(connect_to_itself(addresses.back()));
  }
  const Descriptor bystander = connect_to_itself(*parse_virtual_address("127.0.1.64@lo"));
  ASSERT_TRUE(std::ranges::all_of(ends, is_connected));
  ASSERT_TRUE(ConnectionReset{addresses}.resume(std::chrono::minutes{1}));
  EXPECT_EQ(std::ranges::count_if(ends, is_connected), 0);
  EXPECT_TRUE(is_connected(bystander));
}

TEST(ConnectionReset, resets_the_connections_of_all_its_addresses_and_no_others) {
  in_new_namespace(reset_all_but_one_address);
}

}  // namespace
}  // namespace duckduckgoose::os
