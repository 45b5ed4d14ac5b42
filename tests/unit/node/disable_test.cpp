#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "name_runner.hpp"
#include "wire/names_status.hpp"
#include "wire/request.hpp"

namespace duckduckgoose::node::testing {
namespace {

using ::testing::HasSubstr;

/// Node "a" is the goose.
class DisabledService : public ::testing::Test {
 protected:
  net::Response post(const std::string& node, const std::string& verb,
                     const std::string& body = "{}") {
    return cluster.ask(node, "POST", "/names/db/" + verb, body);
  }
  wire::ServiceStatus entry(const std::string& node) {
    const auto page = wire::parse_names(cluster.ask(node, "GET", "/names").body);
    return page && !page->names.empty() ? page->names.front() : wire::ServiceStatus{};
  }

  ThreeNodeCluster cluster;
};

TEST_F(DisabledService, is_reported_as_stopped_by_a_new_goose_only_after_the_takeover_delay) {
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

TEST_F(DisabledService, keeps_the_longest_takeover_delay_when_disabled_repeatedly) {
  for (const auto delay : {10s, 30s, 20s}) {
    const NameRunner runner{cluster, "b", "db", {.delay = delay}};
    cluster.run_for(1s);
    EXPECT_LT(post("a", "disable").status, 300U);
  }
  cluster.run_for(1s);
  EXPECT_EQ(entry("c").delay_ms, 30'000U);
}

// A cordoned machine does not request the service, so only its runner's status has its delay.
TEST_F(DisabledService, keeps_the_longer_takeover_delay_of_a_cordoned_machine) {
  const std::string cordon = wire::to_json(wire::CordonRequest{.node = cluster.id("c")});
  ASSERT_EQ(cluster.ask("a", "POST", "/cordon", cordon).status, 200U);
  cluster.run_for(1s);
  {
    const NameRunner holder{cluster, "b", "db", {.delay = 10s}};
    const NameRunner cordoned{cluster, "c", "db", {.delay = 30s}};
    ASSERT_TRUE(cluster.until([&] { return holder.has_name(); }));
    cluster.run_for(1s);
    EXPECT_LT(post("a", "disable").status, 300U);
  }
  cluster.run_for(1s);
  EXPECT_EQ(entry("b").delay_ms, 30'000U);
}

TEST_F(DisabledService, stays_enabled_if_an_old_disable_request_arrives_after_re_enabling) {
  const NameRunner holder{cluster, "b", "db"};
  ASSERT_TRUE(cluster.until([&] { return holder.has_name(); }));
  const std::string delayed = wire::to_json(wire::DisableRequest{{}, cluster.status("c").config});
  EXPECT_EQ(post("a", "disable").status, 200U);
  EXPECT_EQ(post("a", "enable").status, 200U);
  EXPECT_THAT(post("c", "disable", delayed).body, HasSubstr("stale_disable"));
  cluster.stop("a");
  EXPECT_THAT(post("c", "disable", delayed).body, HasSubstr("stale_disable"));
  EXPECT_FALSE(entry("c").disabled);
  EXPECT_EQ(post("c", "disable").status, 200U);
}

TEST_F(DisabledService, disable_request_is_rejected_if_a_later_enable_request_arrived_first) {
  const NameRunner holder{cluster, "b", "db"};
  ASSERT_TRUE(cluster.until([&] { return holder.has_name(); }));
  const std::string delayed = wire::to_json(wire::DisableRequest{{}, cluster.status("c").config});
  EXPECT_EQ(post("c", "enable").status, 200U);
  EXPECT_THAT(post("c", "disable", delayed).body, HasSubstr("stale_disable"));
  EXPECT_EQ(post("c", "disable").status, 200U);
}

TEST_F(DisabledService, pending_disable_request_is_not_resent_after_the_goose_dies) {
  NameRunner holder{cluster, "b", "db"};
  ASSERT_TRUE(cluster.until([&] { return holder.has_name(); }));
  holder.clings(true);
  std::optional<net::Response> response;
  cluster.send("c", "POST", "/names/db/disable", "{}", [&](auto it) { response = std::move(it); });
  ASSERT_TRUE(cluster.until([&] { return entry("b").disabled.has_value(); }));
  cluster.kill("a");
  ASSERT_TRUE(cluster.until([&] { return response.has_value(); }));
  EXPECT_EQ(response->status, 202U);
  EXPECT_THAT(response->body, HasSubstr("Contact with the goose was lost"));
}

TEST_F(DisabledService, enable_reports_where_the_service_will_start) {
  NameRunner holder{cluster, "b", "db"};
  ASSERT_TRUE(cluster.until([&] { return holder.has_name(); }));
  const NameRunner spare{cluster, "c", "db", {.priority = 200}};
  EXPECT_EQ(post("c", "disable").status, 200U);
  EXPECT_THAT(post("c", "enable").body, HasSubstr("will start on " + cluster["b"].address()));
  ASSERT_TRUE(cluster.until([&] { return holder.has_name(); }));

  EXPECT_EQ(post("c", "disable").status, 200U);
  holder.end();
  cluster.run_for(100ms);
  EXPECT_THAT(post("c", "enable").body, HasSubstr("which is not a ready spare"));
  ASSERT_TRUE(cluster.until([&] { return spare.has_name(); }));

  EXPECT_EQ(post("c", "disable").status, 200U);
  cluster.stop("a");
  EXPECT_THAT(post("c", "enable").body, HasSubstr("does not know where it was running"));
}

}  // namespace
}  // namespace duckduckgoose::node::testing
