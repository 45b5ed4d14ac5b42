#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "membership/profile.hpp"
#include "name_runner.hpp"
#include "stranger.hpp"
#include "test_cluster.hpp"
#include "wire/survey.hpp"

/// Tests for GET /findings.
namespace duckduckgoose::node::testing {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::StartsWith;

/// An observer whose replies the test writes.
class ScriptedObserver : public Stranger {
 public:
  ScriptedObserver(TestCluster& cluster, const std::string& node, std::uint64_t number = 9)
      : Stranger{cluster, node} {
    wire::Hello hello = theirs();
    hello.incarnation = {.id = NodeId{number}, .starts = 1, .nonce = {5}};
    hello.saves = 1;
    hello.address = "localhost:" + std::to_string(number);
    hello.features = membership::features_of({.observer_only = true});
    hello.to.reset();
    const auto before = cluster.status(node).observers;
    say(wire::encode(hello));
    EXPECT_TRUE(cluster.until([&] { return cluster.status(node).observers > before; }));
  }
  [[nodiscard]] std::size_t requests() const { return calls("/local/brief").size(); }
  /// Replies to the last request like a node that does not know it.
  void refuse() {
    say(wire::encode(wire::Reply{.id = calls("/local/brief").back().id, .status = 404}));
  }
};

class FindingsApi : public ::testing::Test {
 protected:
  static wire::FindingsPage page_in(const net::Response& answer) {
    EXPECT_EQ(answer.status, 200U) << answer.body;
    return wire::parse_findings(answer.body).value_or(wire::FindingsPage{});
  }
  static std::vector<std::string> texts_in(const net::Response& answer) {
    std::vector<std::string> texts;
    for (const wire::Finding& it : page_in(answer).findings)
      texts.push_back(it.code + ": " + it.what + (it.command ? " $ " + *it.command : ""));
    return texts;
  }
  net::Response ask(const std::string& node) { return cluster.ask(node, "GET", "/findings"); }
  /// The findings of a new round.
  std::vector<std::string> fresh(const std::string& node) {
    cluster.run_for(3s);
    return texts_in(ask(node));
  }
  /// Asks the goose "a", and has `observer` refuse its part of the round.
  net::Response ask_beside(ScriptedObserver& observer) {
    std::optional<net::Response> answer;
    const std::size_t before = observer.requests();
    cluster.send("a", "GET", "/findings", {}, [&](auto it) { answer = std::move(it); });
    EXPECT_TRUE(cluster.until([&] { return observer.requests() > before; }));
    observer.refuse();
    EXPECT_TRUE(cluster.until([&] { return answer.has_value(); }));
    return answer.value_or(net::Response{});
  }
  std::size_t rounds() {
    const std::string& log = cluster.log("a");
    std::size_t count = 0;
    for (std::size_t at = 0; (at = log.find("examined ", at + 1)) != std::string::npos;) ++count;
    return count;
  }
  std::string address(const std::string& node) { return cluster.status(node).address; }

