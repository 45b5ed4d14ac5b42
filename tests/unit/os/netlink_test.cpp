#include "os/vip/netlink.hpp"

#include <gtest/gtest.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>

#include <cerrno>
#include <limits>
#include <string>

namespace duckduckgoose::os {
namespace {

NetlinkRequest link_query(int interface) {
  ifinfomsg head{};
  head.ifi_index = interface;
  return NetlinkRequest{RTM_GETLINK, 0, head};
}

// A keeper uses one socket for all its nftables rules, and a refused batch has several responses.
TEST(NetlinkSocket, does_not_take_a_leftover_error_for_the_response_to_the_next_request) {
  constexpr int loopback = 1;
  const std::string refused = link_query(std::numeric_limits<int>::max()).bytes();
  NetlinkSocket kernel{NETLINK_ROUTE};
  EXPECT_EQ(kernel.send_change(refused + refused).error, ENODEV);
  EXPECT_TRUE(kernel.query(link_query(loopback)));
}

}  // namespace
}  // namespace duckduckgoose::os
