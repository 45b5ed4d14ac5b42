#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "name_runner.hpp"
#include "wire/names_status.hpp"

/// Rules N19 and N20 on whole nodes.
namespace duckduckgoose::node::testing {
namespace {

using ::testing::HasSubstr;

/// Node "a" is the goose.
class ServiceDefaults : public ::testing::Test {
 protected:
  static names::RunnerHello default_delay() {
    return {.delay = names::delay_default, .default_delay = true};
  }
  wire::ServiceStatus first_entry(const std::string& node) {
    const auto page = wire::parse_names(cluster.ask(node, "GET", "/names").body);
    return page && !page->names.empty() ? page->names.front() : wire::ServiceStatus{};
  }

  ThreeNodeCluster cluster;
};

TEST_F(ServiceDefaults,
       a_delay_reaches_the_next_goose_through_the_disks_of_voters_without_runners) {
  const NameRunner holder{cluster, "a", "db", default_delay()};
  ASSERT_TRUE(cluster.until([&] { return holder.has_default_delay(); }));
  EXPECT_TRUE(first_entry("b").delay_is_default);
  const Instant stopped_by = net::Loop::now() + holder.time_left() + names::delay_default;
  cluster.cut_off("a", true);
  for (const char* const it : {"b", "c"}) cluster.kill(it);
  for (const char* const it : {"b", "c"}) cluster.restart(it);
  const NameRunner spare{cluster, "b", "db"};
  ASSERT_TRUE(cluster.until([&] { return spare.has_name(); }));
  EXPECT_GE(net::Loop::now(), stopped_by);
}

TEST_F(ServiceDefaults, a_delay_gives_no_extra_time_while_a_voter_has_not_confirmed_it) {
  cluster.kill("c");
  const NameRunner holder{cluster, "b", "db", default_delay()};
  ASSERT_TRUE(cluster.until([&] { return holder.has_name(); }));
  EXPECT_FALSE(cluster.until([&] { return holder.has_default_delay(); }, 5s));
  cluster.restart("c");
  EXPECT_TRUE(cluster.until([&] { return holder.has_default_delay(); }, 5s));
}

TEST_F(ServiceDefaults, a_delay_that_only_a_spare_has_gets_a_note) {
  const auto has_note = [this] {
    return cluster.ask("a", "GET", "/status?figures").body.contains("no extra time to stop on");
  };
  std::optional<NameRunner> holder{std::in_place, cluster, "b", "db"};
  ASSERT_TRUE(cluster.until([&] { return holder->has_name(); }));
  EXPECT_FALSE(has_note());
  const NameRunner spare{cluster, "c", "db", default_delay()};
  cluster.run_for(1s);
  EXPECT_TRUE(has_note());
  holder.reset();
  ASSERT_TRUE(cluster.until([&] { return spare.has_name(); }));
  cluster.run_for(1s);
  EXPECT_FALSE(has_note());
}

TEST_F(ServiceDefaults, a_delay_is_forgotten_once_no_runner_has_it) {
  {
    const NameRunner holder{cluster, "b", "db", default_delay()};
    ASSERT_TRUE(cluster.until([&] { return holder.has_default_delay(); }));
  }
  cluster.run_for(50s);
  for (const char* const it : {"a", "b", "c"}) cluster.kill(it);
  for (const char* const it : {"a", "b", "c"}) cluster.restart(it);
  const NameRunner holder{cluster, "b", "db"};
  EXPECT_TRUE(cluster.until([&] { return holder.has_name(); }, 8s));
}

TEST_F(ServiceDefaults, an_address_stays_with_its_service_when_the_goose_dies_with_it) {
  const names::RunnerHello hello{.has_vip = true, .vips = {"2001:db8::7"}};
  const NameRunner holder{cluster, "a", "web", hello};
  ASSERT_TRUE(cluster.until([&] { return holder.has_name(); }));
  const NameRunner copy{cluster, "b", "copy", {.has_vip = true, .vips = {"2001:DB8:0::7"}}};
  const NameRunner spare{cluster, "c", "web", hello};
  cluster.run_for(5s);
  EXPECT_EQ(first_entry("c").vip_owner, "web");
  EXPECT_THAT(first_entry("c").cause.value_or(""),
              HasSubstr("2001:db8::7 belongs to the service web"));
  cluster.kill("a");
  ASSERT_TRUE(cluster.until([&] { return spare.has_name() || copy.has_name(); }));
  EXPECT_TRUE(spare.has_name());
  EXPECT_FALSE(cluster.until([&] { return copy.has_name(); }, 5s));
}

TEST_F(ServiceDefaults, link_local_addresses_have_no_owner) {
  const names::RunnerHello hello{.has_vip = true, .vips = {"169.254.0.7", "fe80::7"}};
  const NameRunner one{cluster, "a", "left", hello};
  const NameRunner other{cluster, "b", "right", hello};
  EXPECT_TRUE(cluster.until([&] { return one.has_name() && other.has_name(); }, 10s));
}

}  // namespace
}  // namespace duckduckgoose::node::testing