  ThreeNodeCluster cluster;
};

TEST_F(FindingsApi, every_node_of_a_healthy_cluster_serves_only_an_empty_list) {
  for (const std::string& node : cluster.names())
    EXPECT_THAT(ask(node).body, StartsWith(R"({"findings":[],"omitted":0,"age_ms":)")) << node;
}

TEST_F(FindingsApi, stopped_node_is_a_finding_until_it_is_back) {
  const std::string stopped = address("c");
  cluster.kill("c");
  EXPECT_THAT(fresh("b"), ElementsAre(StartsWith("unreachable: " + stopped + " refused the")));
  cluster.restart("c");
  cluster.run_for(5s);
  EXPECT_THAT(fresh("b"), IsEmpty());
}

TEST_F(FindingsApi, partitioned_node_is_a_finding_that_does_not_mention_this_machine) {
  cluster.cut_off("c", true);
  EXPECT_THAT(fresh("b"), ElementsAre(AllOf(StartsWith("unreachable: " + address("c")),
                                            Not(HasSubstr("this machine")))));
  EXPECT_EQ(ask("c").status, 503U);
}

TEST_F(FindingsApi, trouble_that_only_a_duck_knows_is_a_finding) {
  const NameRunner active{cluster, "b", "mail", {.version = "library"}};
  ASSERT_TRUE(cluster.until([&] { return active.has_name(); }));
  EXPECT_THAT(fresh("a"), ElementsAre(StartsWith("name_alone: " + address("b"))));
  NameRunner spare{cluster, "c", "mail", {.version = "library"}};
  EXPECT_THAT(fresh("a"), IsEmpty());
  spare.report("its check fails");
  EXPECT_THAT(fresh("a"), ElementsAre(StartsWith("name_unhealthy: " + address("c"))));
}

TEST_F(FindingsApi, failing_service_is_a_finding) {
  NameRunner active{cluster, "b", "mail"};
  ASSERT_TRUE(cluster.until([&] { return active.has_name(); }));
  NameRunner spare{cluster, "c", "mail"};
  spare.send(names::Report{.state = names::ServiceState::waiting});
  active.send(names::Report{.state = names::ServiceState::failing, .why = "it crashed"});
  EXPECT_THAT(fresh("c"), ElementsAre(AllOf(StartsWith("name_down: " + address("b")),
                                            HasSubstr("failing: it crashed"))));
}

TEST_F(FindingsApi, cordoned_spare_is_named_as_the_reason_why_a_service_has_none) {
  const NameRunner active{cluster, "b", "mail", {.version = "library"}};
  ASSERT_TRUE(cluster.until([&] { return active.has_name(); }));
  const NameRunner spare{cluster, "c", "mail", {.version = "library"}};
  ASSERT_EQ(cluster.ask("a", "POST", "/cordon", R"({"node":")" + cluster.id("c") + "\"}").status,
            200U);
  EXPECT_THAT(fresh("a"), ElementsAre(HasSubstr("$ duckduckgoose uncordon " + address("c"))));
}

TEST_F(FindingsApi, goose_examines_only_when_asked_and_at_most_every_two_seconds) {
  cluster.run_for(10s);
  EXPECT_EQ(rounds(), 0U);
  for (const Instant end = net::Loop::now() + 9s; net::Loop::now() < end; cluster.run_for(20ms)) {
    for (const std::string& node : cluster.names()) EXPECT_LE(page_in(ask(node)).age_ms, 3100U);
  }
  EXPECT_EQ(rounds(), 5U);
  cluster.run_for(10s);
  EXPECT_EQ(rounds(), 5U);
}

TEST_F(FindingsApi, duck_reuses_a_response_for_a_second_and_adds_that_time_to_its_age) {
  ask("a");
  cluster.run_for(1500ms);
  EXPECT_GE(page_in(ask("b")).age_ms, 1500U);
  cluster.run_for(800ms);
  EXPECT_GE(page_in(ask("b")).age_ms, 2300U);
  EXPECT_EQ(rounds(), 1U);
  cluster.run_for(300ms);
  EXPECT_LT(page_in(ask("b")).age_ms, 200U);
}

TEST_F(FindingsApi, large_cluster_is_examined_less_often_and_a_few_members_at_a_time) {
  std::deque<ScriptedObserver> observers;
  for (std::uint64_t number = 1; number <= 197; ++number)
    observers.emplace_back(cluster, "a", number);
  const auto requests = [&] {
    std::size_t count = 0;
    for (const ScriptedObserver& it : observers) count += it.requests();
    return count;
  };
  std::optional<net::Response> answer;
  cluster.send("a", "GET", "/findings", {}, [&](auto it) { answer = std::move(it); });
  cluster.run_for(100ms);
  EXPECT_EQ(requests(), 64U);
  std::vector<bool> has_replied(observers.size());
  for (int batch = 0; batch < 4; ++batch) {
    for (std::size_t i = 0; i < observers.size(); ++i) {
      if (has_replied[i] || observers[i].requests() == 0) continue;
      observers[i].refuse();
      has_replied[i] = true;
    }
    cluster.run_for(100ms);
  }
  ASSERT_TRUE(answer);
  const wire::Finding finding = page_in(*answer).findings.at(0);
  EXPECT_THAT(finding.what, HasSubstr("and 193 more"));
  EXPECT_EQ(finding.nodes.size(), 64U);
  cluster.run_for(3s);
  EXPECT_GE(page_in(ask("a")).age_ms, 3000U);
  EXPECT_EQ(requests(), 197U);
}

