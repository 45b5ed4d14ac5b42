#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "name_runner.hpp"
#include "store/directory.hpp"
#include "wire/names_status.hpp"
#include "wire/request.hpp"

namespace duckduckgoose::node::testing {
namespace {

using ::testing::HasSubstr;

/// The goose is a.
class DisabledService : public ::testing::Test {
 protected:
  void SetUp() override { cluster.found({"a", "b", "c"}, 3); }

  net::Response post(const std::string& node, const std::string& verb,
                     const std::string& body = "{}") {
    return cluster.ask(node, "POST", "/names/db/" + verb, body);
  }
  wire::SharedName entry(const std::string& node) {
    const auto page = wire::parse_names(cluster.ask(node, "GET", "/names").body);
    return page && !page->names.empty() ? page->names.front() : wire::SharedName{};
  }

  TestCluster cluster;
};

TEST_F(DisabledService, has_not_stopped_under_a_new_goose_until_its_delay_is_over) {
  NameRunner holder{cluster, "a", "db", {.delay = 20s}};
  ASSERT_TRUE(cluster.until([&] { return holder.has_name(); }));
  holder.clings(true);
  EXPECT_EQ(post("b", "disable").status, 202U);
  cluster.kill("a");
  cluster.run_for(15s);
  ASSERT_TRUE(entry("b").disabled);
  EXPECT_FALSE(entry("b").disabled->stopped);
  cluster.run_for(10s);
  EXPECT_TRUE(entry("b").disabled->stopped);
}

TEST_F(DisabledService, keeps_the_longest_delay_if_it_is_disabled_again) {
  for (const auto delay : {10s, 30s, 20s}) {
    const NameRunner runner{cluster, "b", "db", {.delay = delay}};
    cluster.run_for(1s);
    EXPECT_LT(post("a", "disable").status, 300U);
  }
  cluster.run_for(1s);
  EXPECT_EQ(entry("c").delay_ms, 30'000U);
}

}  // namespace
}  // namespace duckduckgoose::node::testing
