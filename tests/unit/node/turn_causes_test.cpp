#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "name_runner.hpp"
#include "wire/history.hpp"
#include "wire/names_status.hpp"

/// Tests what a service's history says about a cordon, a slow stop and a long reason.
namespace duckduckgoose::node::testing {
namespace {

class TurnCauses : public ::testing::Test {
 protected:
  std::vector<wire::PastTenure> turns(const std::string& node = "a") {
    const auto answer = cluster.ask(node, "GET", "/names/mail/history");
    return wire::parse_history(answer.body).value_or(wire::History{}).tenures;
  }
  void report(names::ServiceState state, const std::string& why = {}) {
    holder->send(names::Report{.state = state, .why = why, .fingerprints = {"kind=" + kind}});
  }
  void start_on(const std::string& node) {
    holder = std::make_unique<NameRunner>(cluster, node, "mail");
    ASSERT_TRUE(cluster.until([&] { return holder->has_name(); }));
    report(names::ServiceState::running);
    cluster.run_for(2s);
  }
  void add_spare() {
    spare = std::make_unique<NameRunner>(cluster, "c", "mail");
    cluster.run_for(1s);
  }
  void cordon(const std::string& node) {
    ASSERT_EQ(cluster.ask(node, "POST", "/cordon", "{}").status, 200U);
  }
  void until_moved() {
    ASSERT_TRUE(cluster.until([&] { return spare->has_name(); }));
    cluster.run_for(1s);
  }
  void expect_cordon_of(const std::string& node) {
    until_moved();
    EXPECT_EQ(turns().at(0).cause_code, "cordoned");
    EXPECT_EQ(turns().at(0).cause, cluster[node].address() + " was cordoned");
    EXPECT_THAT(cluster.ask(cluster.goose(), "GET", "/metrics").body,
                ::testing::HasSubstr(R"(name_changes_total{name="mail",cause="cordoned"} 1)"));
  }
  /// Moves the service from "b" to "c", and returns the outages of the turn on "b".
  std::vector<wire::Outage> outages_of_a_stop(Duration length) {
    start_on("b");
    add_spare();
    holder->clings(true);
    cluster.send("a", "POST", "/names/mail/handover", "{}", [](const auto&) {});
    report(names::ServiceState::stopping);
    cluster.run_for(length);
    holder->clings(false);
    until_moved();
    EXPECT_EQ(turns("c"), turns("a")) << "expected a duck to have the same history as the goose";
    return turns().at(1).outages;
  }

  ThreeNodeCluster cluster;
  std::string kind = "unit";
  std::unique_ptr<NameRunner> holder;
  std::unique_ptr<NameRunner> spare;
};

TEST_F(TurnCauses, name_the_cordon_of_a_voter) {
  start_on("b");
  add_spare();
  cordon("b");
  expect_cordon_of("b");
}

TEST_F(TurnCauses, name_the_cordon_of_the_goose) {
  start_on("a");
  add_spare();
  cordon("a");
  expect_cordon_of("a");
}

TEST_F(TurnCauses, name_the_cordon_of_an_observer) {
  cluster.start("d", {"a"});
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  start_on("d");
  add_spare();
  cordon("d");
  expect_cordon_of("d");
}

TEST_F(TurnCauses, name_a_cordon_that_had_to_wait_for_a_spare) {
  start_on("b");
  cordon("b");
  cluster.run_for(5s);
  add_spare();
  expect_cordon_of("b");
}

TEST_F(TurnCauses, do_not_blame_a_cordon_for_a_stop_without_a_spare) {
  start_on("b");
  cordon("b");
  cluster.run_for(1s);
  holder->end();
  cluster.run_for(5s);
  add_spare();
  until_moved();
  EXPECT_EQ(turns().at(0).cause_code, "ended");
}

TEST_F(TurnCauses, include_a_slow_stop_as_an_outage) {
  const auto outages = outages_of_a_stop(32s);
  ASSERT_EQ(outages.size(), 1U);
  EXPECT_TRUE(outages[0].slow_stop);
  EXPECT_EQ(outages[0].why, "it was slow to stop");
  EXPECT_LE(std::chrono::abs(outages[0].until.value() - outages[0].from - 32s), 200ms);
}

TEST_F(TurnCauses, omit_a_quick_stop) { EXPECT_TRUE(outages_of_a_stop(1800ms).empty()); }

TEST_F(TurnCauses, omit_the_slow_stop_of_a_program_that_is_finishing_its_work) {
  kind = "library";
  EXPECT_TRUE(outages_of_a_stop(10s).empty());
}

TEST_F(TurnCauses, cut_a_long_reason_between_characters) {
  start_on("b");
  add_spare();
  std::string why = "xx";
  while (why.size() < 300) why += "\u20ac";
  report(names::ServiceState::failing, why);
  cluster.run_for(1s);
  const auto listed = wire::parse_names(cluster.ask("a", "GET", "/names").body).value().names.at(0);
  EXPECT_THAT(listed.machines,
              ::testing::Contains(::testing::Field(&wire::MachineState::why, why.substr(0, 254))));
  holder->end();
  until_moved();
  EXPECT_EQ(turns().at(1).outages.at(0).why, why.substr(0, 119));
  EXPECT_THAT(turns().at(0).cause, ::testing::EndsWith(": " + why.substr(0, 119)));
}

}  // namespace
}  // namespace duckduckgoose::node::testing