TEST_F(FindingsApi, findings_that_do_not_fit_in_a_frame_are_counted) {
  std::deque<NameRunner> runners;
  for (int number = 0; number < 200; ++number) {
    runners.emplace_back(cluster, "b", "mail" + std::to_string(number));
    cluster.run_for(5ms);
  }
  ASSERT_TRUE(cluster.until([&] { return runners.back().has_name(); }));
  for (NameRunner& it : runners)
    it.send(names::Report{.state = names::ServiceState::failing, .why = std::string(400, 'x')});
  cluster.run_for(3s);
  const wire::FindingsPage page = page_in(ask("c"));
  EXPECT_GT(page.omitted, 100U);
  EXPECT_EQ(page.findings.size() + page.omitted, 201U);  // The last says that there is no spare.
}

TEST_F(FindingsApi, member_that_cannot_send_its_status_is_unchecked_but_not_unreachable) {
  ScriptedObserver old{cluster, "a"};
  EXPECT_THAT(texts_in(ask_beside(old)),
              ElementsAre(AllOf(StartsWith("unchecked: localhost:9 "),
                                HasSubstr("$ duckduckgoose status --all"))));
}

TEST_F(FindingsApi, slow_round_falls_back_on_a_recent_result_but_not_on_an_old_one) {
  ask("a");
  const ScriptedObserver hung{cluster, "a"};
  cluster.run_for(2s);
  const Instant asked = net::Loop::now();
  EXPECT_THAT(texts_in(ask("a")), IsEmpty());
  EXPECT_LT(net::Loop::now() - asked, 500ms);
  cluster.run_for(10s);
  const net::Response answer = ask("a");
  EXPECT_THAT(texts_in(answer), ElementsAre(StartsWith("unreachable: localhost:9 is not resp")));
  EXPECT_LT(page_in(answer).age_ms, 3500U);
  EXPECT_EQ(hung.requests(), 2U);
}

TEST_F(FindingsApi, caller_gets_an_error_if_the_first_round_takes_too_long) {
  std::deque<ScriptedObserver> hung;
  for (std::uint64_t number = 1; number <= 70; ++number) hung.emplace_back(cluster, "a", number);
  const Instant asked = net::Loop::now();
  EXPECT_EQ(ask("b").status, 503U);
  EXPECT_LT(net::Loop::now() - asked, 5s);
}

TEST_F(FindingsApi, result_of_an_earlier_term_is_not_served) {
  for (const std::string& node : cluster.names()) EXPECT_THAT(texts_in(ask(node)), IsEmpty());
  const Instant asked = net::Loop::now();
  cluster.stop("a");
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  ASSERT_LT(net::Loop::now() - asked, 900ms) << "expected the old results to be still recent";
  for (const std::string& node : cluster.names())
    EXPECT_THAT(texts_in(ask(node)), ElementsAre(StartsWith("unreachable: "))) << node;
}

TEST_F(FindingsApi, recent_result_is_not_served_without_a_goose) {
  EXPECT_THAT(texts_in(ask("a")), IsEmpty());
  cluster.kill("b");
  cluster.kill("c");
  ASSERT_TRUE(cluster.until([&] { return cluster.goose().empty(); }, 1900ms));
  const net::Response answer = ask("a");
  EXPECT_EQ(answer.status, 503U);
  EXPECT_THAT(answer.body, HasSubstr("no_goose"));
}

TEST_F(FindingsApi, duck_does_not_forward_a_forwarded_request) {
  ScriptedObserver observer{cluster, "b"};
  observer.say(wire::encode(wire::Call{.id = 1, .method = "GET", .target = "/findings"}));
  EXPECT_TRUE(observer.hears("not_goose"));
  EXPECT_EQ(rounds(), 0U);
}

TEST(FindingsOfJobs, are_unchecked_if_no_quorum_confirms_the_records) {
  TestCluster cluster;
  auto settings = cluster.settings("a");
  settings.promise = 20s;  // The goose's lease must outlast the round.
  cluster.start_as("a", std::move(settings));
  cluster.start("b", {"a"});
  cluster.start("c", {"a"});
  ASSERT_TRUE(cluster.until([&] { return cluster.agree() && cluster.status("a").voters == 3U; }));
  cluster.run_for(60s);
  cluster.cut_off("b", true);
  cluster.cut_off("c", true);
  EXPECT_THAT(cluster.ask("a", "GET", "/findings").body, HasSubstr("cannot check the jobs"));
}

}  // namespace
}  // namespace duckduckgoose::node::testing
