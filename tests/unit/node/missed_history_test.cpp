#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "name_runner.hpp"
#include "net/wall_clock.hpp"
#include "node/history/history.hpp"
#include "stranger.hpp"
#include "wire/history.hpp"
#include "wire/ids.hpp"
#include "wire/limits.hpp"

/// Tests that a node that was down or partitioned fills the holes in its history.
namespace duckduckgoose::node::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class MissedHistory : public ::testing::Test {
 protected:
  wire::History history_of(const std::string& node, const std::string& path = "/history?names") {
    return wire::parse_history(cluster.ask(node, "GET", path).body).value_or(wire::History{});
  }
  std::vector<wire::PastTenure> tenures_of(const std::string& node) {
    return history_of(node).tenures;
  }
  std::vector<wire::PastTenure> turns_of(const std::string& node) {
    return history_of(node, "/names/mail/history").tenures;
  }
  /// One line for each tenure and turn, without the times that each node measures for itself.
  std::vector<std::string> outline_of(const std::string& node) {
    std::vector<std::string> lines;
    const auto add = [&lines](const std::string& name, const std::vector<wire::PastTenure>& all) {
      for (const wire::PastTenure& it : all) {
        lines.push_back(name + " " + std::to_string(it.token.value) + " " + it.cause_code +
                        (it.until ? " ended" : "") + (it.quorum_lost ? " quorum_lost" : ""));
      }
    };
    const wire::History history = history_of(node);
    add("goose", history.tenures);
    for (const auto& it : history.names.value_or(std::vector<wire::ServiceHistory>{}))
      add(it.name, it.tenures);
    return lines;
  }
  bool settles() {
    const bool agree = cluster.until([&] { return cluster.agree(); });
    cluster.run_for(3s);
    return agree;
  }
  void hand_over(const std::string& to, const std::string& path = "/handover") {
    const std::string body = R"({"to":")" + cluster.id(to) + R"("})";
    ASSERT_TRUE(cluster.until([&] { return cluster.ask(to, "POST", path, body).status == 200U; }));
  }
  std::unique_ptr<NameRunner> run(const std::string& node, const std::string& name = "mail") {
    return std::make_unique<NameRunner>(cluster, node, name);
  }
  bool gets_name(const NameRunner& runner) {
    return cluster.until([&] { return runner.has_name(); });
  }

