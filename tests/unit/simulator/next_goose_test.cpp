#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/sim_cluster.hpp"
#include "fake/http.hpp"
#include "wire/ids.hpp"

/// Tests which node becomes the next goose, and when the current goose must stay.
namespace duckduckgoose::sim {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

struct Cluster {
  Cluster() {
    cluster.on_line = [this](std::size_t place, std::string_view line) {
      log += name_of_place(place) + " " + std::string{line};
      if (line.contains("msg=\"this node is the goose")) ++tenures;
    };
    settings.listen = "0.0.0.0";
    settings.insecure = true;
  }

  /// Bootstraps a cluster with `founders` nodes, and then lets `others` more nodes join.
  void found(std::size_t founders, std::size_t others = 0) {
    for (std::size_t i = 0; i < founders; ++i) {
      settings.join.push_back("10.0.0." + std::to_string(i + 1) + ":4001");
    }
    settings.expect = founders;
    for (std::size_t i = 0; i < founders; ++i) cluster.start(cluster.add(settings));
    ASSERT_TRUE(cluster.run_until([&] { return cluster.agree(); }, 10s)) << log;
    settings.expect.reset();
    for (std::size_t i = 0; i < others; ++i) cluster.start(cluster.add(settings));
    ASSERT_TRUE(cluster.run_until([&] { return cluster.agree(); }, 10s)) << log;
    cluster.run_for(3s);
  }

  using OnAnswer = std::function<void(std::optional<net::Response>)>;
  void ask(std::size_t place, net::Method method, const std::string& target,
           const std::string& body, OnAnswer on_answer) {
    const auto machine = cluster[place].machine;
    fake::ask({.from = machine,
               .to = machine,
               .port = 4001,
               .method = method,
               .target = target,
               .body = body},
              20s, std::move(on_answer));
  }

  /// Sends a POST request and runs the simulation until it completes. Status 0 means no response.
  net::Response post(std::size_t place, const std::string& target, const std::string& body = "{}") {
    std::optional<net::Response> answer;
    bool is_over = false;
    ask(place, net::Method::post, target, body, [&](std::optional<net::Response> got) {
      answer = std::move(got);
      is_over = true;
    });
    while (!is_over) cluster.world.run_once();
    return answer.value_or(net::Response{.status = 0});
  }

  std::string id(std::size_t place) { return wire::to_text(cluster[place].node->id()); }

  /// The node's entry in the goose's member list.
  wire::MemberStatus shown(std::size_t place) {
    const auto members = cluster.status(cluster.goose().value()).members;
    const auto it = std::ranges::find(members, cluster[place].node->id(), &wire::MemberStatus::id);
    return it == members.end() ? wire::MemberStatus{} : *it;
  }

  /// Starts three voters and one observer. Returns the observer's index.
  std::size_t found_with_observer() {
    found(3, 1);
    for (std::size_t place = 0; place < 4; ++place) {
      if (!shown(place).voter) return place;
    }
    ADD_FAILURE() << "expected one of the four nodes to be an observer, but all are voters";
    return 0;
  }

  node::Settings settings;
  std::string log;
  std::size_t tenures = 0;
  SimCluster cluster{1};
};

TEST(NextGoose, is_never_a_cordoned_observer_that_was_promoted_to_voter) {
  Cluster it;
  const std::size_t observer = it.found_with_observer();
  ASSERT_EQ(it.post(observer, "/cordon", R"({"node":")" + it.id(observer) + R"("})").status, 200U)
      << it.log;
  const std::size_t goose = *it.cluster.goose();
  std::size_t dead = 0;
  while (dead == goose || dead == observer) ++dead;
  it.cluster.kill(dead);
  ASSERT_TRUE(it.cluster.run_until([&] { return it.shown(observer).voter; }, 60s)) << it.log;
  EXPECT_EQ(it.shown(observer).cordoned, true);
  it.cluster.start(dead);
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s)) << it.log;
  it.cluster.run_for(3s);
  for (int round = 0; round < 4; ++round) {
    const std::size_t former = *it.cluster.goose();
    EXPECT_EQ(it.post(observer, "/handover").status, 200U) << it.log;
    ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s)) << it.log;
    EXPECT_NE(it.cluster.goose(), former);
    EXPECT_NE(it.cluster.goose(), observer);
    it.cluster.run_for(3s);
  }
  it.cluster.kill(*it.cluster.goose());
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s)) << it.log;
  EXPECT_NE(it.cluster.goose(), observer);
  EXPECT_EQ(it.shown(observer).cordoned, true);
}

// The cordoned voter has the highest priority, so it would otherwise be the next goose.
TEST(NextGoose, is_never_a_cordoned_voter_even_if_the_operator_requests_it) {
  Cluster it;
  it.found(3);
  const std::size_t goose = *it.cluster.goose();
  const std::size_t best = (goose + 1) % 3;
  it.cluster.kill(best);
  it.cluster[best].settings.priority = 200;
  it.cluster.start(best);
  ASSERT_TRUE(it.cluster.run_until([&] { return it.cluster.agree(); }, 10s)) << it.log;
  it.cluster.run_for(3s);
  const std::string naming = R"({"node":")" + it.id(best) + R"("})";
  ASSERT_EQ(it.post(goose, "/cordon", naming).status, 200U) << it.log;
  const auto named = it.post(goose, "/handover", R"({"to":")" + it.id(best) + R"("})");
  EXPECT_EQ(named.status, 409U);
  EXPECT_THAT(named.body, HasSubstr("duckduckgoose uncordon"));
  EXPECT_EQ(it.cluster.goose(), goose) << "expected the same goose after the refused handover";
  EXPECT_EQ(it.post(goose, "/handover").status, 200U) << it.log;
  EXPECT_EQ(it.cluster.goose(), 3 - goose - best);
  ASSERT_EQ(it.post(best, "/uncordon", naming).status, 200U) << it.log;
  EXPECT_EQ(it.post(best, "/handover").status, 200U) << it.log;
  EXPECT_EQ(it.cluster.goose(), best);
}

// One of three voters is dead, so both of the others are needed for a quorum. If an operator tries
// to remove those two, they must not keep handing over to each other until the requests time out.
TEST(NextGoose, is_not_elected_if_removing_the_current_goose_would_lose_the_quorum) {
  Cluster it;
  it.found(3);
  it.settings.observer = true;
  it.cluster.start(it.cluster.add(it.settings));
  const std::size_t goose = *it.cluster.goose();
  it.cluster.kill((goose + 1) % 3);
  it.cluster.run_for(1s);
  it.tenures = 0;
  std::vector<std::string> answers;
  for (const std::size_t place : {goose, (goose + 2) % 3}) {
    it.ask(goose, net::Method::delete_, "/members/" + it.id(place), "",
           [&](const std::optional<net::Response>& answer) {
             answers.push_back(answer ? answer->body : "none");
           });
  }
  it.cluster.run_for(20s);
  EXPECT_EQ(it.tenures, 0U) << it.log;
  EXPECT_EQ(it.cluster.goose(), goose);
  EXPECT_THAT(answers, testing::SizeIs(2));
  EXPECT_THAT(answers, testing::Each(HasSubstr("is not responding")));
}

}  // namespace
}  // namespace duckduckgoose::sim
