#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "pond.hpp"

namespace duckduckgoose::node::testing {
namespace {

using ::testing::HasSubstr;
using wire::ShownRole;

TEST(Cluster, node_started_without_options_is_the_goose) {
  Pond pond;
  pond.start("a");
  ASSERT_TRUE(pond.until([&] { return pond.goose() == "a"; }));
  const wire::Status status = pond.status("a");
  EXPECT_EQ(status.role, ShownRole::leader);
  EXPECT_EQ(status.cause_code, "founded");
  EXPECT_EQ(status.voters, 1U);
  EXPECT_TRUE(status.peers.empty());
}

// Of two voters none may fail, so a cluster never keeps two. The second node stays an observer, and
// the third one makes three voters.
TEST(Cluster, three_nodes_make_three_voters) {
  Pond pond;
  pond.start("a");
  pond.start("b", {"a"});
  ASSERT_TRUE(pond.until([&] { return pond.agree() && pond.status("a").observers == 1U; }));
  EXPECT_EQ(pond.status("a").voters, 1U);
  EXPECT_EQ(pond.status("b").role, ShownRole::observer);
  pond.start("c", {"a"});
  ASSERT_TRUE(pond.until([&] { return pond.agree() && pond.status("c").voters == 3U; }));
  EXPECT_EQ(pond.goose(), "a");
  EXPECT_EQ(pond.status("b").role, ShownRole::follower);
}

// Nodes join through any node, not only through the goose, and the goose stays.
TEST(Cluster, nodes_join_through_a_duck) {
  Pond pond;
  pond.found({"a", "b", "c"}, 3);
  const auto term = pond.status("a").term;
  pond.start("d", {"b"});
  pond.start("e", {"d"});
  ASSERT_TRUE(pond.until([&] { return pond.status("a").voters == 5U && pond.agree(); }));
  pond.start("f", {"e"});
  ASSERT_TRUE(pond.until([&] { return pond.status("a").observers == 1U && pond.agree(); }));
  EXPECT_EQ(pond.status("f").role, ShownRole::observer);
  EXPECT_EQ(pond.goose(), "a");
  EXPECT_EQ(pond.status("f").term, term);
}

TEST(Cluster, killed_goose_returns_as_a_duck) {
  Pond pond;
  pond.found({"a", "b", "c"}, 3);
  const wire::Status before = pond.status("a");
  const std::string id = pond.id("a");
  pond.kill("a");
  ASSERT_TRUE(pond.until([&] { return pond.agree(); }));
  const std::string second = pond.goose();
  const wire::Status after = pond.status(second);
  EXPECT_GT(after.term->value, before.term->value);
  EXPECT_GT(after.token->value, before.token->value);
  EXPECT_EQ(after.cause_code, "promise_ran_out");
  EXPECT_THAT(after.cause, HasSubstr(before.address));

  pond.restart("a");
  ASSERT_TRUE(pond.until([&] { return pond.names().size() == 3 && pond.agree(); }));
  EXPECT_EQ(pond.goose(), second);
  EXPECT_EQ(pond.id("a"), id);
  EXPECT_EQ(pond.status("a").starts, 2U);
}

// A node with a record resumes its cluster, also if the settings name no node to join.
TEST(Cluster, restarted_nodes_resume_their_cluster_without_join) {
  Pond pond;
  pond.found({"a", "b", "c"}, 3);
  const auto token = pond.status("a").token;
  for (const char* name : {"a", "b", "c"}) pond.kill(name);
  for (const char* name : {"a", "b", "c"}) pond.restart(name);
  ASSERT_TRUE(pond.until([&] { return pond.agree(); }));
  const wire::Status status = pond.status(pond.goose());
  EXPECT_EQ(status.voters, 3U);
  EXPECT_GT(status.token->value, token->value);
}

TEST(Cluster, goose_without_a_majority_becomes_a_duck_and_says_why) {
  Pond pond;
  pond.found({"a", "b", "c"}, 3);
  pond.kill("b");
  pond.kill("c");
  ASSERT_TRUE(pond.until([&] { return pond.goose().empty(); }));
  ASSERT_TRUE(pond.until([&] { return pond.status("a").cause_code == "no_majority"; }));
  EXPECT_THAT(pond.status("a").cause, HasSubstr("2 of 3 voters unreachable"));
  EXPECT_THAT(pond.status("a").cause, HasSubstr("(refused)"));
  EXPECT_EQ(pond.status("a").cause_parts, wire::CauseParts{.summary = "2 of 3 voters unreachable"});
  pond.restart("b");
  ASSERT_TRUE(pond.until([&] { return pond.agree(); }));
}

TEST(Cluster, stopped_goose_hands_over_and_stays_a_member) {
  Pond pond;
  pond.found({"a", "b", "c"}, 3);
  // If the goose did not hand over, the others would have to wait for this long promise.
  ASSERT_EQ(pond.ask("a", "POST", "/settings", R"({"promise_ms":60000})").status, 200U);
  const std::string address = pond["a"].address();
  pond.stop("a");
  EXPECT_EQ(pond.ended("a"), (Failure{0, ""}));
  ASSERT_TRUE(pond.until([&] { return pond.agree(); }));
  const wire::Status status = pond.status(pond.goose());
  EXPECT_EQ(status.voters, 3U);
  EXPECT_EQ(status.cause_code, "handover");
  EXPECT_THAT(status.cause, HasSubstr(address + " was stopped by its operator and handed over to"));
  pond.restart("a");
  ASSERT_TRUE(pond.until([&] { return pond.names().size() == 3 && pond.agree(); }));
}

// The goose also stays a duck when its links are back, because there is another goose then.
TEST(Cluster, cut_off_goose_becomes_a_duck) {
  Pond pond;
  pond.found({"a", "b", "c"}, 3);
  pond.cut_off("a", true);
  ASSERT_TRUE(pond.until([&] { return pond.goose() == "b" || pond.goose() == "c"; }));
  EXPECT_EQ(pond.status("a").mode, wire::Mode::duck);
  const std::string second = pond.goose();
  const auto term = pond.status(second).term;
  pond.cut_off("a", false);
  ASSERT_TRUE(pond.until([&] { return pond.agree(); }));
  EXPECT_EQ(pond.goose(), second);
  EXPECT_EQ(pond.status(second).term, term);
}

// All voters that this node knows are dead or replaced by then. It must find the others by the
// addresses that it has saved.
TEST(Cluster, cut_off_node_finds_its_cluster_after_all_voters_were_replaced) {
  Pond pond;
  pond.found({"a", "b", "c"}, 3);
  const std::string limits = R"({"voters":3,"replace_after_ms":1000})";
  ASSERT_EQ(pond.ask("a", "POST", "/settings", limits).status, 200U);
  for (const char* name : {"d", "e", "f"}) pond.start(name, {pond["a"].address()});
  ASSERT_TRUE(pond.until([&] { return pond.agree() && pond.status("c").observers == 3U; }));
  /// True if all of `others` see three voters, and `gone` is not one of them.
  const auto is_replaced = [&](NodeId gone, const std::vector<std::string>& others) {
    return std::ranges::all_of(others, [&](const std::string& name) {
      const wire::Status status = pond.status(name);
      const auto is_it = [&](const wire::MemberStatus& it) { return it.id == gone && it.voter; };
      return status.voters == 3U && std::ranges::none_of(status.members, is_it);
    });
  };
  const NodeId a = pond["a"].id();
  const NodeId b = pond["b"].id();
  const NodeId c = pond["c"].id();
  pond.cut_off("c", true);
  ASSERT_TRUE(pond.until([&] { return is_replaced(c, {"a", "b", "d", "e", "f"}); }));
  pond.kill("a");
  ASSERT_TRUE(pond.until([&] { return is_replaced(a, {"b", "d", "e", "f"}); }));
  pond.kill("b");
  ASSERT_TRUE(pond.until([&] { return is_replaced(b, {"d", "e", "f"}); }));
  pond.cut_off("c", false);
  EXPECT_TRUE(pond.until([&] { return pond.agree(); }));
}

// A duck that was cut off must not cause an election when it comes back (thesis 9.6).
TEST(Cluster, cut_off_duck_returns_without_an_election) {
  Pond pond;
  pond.found({"a", "b", "c"}, 3);
  const auto term = pond.status("a").term;
  pond.cut_off("c", true);
  ASSERT_TRUE(pond.until([&] { return pond.status("c").cause_code == "no_majority"; }));
  pond.cut_off("c", false);
  ASSERT_TRUE(pond.until([&] { return pond.agree(); }));
  EXPECT_EQ(pond.goose(), "a");
  EXPECT_EQ(pond.status("c").term, term);
}

// The nodes may dial each other at the same time. They must agree on one link, and keep it.
TEST(Cluster, nodes_that_return_together_keep_one_link_each) {
  Pond pond;
  pond.found({"a", "b", "c"}, 3);
  for (int round = 0; round < 5; ++round) {
    for (const char* name : {"b", "c"}) pond.cut_off(name, true);
    for (const char* name : {"b", "c"}) pond.cut_off(name, false);
    const auto linked = [&] {
      for (const char* name : {"a", "b", "c"}) {
        if (pond.status(name).voters_connected != 3U) return false;
      }
      return pond.agree();
    };
    ASSERT_TRUE(pond.until(linked));
    pond.run_for(5s);  // for lines that were held back, because they came again so soon
    const std::string log = pond.log("b");
    pond.run_for(5s);
    EXPECT_EQ(pond.log("b"), log);
  }
}

}  // namespace
}  // namespace duckduckgoose::node::testing