  /// "a" is the goose and runs mail, "b" is its spare, and "c" is a witness.
  void start_pair() {
    cluster.start("a");
    cluster.start("b", {"a"});
    auto witness = cluster.settings("c", {"a"});
    witness.witness = true;
    cluster.start_as("c", std::move(witness));
    ASSERT_TRUE(cluster.until([&] { return cluster.agree() && cluster.status("a").voters == 3U; }));
    on_a = run("a");
    ASSERT_TRUE(gets_name(*on_a));
    on_b = run("b");
    address_of_b = cluster["b"].address();
    cluster.run_for(3s);
  }
  /// "a" fails, "b" takes over and crashes, and after `wait` "a" returns and takes over again.
  void bad_night(bool is_partition, Duration wait = 6s) {
    start_pair();
    on_a.reset();
    is_partition ? cluster.cut_off("a", true) : cluster.kill("a");
    ASSERT_TRUE(gets_name(*on_b));
    cluster.run_for(20s);
    cluster.kill("b");
    on_b.reset();
    cluster.run_for(wait);
    is_partition ? cluster.cut_off("a", false) : cluster.restart("a");
    on_a = run("a");
    ASSERT_TRUE(gets_name(*on_a));
    ASSERT_TRUE(settles());
  }
  void expect_whole_night() {
    const auto tenures = tenures_of("a");
    ASSERT_EQ(tenures.size(), 3U);
    EXPECT_EQ(tenures[1].goose.address, address_of_b);
    EXPECT_THAT(tenures[0].cause, HasSubstr(address_of_b + ", did not respond"));
    EXPECT_EQ(cluster.status("a").cause_code, "promise_ran_out");
    EXPECT_LT(tenures[0].gap_ms, 20'000U) << "expected the gap to exclude the tenure of b";
    const auto turns = turns_of("a");
    ASSERT_EQ(turns.size(), 3U);
    EXPECT_THAT(turns[0].cause, HasSubstr(address_of_b + " stopped responding"));
    EXPECT_LT(turns[0].gap_ms, 20'000U) << "expected the gap to exclude the turn of b";
    EXPECT_EQ(outline_of("a"), outline_of("c"));
  }

  TestCluster cluster;
  std::unique_ptr<NameRunner> on_a;
  std::unique_ptr<NameRunner> on_b;
  std::string address_of_b;
};

TEST_F(MissedHistory, frozen_voter_does_not_date_a_move_at_its_thaw) {
  start_pair();
  cluster.freeze("c");
  hand_over("b", "/names/mail/handover");
  cluster.run_for(5s);
  cluster.resume("c");
  ASSERT_TRUE(settles());
  ASSERT_EQ(turns_of("a").size(), 2U);
  EXPECT_EQ(turns_of("c"), turns_of("a"));
}

TEST_F(MissedHistory, times_are_converted_again_after_the_senders_clock_has_been_set_back) {
  cluster.found({"a"}, 1);
  Stranger peer{cluster, "a"};
  wire::Hello hello = peer.theirs();
  hello.incarnation = {.id = NodeId{77}, .starts = 1, .nonce = {5}};
  hello.address = "localhost:9";
  hello.to.reset();
  peer.say(wire::encode(hello));
  const auto report_turn = [&](std::uint64_t token, std::chrono::hours lag) {
    const wire::WallTime now = wall_now() - lag;
    const wire::PastTenure turn{.goose = {.id = NodeId{77}}, .token = Token{token}, .from = now};
    const wire::History sent{
        .cluster_id = *hello.cluster_id, .now = now, .names = {{{"mail", {turn}}}}};
    peer.say(wire::encode(wire::Call{token, "POST", "/history", wire::to_json(sent)}));
    cluster.run_for(100ms);
  };
  report_turn(1, 0h);
  report_turn(2, 1h);
  const auto checks = peer.calls("/history?after=" + std::to_string(wire::integer_max));
  ASSERT_EQ(checks.size(), 1U);
  const wire::History time{.cluster_id = *hello.cluster_id, .now = wall_now() - 1h};
  peer.say(wire::encode(wire::Reply{checks[0].id, 200, wire::to_json(time)}));
  report_turn(3, 1h);
  EXPECT_LT(wall_now() - turns_of("a").at(0).from, 1s);
}

TEST_F(MissedHistory, restarted_goose_learns_who_led_and_ran_the_service_meanwhile) {
  bad_night(false);
  expect_whole_night();
}

TEST_F(MissedHistory, reconnected_goose_learns_who_led_and_ran_the_service_meanwhile) {
  bad_night(true);
  expect_whole_night();
}

TEST_F(MissedHistory, tenure_and_turn_record_that_quorum_was_lost_before_them) {
  bad_night(false, 26s);
  for (const std::string node : {"a", "c"}) {
    const auto tenures = tenures_of(node);
    EXPECT_TRUE(tenures.at(0).quorum_lost) << node;
    EXPECT_THAT(tenures.at(0).cause, ::testing::EndsWith("; the cluster had lost its quorum"));
    EXPECT_TRUE(turns_of(node).at(0).quorum_lost) << node;
    EXPECT_FALSE(tenures.at(1).quorum_lost) << "expected an ordinary failover on " << node;
  }
}

TEST_F(MissedHistory, loss_of_quorum_is_not_recorded_again_at_the_next_failover) {
  bad_night(false, 26s);
  cluster.restart("b");
  ASSERT_TRUE(settles());
  cluster.kill("a");
  ASSERT_TRUE(settles());
  const auto tenures = tenures_of("c");
  EXPECT_TRUE(tenures.at(1).quorum_lost);
  EXPECT_FALSE(tenures.at(0).quorum_lost);
}

TEST_F(MissedHistory, voter_does_not_take_its_own_partition_for_a_loss_of_quorum) {
  cluster.found({"a", "b", "c"}, 3);
  cluster.cut_off("c", true);
  cluster.run_for(20s);
  cluster.kill("a");
  cluster.cut_off("c", false);
  cluster.restart("a");
  ASSERT_TRUE(settles());
  for (const std::string node : {"a", "b", "c"}) {
    const auto tenures = tenures_of(node);
    EXPECT_THAT(tenures.at(0).cause, Not(HasSubstr("quorum"))) << node;
    EXPECT_GE(tenures.at(1).lasted_ms, 20'000U) << node;
  }
}

TEST_F(MissedHistory, cluster_that_was_switched_off_records_that_quorum_was_lost) {
  cluster.found({"a", "b", "c"}, 3);
  cluster.run_for(3s);
  for (const std::string node : {"a", "b", "c"}) cluster.kill(node);
  cluster.run_for(30s);
  for (const std::string node : {"a", "b", "c"}) cluster.restart(node);
  ASSERT_TRUE(settles());
  for (const std::string node : {"a", "b", "c"}) EXPECT_TRUE(tenures_of(node).at(0).quorum_lost);
}

TEST_F(MissedHistory, returning_duck_has_every_move_and_erases_nothing) {
  cluster.found({"a", "b", "c"}, 3);
  on_a = run("a");
  ASSERT_TRUE(gets_name(*on_a));
  on_b = run("b");
  cluster.run_for(3s);
  cluster.kill("c");
  cluster.run_for(10s);
  for (const std::string to : {"b", "a", "b"}) hand_over(to, "/names/mail/handover");
  hand_over("b");
  cluster.run_for(3s);
  const auto before = turns_of("b");
  ASSERT_EQ(before.size(), 4U);
  cluster.restart("c");
  ASSERT_TRUE(settles());
  for (const std::string node : {"a", "b", "c"}) EXPECT_EQ(turns_of(node), before) << node;
  EXPECT_EQ(outline_of("c"), outline_of("b"));
  EXPECT_GE(tenures_of("c").at(1).lasted_ms, 13'000U)
      << "expected node c to learn that the tenure of a continued after c had crashed";
}

TEST_F(MissedHistory, new_voter_fetches_the_turns_of_more_services_than_fit_in_a_reply) {
  cluster.found({"a"}, 1);
  for (int round = 0; round < 5; ++round) {
    std::vector<std::unique_ptr<NameRunner>> runners;
    runners.reserve(100);
    for (int i = 0; i < 100; ++i) runners.push_back(run("a", "service-" + std::to_string(i)));
    for (const auto& it : runners) ASSERT_TRUE(gets_name(*it));
    for (const auto& it : runners) it->end();
    cluster.run_for(1s);
  }
  ASSERT_GT(wire::to_json(history_of("a")).size(), wire::body_bytes_max);
  cluster.start("b", {"a"});
  cluster.start("c", {"a"});
  ASSERT_TRUE(cluster.until([&] { return cluster.status("a").voters == 3U; }));
  ASSERT_TRUE(settles());
  EXPECT_EQ(outline_of("b"), outline_of("a"));
}

TEST_F(MissedHistory, every_node_gives_the_time_of_the_election_and_not_of_its_own_return) {
  cluster.found({"a", "b", "c"}, 3);
  cluster.run_for(20s);
  const auto expect_election_time = [&](const std::string& node) {
    ASSERT_TRUE(settles());
    const wire::Status goose = cluster.status(cluster.goose());
    const wire::Status duck = cluster.status(node);
    EXPECT_LE(std::chrono::abs(*duck.since - *goose.since), 200ms) << node;
    EXPECT_EQ(duck.goose->since, duck.since);
    EXPECT_NEAR(static_cast<double>(*duck.since_ms), static_cast<double>(*goose.since_ms), 200);
  };
  cluster.kill("b");
  cluster.restart("b");
  expect_election_time("b");
  cluster.cut_off("c", true);
  ASSERT_TRUE(cluster.until([&] { return !cluster.status("c").goose; }));
  cluster.cut_off("c", false);
  expect_election_time("c");
  cluster.start("observer", {"a"});
  expect_election_time("observer");
  cluster.kill("c");
  hand_over("b");
  cluster.run_for(20s);
  cluster.restart("c");
  expect_election_time("c");
}

TEST_F(MissedHistory, every_voter_learns_the_reason_for_a_handover) {
  const std::vector<std::string> voters{"a", "b", "c", "d", "e"};
  cluster.found(voters, 5);
  for (const std::string to : {"e", "d", "c"}) {
    ASSERT_TRUE(settles());
    const std::string body = R"({"because":"new kernel","to":")" + cluster.id(to) + R"("})";
    ASSERT_EQ(cluster.ask(to, "POST", "/handover", body).status, 200U);
    ASSERT_TRUE(settles());
    for (const std::string& it : voters)
      EXPECT_EQ(tenures_of(it).at(0).because, "new kernel") << it;
  }
}

TEST_F(MissedHistory, status_lists_a_witness_as_such) {
  start_pair();
  for (const std::string node : {"a", "c"}) {
    for (const wire::MemberStatus& it : cluster.status(node).members)
      EXPECT_EQ(it.witness.has_value(), wire::to_text(it.id) == cluster.id("c")) << node;
  }
}

TEST_F(MissedHistory, fetched_tenure_is_never_put_in_front_of_the_newest_own_one) {
  Log log{{.sink = [](std::string_view) {}}};
  History history{cluster.loop(), log, "/data"};
  const auto with_token = [](std::uint64_t token) {
    return wire::PastTenure{.token = Token{token}};
  };
  ASSERT_TRUE(history.record_start(ClusterId{7}, with_token(2), true));
  history.catch_up(NodeId{1}, {with_token(3), with_token(2), with_token(1)});
  EXPECT_TRUE(history.record_start(ClusterId{7}, with_token(3), false))
      << "expected a new tenure, because the on-change hook runs only for one";
  EXPECT_EQ(history.latest(ClusterId{7}, 100).tenures.size(), 3U);
}

TEST(MissedTurns, stale_copy_adds_a_start_but_does_not_erase_an_end) {
  const wire::WallTime began{1h};
  const wire::PastTenure stale{.token = Token{7}, .from = began, .cause_code = "moved"};
  wire::PastTenure late{
      .token = Token{7}, .from = began + 10s, .until = began + 60s, .cause_code = "earlier"};
  late.mark_estimate("from");
  NameHistory turns;
  turns.learn({{.name = "mail", .tenures = {late}}});
  turns.catch_up({{.name = "mail", .tenures = {stale}}});
  const wire::PastTenure turn = turns.turns_for("mail").at(0);
  EXPECT_EQ(turn.cause_code, "moved");
  EXPECT_EQ(turn.until, late.until);
  EXPECT_EQ(turn.lasted_ms, 60'000U);
  EXPECT_TRUE(turns.missed_turns(turns.request_after("")).empty())
      << "expected an empty reply to a voter that has missed nothing";
}

TEST(MissedTurns, outages_outlast_later_moves_until_there_are_too_many) {
  NameHistory turns;
  const auto add_turn = [&turns](std::uint64_t token, std::size_t outages) {
    turns.learn(
        {{"mail", {{.token = Token{token}, .outages = std::vector<wire::Outage>(outages)}}}});
  };
  const auto counts = [&turns] {
    std::vector<std::size_t> all;
    for (const wire::PastTenure& it : turns.turns_for("mail")) all.push_back(it.outages.size());
    return all;
  };
  add_turn(1, 4);
  for (std::uint64_t token = 2; token <= 5; ++token) add_turn(token, 0);
  EXPECT_THAT(counts(), ::testing::ElementsAre(0, 0, 0, 0, 4));
  for (std::uint64_t token = 6; token <= 8; ++token) add_turn(token, 4);
  EXPECT_THAT(counts(), ::testing::ElementsAre(4, 4, 4, 0, 0, 0, 0, 2));
}

TEST(MissedTurns, voters_copy_does_not_end_a_turn_that_the_goose_is_watching) {
  const wire::WallTime began{1h};
  wire::ServiceStatus mail{.name = "mail"};
  mail.holder.emplace();
  mail.token = Token{7};
  NameHistory turns;
  ASSERT_TRUE(turns.update({mail}, Term{1}, began));
  const wire::PastTenure ended{.token = Token{7}, .from = began, .until = began + 60s};
  turns.catch_up({{.name = "mail", .tenures = {ended}}});
  EXPECT_FALSE(turns.turns_for("mail").at(0).until);
}

}  // namespace
}  // namespace duckduckgoose::node::testing
