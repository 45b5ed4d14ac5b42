#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "node/admin/result.hpp"
#include "test_cluster.hpp"
#include "wire/history.hpp"

namespace duckduckgoose::node::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr std::uint64_t promise_ms = promise_default / 1ms;

class ThreeNodes : public ::testing::Test {
 protected:
  ThreeNodeCluster cluster;
};

TEST_F(ThreeNodes, report_their_role_and_the_cluster_in_status) {
  const auto goose = cluster.ask("a", "GET", "/status");
  EXPECT_EQ(goose.status, 200U);
  EXPECT_THAT(goose.body, StartsWith(R"({"mode":"goose","peers":["localhost:)"));
  const auto read = wire::parse_status(goose.body);
  ASSERT_TRUE(read) << read.error().reason;
  EXPECT_EQ(read->peers.size(), 2U);
  EXPECT_EQ(read->members.size(), 3U);
  EXPECT_EQ(read->tolerates, 1U);
  EXPECT_EQ(read->voters_connected, 3U);
  EXPECT_GT(*read->lease_ms, 0U);
  EXPECT_LE(*read->lease_ms, promise_ms);
  EXPECT_FALSE(read->guarded);
  EXPECT_EQ(read->containment, "none");
  EXPECT_FALSE(read->confirmed.has_value());

  const auto duck = wire::parse_status(cluster.ask("b", "GET", "/status").body);
  ASSERT_TRUE(duck);
  EXPECT_EQ(duck->mode, wire::Mode::duck);
  EXPECT_EQ(duck->goose->id, read->id);
  EXPECT_EQ(duck->token, read->token);
  EXPECT_FALSE(duck->lease_ms.has_value());
}

TEST_F(ThreeNodes, include_diagnostics_in_status_only_on_request) {
  ASSERT_TRUE(cluster.until([&] {
    const auto goose = wire::parse_status(cluster.ask("a", "GET", "/status?figures").body);
    return goose && goose->diagnostics && goose->diagnostics->round_trips.size() == 2;
  }));
  const auto duck = wire::parse_status(cluster.ask("b", "GET", "/status?figures").body);
  EXPECT_GT(duck->diagnostics->saves.all, 0U);
  EXPECT_TRUE(duck->diagnostics->round_trips.empty());
  EXPECT_FALSE(wire::parse_status(cluster.ask("b", "GET", "/status").body)->diagnostics);
}

TEST_F(ThreeNodes, serve_a_quorum_confirmed_status_from_both_goose_and_duck) {
  for (const char* name : {"a", "b"}) {
    const auto answer = cluster.ask(name, "GET", "/status?confirm=quorum");
    EXPECT_EQ(answer.status, 200U) << answer.body;
    EXPECT_THAT(answer.body, ::testing::EndsWith(R"("confirmed":true})"));
  }
  EXPECT_EQ(cluster.ask("a", "GET", "/status?confirm=maybe").status, 400U);
  // Any caller can send OPTIONS, so it must not make the goose contact the voters.
  const auto options = cluster.ask("a", "OPTIONS", "/status?confirm=quorum");
  EXPECT_THAT(options.body, ::testing::Not(HasSubstr("confirmed")));
}

// A response must not be confirmed without a quorum (invariant I7 in docs/internals/testing.md).
TEST_F(ThreeNodes, reject_a_request_for_confirmed_status_with_503_after_quorum_loss) {
  cluster.kill("b");
  cluster.kill("c");
  const auto answer = cluster.ask("a", "GET", "/status?confirm=quorum");
  EXPECT_EQ(answer.status, 503U) << answer.body;
  EXPECT_THAT(answer.body, HasSubstr("no_quorum"));
  EXPECT_EQ(cluster.ask("a", "HEAD", "/status?confirm=quorum").status, 503U);
}

// Node "c" has not yet noticed that the goose is dead, so it forwards the first request and cannot
// know whether that request was applied.
TEST_F(ThreeNodes, explain_why_an_admin_request_did_not_reach_a_goose) {
  cluster.kill("a");
  cluster.kill("b");
  const auto first = cluster.ask("c", "POST", "/handover", "{}");
  EXPECT_EQ(first.status, 202U) << first.body;
  EXPECT_THAT(first.body, HasSubstr("might or might not have been applied"));
  const auto answer = cluster.ask("c", "POST", "/handover", "{}");
  EXPECT_EQ(answer.status, 503U) << answer.body;
  EXPECT_THAT(answer.body, HasSubstr("This node did not find a goose within 5 s: "));
  EXPECT_THAT(answer.body, HasSubstr("(connection refused)"));
}

TEST_F(ThreeNodes, never_grant_a_hold_that_outlasts_the_lease) {
  const auto held = [this](const std::string& name, const std::string& wanted) {
    const auto answer = cluster.ask(name, "GET", "/status?hold=" + wanted);
    EXPECT_EQ(answer.status, 200U) << answer.body;
    return wire::parse_status(answer.body)->held_for_ms;
  };
  EXPECT_EQ(held("a", "100"), 100U);
  EXPECT_EQ(held("a", "0"), 0U);
  EXPECT_GT(held("a", "99999999999"), 100U);
  EXPECT_LT(held("a", "99999999999"), promise_ms * 98 / 100);
  EXPECT_EQ(held("b", "100"), 0U);
  const auto posted = cluster.ask("a", "POST", "/hold", R"({"ms":100})");
  EXPECT_THAT(posted.body, ::testing::EndsWith(R"("held_for_ms":100})"));
}

TEST_F(ThreeNodes, reject_a_malformed_hold_request) {
  for (const char* wanted : {"", "-1", "1.5", "1s", "18446744073709551616"}) {
    const auto answer = cluster.ask("a", "GET", "/status?hold=" + std::string{wanted});
    EXPECT_EQ(answer.status, 400U) << wanted;
    EXPECT_THAT(answer.body, HasSubstr("whole number of milliseconds"));
  }
  EXPECT_EQ(cluster.ask("a", "POST", "/hold", "{}").status, 400U);
  EXPECT_EQ(cluster.ask("a", "GET", "/hold").status, 405U);
}

TEST_F(ThreeNodes, tell_load_balancers_which_node_is_the_goose) {
  EXPECT_EQ(cluster.ask("a", "GET", "/goose").status, 200U);
  EXPECT_EQ(cluster.ask("a", "GET", "/duck").status, 503U);
  EXPECT_EQ(cluster.ask("b", "GET", "/duck").status, 200U);
  const auto no = cluster.ask("b", "GET", "/goose");
  EXPECT_EQ(no.status, 503U);
  EXPECT_THAT(no.body, HasSubstr("the goose is " + cluster["a"].address()));
  EXPECT_EQ(cluster.ask("b", "GET", "/goose?redirect").status, 307U);
  EXPECT_EQ(cluster.ask("a", "GET", "/goose?redirect").status, 200U);
  cluster.kill("b");
  cluster.kill("c");
  ASSERT_TRUE(cluster.until([&] { return cluster.goose().empty(); }));
  EXPECT_EQ(cluster.ask("a", "GET", "/goose").status, 503U);
  EXPECT_EQ(cluster.ask("a", "GET", "/duck").status, 503U);
  // A node that was ready stays ready when the goose is lost.
  EXPECT_EQ(cluster.ask("a", "GET", "/readyz").status, 200U);
}

// The new node's address differs from the dead voter's, but it might be that voter's replacement.
TEST_F(ThreeNodes, report_a_new_node_as_not_ready_while_a_voter_is_down) {
  cluster.kill("c");
  cluster.start("d", {"a"});
  ASSERT_TRUE(cluster.until([&] { return cluster.status("d").goose.has_value(); }));
  cluster.run_for(5s);
  const auto no = cluster.ask("d", "GET", "/readyz");
  EXPECT_EQ(no.status, 503U);
  EXPECT_THAT(no.body, HasSubstr("1 of 3 voters is unreachable"));
  EXPECT_TRUE(cluster.until([&] { return cluster.ask("d", "GET", "/readyz").status == 200U; }));
  EXPECT_EQ(cluster.status("a").voters_connected, 3U);
}

TEST_F(ThreeNodes, paginate_the_member_list) {
  cluster.start("d", {"b"});
  ASSERT_TRUE(cluster.until([&] { return cluster.status("a").observers == 1U; }));
  const auto first = wire::parse_members(cluster.ask("a", "GET", "/members?limit=3").body);
  ASSERT_TRUE(first) << first.error().reason;
  EXPECT_EQ(first->members.size(), 3U);
  ASSERT_TRUE(first->next);
  const std::string after = wire::to_json(*first);
  const auto second = wire::parse_members(
      cluster.ask("a", "GET", "/members?limit=3&after=" + after.substr(after.rfind('"') - 16, 16))
          .body);
  ASSERT_TRUE(second);
  EXPECT_EQ(second->members.size(), 1U);
  EXPECT_FALSE(second->next);
  EXPECT_EQ(cluster.ask("a", "GET", "/members?limit=0").status, 400U);
  EXPECT_EQ(cluster.ask("a", "GET", "/members?limit=501").status, 400U);
  EXPECT_EQ(cluster.ask("a", "GET", "/members?after=7").status, 400U);
}

TEST_F(ThreeNodes, report_and_persist_the_history_of_tenures) {
  cluster.kill("a");
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  const std::string goose = cluster.goose();
  const auto history = wire::parse_history(cluster.ask(goose, "GET", "/history").body);
  ASSERT_TRUE(history) << history.error().reason;
  ASSERT_EQ(history->tenures.size(), 2U);
  EXPECT_EQ(history->tenures[0].token, cluster.status(goose).token);
  EXPECT_EQ(history->tenures[0].cause, cluster.status(goose).cause);
  EXPECT_GE(history->tenures[0].gap_ms, promise_ms / 2)
      << "expected the gap to include the wait for the election timeout";
  EXPECT_TRUE(history->tenures[1].until);
  EXPECT_TRUE(cluster.until([&] { return cluster.disk().has("/" + goose + "/history"); }));
  for (const char* limit : {"0", "101", "x"}) {
    EXPECT_EQ(cluster.ask(goose, "GET", "/history?limit=" + std::string{limit}).status, 400U);
  }
}

TEST(Result, shows_when_the_goose_does_not_support_a_request) {
  const auto is_unknown = [](const std::string& type, const std::string& detail) {
    const wire::Problem problem{.type = type, .status = 404, .detail = detail};
    return is_unknown_request(
        result_from({.id = 1, .status = problem.status, .body = wire::to_json(problem)}));
  };
  EXPECT_TRUE(is_unknown_request(unknown_request("GET")));
  EXPECT_FALSE(is_unknown("unknown_node", "No node has the ID or address n9."));
  EXPECT_TRUE(is_unknown("unknown_request", "In other words."));
}

TEST(Api, answers_health_probes_before_the_node_has_joined_a_cluster) {
  TestCluster cluster;
  cluster.start("a", {"localhost:1"});
  EXPECT_EQ(cluster.ask("a", "GET", "/ping").body, "pong!");
  EXPECT_EQ(cluster.ask("a", "GET", "/healthz").status, 200U);
  EXPECT_EQ(cluster.ask("a", "GET", "/readyz").status, 503U);
  EXPECT_EQ(cluster.ask("a", "GET", "/duck").status, 503U);
  EXPECT_EQ(cluster.ask("a", "GET", "/status").status, 200U);
}

TEST(Api, rejects_unknown_paths_wrong_methods_and_malformed_requests) {
  SingleNodeCluster cluster;
  EXPECT_EQ(cluster.ask("a", "GET", "/nothing").status, 404U);
  EXPECT_EQ(cluster.ask("a", "GET", "/members/").status, 404U);
  EXPECT_EQ(cluster.ask("a", "POST", "/status", "{}").status, 405U);
  EXPECT_EQ(cluster.ask("a", "GET", "/handover").status, 405U);
  EXPECT_EQ(cluster.ask("a", "GET", "/members/0000000000000001").status, 405U);
  EXPECT_EQ(cluster.ask("a", "POST", "/members", "{").status, 400U);
  EXPECT_EQ(cluster.ask("a", "GET", "/joincluster/nowhere").status, 400U);
}

TEST(Api, never_reports_a_lease_longer_than_the_promise_minus_clock_drift) {
  ThreeNodeCluster cluster;
  for (int i = 0; i < 20; ++i) {
    const auto status = wire::parse_status(cluster.ask("a", "GET", "/status").body);
    ASSERT_TRUE(status);
    EXPECT_LE(status->lease_ms, promise_ms * 99 / 100);
  }
}

}  // namespace
}  // namespace duckduckgoose::node::testing
