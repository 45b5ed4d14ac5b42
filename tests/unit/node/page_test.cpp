#include "node/http/page.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sstream>

#include "test_cluster.hpp"

namespace duckduckgoose::node::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

std::string policy_of(const net::Response& answer) {
  for (const auto& [name, value] : answer.headers) {
    if (name == "Content-Security-Policy") return value;
  }
  return {};
}

TEST(Page, is_self_contained_and_no_larger_than_60_kB) {
  const net::Response page =
      page_response({.id = NodeId{1}, .members = {{.id = NodeId{1}, .address = "a:4001"}}});
  EXPECT_LE(page.body.size(), 60'000U);
  EXPECT_THAT(page.body, Not(HasSubstr("@PAGE"))) << "expected every placeholder to be replaced";
  EXPECT_THAT(page.body, Not(HasSubstr("src=")));
  EXPECT_THAT(policy_of(page), HasSubstr("default-src 'none'; script-src 'sha256-"));
  EXPECT_THAT(policy_of(page), HasSubstr("connect-src 'self';"));
}

TEST(Page, content_security_policy_allows_a_limited_number_of_other_nodes) {
  wire::Status status{.id = NodeId{1000}};
  status.members.push_back({.address = "[::1]:4001"});  // CSP cannot express an IPv6 address.
  for (std::size_t i = 1; i <= fallback_nodes_max; ++i) {
    status.members.push_back({.address = std::to_string(i) + ".net:1"});
  }
  const std::string policy = policy_of(page_response(status));
  EXPECT_THAT(policy, HasSubstr("connect-src 'self' 1.net:1 2.net:1 "));
  EXPECT_THAT(policy, HasSubstr(" 31.net:1;"));
}

TEST(Page, lists_valid_endpoints_for_clients_other_than_browsers) {
  SingleNodeCluster cluster;
  std::istringstream lines{cluster.ask("a", "GET", "/").body};
  std::size_t paths = 0;
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with('/')) continue;
    ++paths;
    const std::string path = line.substr(0, line.find(' '));
    EXPECT_NE(cluster.ask("a", "OPTIONS", path).status, 404U) << path;
  }
  EXPECT_GE(paths, 18U);
}

}  // namespace
}  // namespace duckduckgoose::node::testing
