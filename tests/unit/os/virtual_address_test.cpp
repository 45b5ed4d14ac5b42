#include "os/vip/virtual_address.hpp"

#include <gtest/gtest.h>
#include <linux/neighbour.h>
#include <sys/socket.h>

#include <cerrno>
#include <string>

#include "os/vip/netlink.hpp"

namespace duckduckgoose::os {
namespace {

TEST(VirtualAddress, parses_an_optional_prefix_length) {
  const auto alone = parse_virtual_address("10.0.0.5@eth0");
  ASSERT_TRUE(alone) << alone.error();
  EXPECT_EQ(alone->prefix, std::nullopt);
  const auto with_route = parse_virtual_address("10.0.0.5/24@eth0");
  ASSERT_TRUE(with_route) << with_route.error();
  EXPECT_EQ(with_route->text, "10.0.0.5");
  EXPECT_EQ(with_route->bytes, alone->bytes);
  EXPECT_EQ(with_route->prefix, 24);
  const auto of_ipv6 = parse_virtual_address("fd00::5/64@eth0");
  ASSERT_TRUE(of_ipv6) << of_ipv6.error();
  EXPECT_EQ(of_ipv6->family, AF_INET6);
  EXPECT_EQ(of_ipv6->prefix, 64);
}

TEST(VirtualAddress, rejects_an_invalid_prefix_length) {
  for (const char* const text : {"10.0.0.5/0@eth0", "10.0.0.5/33@eth0", "10.0.0.5/@eth0",
                                 "10.0.0.5/24x@eth0", "10.0.0.5/-1@eth0", "fd00::5/129@eth0"}) {
    const auto address = parse_virtual_address(text);
    ASSERT_FALSE(address) << text;
    EXPECT_TRUE(address.error().starts_with("has an invalid prefix length")) << address.error();
  }
}

// RTM_GETNEIGH needs no privileges. The kernel rejects the request because `ndm_state` is set.
TEST(Netlink, reports_the_kernels_error_message) {
  const KernelResponse answer =
      send_change(NETLINK_ROUTE, NetlinkRequest{RTM_GETNEIGH, NLM_F_ACK,
                                                ndmsg{.ndm_family = AF_INET,
                                                      .ndm_pad1 = 0,
                                                      .ndm_pad2 = 0,
                                                      .ndm_ifindex = 0,
                                                      .ndm_state = NUD_REACHABLE,
                                                      .ndm_flags = 0,
                                                      .ndm_type = 0}});
  EXPECT_EQ(answer.error, EINVAL);
  EXPECT_NE(answer.text.find("neighbor"), std::string::npos) << answer.text;
}

}  // namespace
}  // namespace duckduckgoose::os
