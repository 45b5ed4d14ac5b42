#include "net/address.hpp"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <cstring>
#include <vector>

namespace duckduckgoose::net::test {
namespace {

TEST(Sockaddrs, are_built_for_ip_literals_and_localhost_but_not_other_names) {
  const auto v4 = sockaddrs_of({"127.0.0.1", 4001});
  ASSERT_EQ(v4.size(), 1U);
  sockaddr_in four{};
  ASSERT_EQ(v4.front().size(), sizeof four);
  std::memcpy(&four, v4.front().data(), sizeof four);
  EXPECT_EQ(four.sin_family, AF_INET);
  EXPECT_EQ(ntohs(four.sin_port), 4001);
  EXPECT_EQ(ntohl(four.sin_addr.s_addr), INADDR_LOOPBACK);

  const auto v6 = sockaddrs_of({"::1", 4002});
  ASSERT_EQ(v6.size(), 1U);
  sockaddr_in6 six{};
  ASSERT_EQ(v6.front().size(), sizeof six);
  std::memcpy(&six, v6.front().data(), sizeof six);
  EXPECT_EQ(six.sin6_family, AF_INET6);
  EXPECT_EQ(ntohs(six.sin6_port), 4002);

  EXPECT_EQ(sockaddrs_of({"localhost", 4001}),
            (std::vector{sockaddrs_of({"::1", 4001})[0], v4.front()}));
  EXPECT_TRUE(sockaddrs_of({"duck1.example", 4001}).empty());
}

}  // namespace
}  // namespace duckduckgoose::net::test
