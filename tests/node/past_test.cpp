#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "pond.hpp"
#include "wire/history.hpp"

/// What nodes remember of their geese when clocks are set, and when nobody was there.
namespace duckduckgoose::node::testing {
namespace {

using ::testing::HasSubstr;

class Past : public ::testing::Test {
 protected:
  std::vector<wire::PastTenure> seen_by(const std::string& name) {
    const auto history = wire::parse_history(pond.ask(name, "GET", "/history").body);
    return history ? history->tenures : std::vector<wire::PastTenure>{};
  }
  bool leads(const std::string& name) {
    return pond.until([&] { return pond.agree() && pond.goose() == name; });
  }
  Pond pond;
};

TEST_F(Past, tenure_is_as_long_as_before_if_the_wall_clock_is_set) {
  pond.found({"a", "b", "c"}, 3);
  const auto before = seen_by("a").front();
  pond.world().machine(0).set_ahead = 3h;
  pond.run_for(5s);
  pond.stop("a");
  ASSERT_TRUE(pond.until([&] { return pond.agree(); }));
  const auto tenure = seen_by("b").at(1);
  EXPECT_EQ(tenure.token, before.token);
  EXPECT_GE(tenure.lasted_ms, 5000U);
  EXPECT_LE(tenure.lasted_ms, *before.lasted_ms + 7000);
  EXPECT_GE(tenure.from - before.from, 3h - 1s) << "as if the clock had been right all the time";
  EXPECT_EQ(tenure.until, tenure.from + std::chrono::milliseconds{*tenure.lasted_ms});
}

// a has just started when b dies. Only c, which never leads, has seen b before.
TEST_F(Past, goose_that_has_just_started_hears_why_the_last_one_is_gone) {
  pond.start("a");
  pond.start("b", {"a"});
  auto witness = pond.settings("c", {"a"});
  witness.witness = true;
  pond.start_as("c", std::move(witness));
  ASSERT_TRUE(pond.until([&] { return pond.agree() && pond.status("a").voters == 3U; }));
  const std::string dead = pond.status("b").address;
  ASSERT_TRUE(pond.until([&] {
    return pond.ask("a", "POST", "/handover", R"({"to":")" + pond.id("b") + R"("})").status == 200U;
  }));
  pond.stop("a");
  pond.run_for(5s);
  pond.kill("b");
  pond.restart("a");
  ASSERT_TRUE(leads("a"));
  const std::string why = "no contact with the goose " + dead;
  ASSERT_TRUE(pond.until([&] { return pond.status("a").cause.contains(why); }));
  const auto tenures = seen_by("a");
  EXPECT_THAT(tenures[0].cause, HasSubstr(why));
  EXPECT_FALSE(tenures[0].is_guess("gap_ms"));
  EXPECT_GE(tenures[0].gap_ms, 800U);
  EXPECT_LE(tenures[0].gap_ms, 1500U);
  EXPECT_TRUE(tenures[1].is_guess("lasted_ms")) << "it was off";
  EXPECT_FALSE(seen_by("c")[1].is_guess("lasted_ms"));

  pond.restart("b");
  ASSERT_TRUE(pond.until([&] { return pond.agree() && pond.status("a").voters_connected == 3U; }));
  const std::string cause = pond.status("c").cause;
  EXPECT_THAT(cause, HasSubstr(why));
  pond.cut_off("c", true);
  ASSERT_TRUE(pond.until([&] { return !pond.status("c").goose; }));
  pond.cut_off("c", false);
  ASSERT_TRUE(leads("a"));
  EXPECT_EQ(pond.status("c").cause, cause) << "it is the same goose";
}

TEST_F(Past, goose_that_was_cut_off_learns_when_the_next_one_came) {
  pond.found({"a", "b", "c"}, 3);
  pond.cut_off("a", true);
  ASSERT_TRUE(pond.until([&] {
    return pond.status("b").goose != pond.status("a").goose && pond.status("b").goose &&
           !pond.status("a").goose;
  }));
  pond.run_for(5s);
  pond.cut_off("a", false);
  ASSERT_TRUE(pond.until([&] { return pond.agree(); }));
  const auto by_old = seen_by("a");
  const auto by_new = seen_by(pond.goose());
  EXPECT_FALSE(by_old[0].is_guess("gap_ms") || by_old[0].is_guess("from"));
  EXPECT_EQ(by_old[0].gap_ms, by_new[0].gap_ms);
  EXPECT_GT(by_old[0].lasted_ms, 4000U);
  EXPECT_FALSE(by_new[0].is_guess("gap_ms"));
  EXPECT_LT(by_new[0].gap_ms, 1500U);
  EXPECT_EQ(by_old[1].about, std::nullopt) << "it knows how long it led itself";
}

}  // namespace
}  // namespace duckduckgoose::node::testing
