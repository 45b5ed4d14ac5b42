#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "network_namespace.hpp"
#include "os/vip/virtual_address.hpp"

namespace duckduckgoose::os {
namespace {

VirtualAddress add_to_bare_interface(const std::string& text) {
  VirtualAddress address = *parse_virtual_address(text + "@bare");
  EXPECT_TRUE(renew_address(address, std::chrono::hours{1}));
  return address;
}

TEST(ConsecutiveVips, are_reachable_through_the_route_of_another_vip) {
  in_network_namespace([] {
    shell("ip link add bare up type veth peer name client && ip link set client up");
    const VirtualAddress first = add_to_bare_interface("10.0.4.8");
    for (const char* it : {"10.0.4.9", "10.0.4.10", "10.0.4.11"}) add_to_bare_interface(it);
    EXPECT_EQ(reachability(first), Reachability::no_network);
    add_to_bare_interface("10.0.4.100/24");
    EXPECT_EQ(reachability(first), Reachability::network);
    shell("ip link del bare");
  });
}

}  // namespace
}  // namespace duckduckgoose::os
