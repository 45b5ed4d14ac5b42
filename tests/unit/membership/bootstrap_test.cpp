#include "membership/bootstrap.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <initializer_list>
#include <string>
#include <utility>

namespace duckduckgoose::membership {
namespace {

using namespace std::chrono_literals;

Record fresh_record() {
  Record record;
  record.node = {.id = NodeId{7}, .born = 1'795'478'400'000, .may_lead = true};
  return record;
}

Record record_of(const std::string& cluster) {
  Record record = fresh_record();
  record.cluster = {.name = cluster, .id = ClusterId{99}};
  return record;
}

Record fresh_witness() {
  Record record = fresh_record();
  record.node.may_lead = false;
  return record;
}

/// In the order of the enumerators of StartErrorKind.
const std::array<std::string, 3> reasons{"options: ", "protocol: ", "settings: "};

std::string word_of(const StartDecision& decision) {
  struct Word {
    std::string operator()(const ResumeDecision& /*resume*/) const { return "resume"; }
    std::string operator()(const BootstrapAlone& it) const { return "found " + it.cluster; }
    std::string operator()(const PollTargets& it) const {
      std::string word = "ask for " + it.cluster + " at";
      for (const std::string& target : it.targets) word += " " + target;
      if (!it.bootstrap) return word;
      word += " and found it at";
      for (const std::string& slot : it.bootstrap->slots) word += " " + slot;
      return word;
    }
    std::string operator()(const StartError& it) const {
      return reasons.at(static_cast<std::size_t>(it.reason)) + it.message;
    }
  };
  return std::visit(Word{}, decision);
}

struct Beginning {
  const char* what = "";
  Record record;
  StartSettings start;
  const char* expected = "";  ///< The expected prefix of the decision's text.
};

void check(std::initializer_list<Beginning> table) {
  for (const Beginning& line : table) {
    EXPECT_THAT(word_of(decide_start(line.record, line.start)), testing::StartsWith(line.expected))
        << line.what;
  }
}

// DUCK_JOIN is ignored if the record already has a cluster.
TEST(Start, resumes_the_saved_cluster_unless_the_settings_conflict) {
  check({
      {"no options", record_of("pond"), {}, "resume"},
      {"with --join", record_of("pond"), {.join = {"a:4001"}}, "resume"},
      {"--cluster matches the saved name", record_of("pond"), {.cluster = "pond"}, "resume"},
      {"non-loopback address", record_of("pond"), {.loopback_only = false}, "resume"},
      {"--cluster differs from the saved name",
       record_of("pond"),
       {.cluster = "lake"},
       "settings: --cluster lake: the data directory belongs to cluster pond"},
      {"init",
       record_of("pond"),
       {.init = true},
       "settings: init: this node is already in cluster pond"},
  });
}

// Suppose that an operator first tried out a standalone node on each of three hosts. If each
// resumed its own cluster, there would be three geese.
TEST(Start, refuses_to_join_other_hosts_with_the_data_of_a_single_node_loopback_cluster) {
  Record alone = fresh_record();
  const EnrolEvent founded = bootstrap_alone(alone, "pond", "localhost:4001");
  alone.cluster = founded.cluster;
  alone.config = founded.config;
  Record in_company = alone;
  in_company.config.add({NodeId{8}, "localhost:4002", true});
  Record observer = alone;
  observer.node.id = NodeId{8};
  const StartSettings told{.join = {"a:4001", "b:4001"},
                           .data = "/d",
                           .joins_other_host = true,
                           .is_saved_on_loopback = true};
  StartSettings on_this_host = told;
  on_this_host.joins_other_host = false;
  StartSettings known_elsewhere = told;
  known_elsewhere.is_saved_on_loopback = false;
  check({
      {"the only voter", alone, told,
       "settings: --join a:4001, b:4001: data directory /d belongs to a single-node cluster at "
       "localhost:4001; run `duckduckgoose reset --data /d` to let this node join the others, or "
       "start it without --join"},
      {"--join lists only nodes on this host", alone, on_this_host, "resume"},
      {"the saved address is not a loopback address", alone, known_elsewhere, "resume"},
      {"with another voter", in_company, told, "resume"},
      {"an observer", observer, told, "resume"},
  });
}

// Without settings, a node creates a single-node cluster only if it listens on nothing but
// loopback. With `init`, the listening address does not matter.
TEST(Start, creates_a_single_node_cluster_on_loopback_or_with_init) {
  check({
      {"no options", fresh_record(), {}, "found default"},
      {"with --cluster", fresh_record(), {.cluster = "pond"}, "found pond"},
      {"non-loopback address",
       fresh_record(),
       {.loopback_only = false},
       "settings: this node is not in a cluster yet, and it listens on a non-loopback address, so "
       "it will not create one automatically; either run `duckduckgoose init` once on the first "
       "node and start the others with --join HOST:PORT"},
      {"init", fresh_record(), {.loopback_only = false, .init = true}, "found default"},
      {"init and join",
       fresh_record(),
       {.join = {"a:1", "b:2"}, .init = true},
       "options: init creates a new cluster, but --join a:1, b:2 joins an existing one"},
      {"a witness", fresh_witness(), {}, "settings: a witness cannot create a cluster"},
      {"a witness, init",
       fresh_witness(),
       {.init = true},
       "settings: a witness cannot create a cluster"},
  });
}

// Suppose that three hosts have lost their settings. If each node created its own cluster, there
// would be three geese.
TEST(Start, does_not_create_a_cluster_implicitly_if_the_settings_forbid_it) {
  const StartSettings told{.needs_cluster = "write it"};
  const auto with = [&told](auto change) {
    StartSettings start = told;
    change(start);
    return start;
  };
  const char* const refusal = "settings: no cluster is configured for this node; write it";
  check({
      {"no options", fresh_record(), told, refusal},
      {"not on loopback", fresh_record(), with([](StartSettings& it) { it.loopback_only = false; }),
       refusal},
      {"expect without join", fresh_record(), with([](StartSettings& it) { it.expect = 3; }),
       refusal},
      {"a witness", fresh_witness(), told, refusal},
      {"init", fresh_record(), with([](StartSettings& it) { it.init = true; }), "found default"},
      {"join", fresh_record(), with([](StartSettings& it) { it.join = {"a:1"}; }),
       "ask for default at"},
      {"already in a cluster", record_of("pond"), told, "resume"},
  });
}

TEST(Start, polls_every_join_address_on_a_fresh_node) {
  check({
      {"one address", fresh_record(), {.join = {"a:4001"}}, "ask for default at a:4001"},
      {"two addresses and --cluster",
       fresh_record(),
       {.cluster = "pond", .join = {"a:1", "b:2"}},
       "ask for pond at a:1 b:2"},
      {"non-loopback address",
       fresh_record(),
       {.join = {"a:1"}, .loopback_only = false},
       "ask for default at a:1"},
      {"a witness", fresh_witness(), {.join = {"a:1"}}, "ask for default at a:1"},
  });
}

// --expect N needs the addresses of all N nodes in --join.
TEST(Start, bootstraps_with_expect_only_if_join_lists_all_the_nodes) {
  check({
      {"three addresses",
       fresh_record(),
       {.cluster = "pond", .join = {"b:1", "a:1", "c:1"}, .expect = 3},
       "ask for pond at b:1 a:1 c:1 and found it at a:1 b:1 c:1"},
      {"a witness",
       fresh_witness(),
       {.join = {"b:1", "a:1", "c:1"}, .expect = 3},
       "ask for default at b:1 a:1 c:1 and found it at a:1 b:1 c:1"},
      {"no addresses",
       fresh_record(),
       {.expect = 3},
       "options: --expect 3 requires --join to list all 3 nodes, but it lists none; list each node "
       "under its own name, and do not lower the number, because the nodes might then create "
       "separate clusters"},
      {"too few addresses",
       fresh_record(),
       {.join = {"a:1", "b:1"}, .expect = 3},
       "options: --expect 3 requires --join to list all 3 nodes, but it lists 2: a:1, b:1; list "
       "each "
       "node under its own name, and do not lower the number, because the nodes might then create "
       "separate clusters"},
      {"too many addresses",
       fresh_record(),
       {.join = {"a:1", "b:1"}, .expect = 1},
       "options: --expect 1 requires --join to list all 1 nodes, but it lists 2: a:1, b:1"},
      {"a duplicate address",
       fresh_record(),
       {.join = {"a:1", "b:1", "a:1"}, .expect = 3},
       "options: --expect 3: --join lists a:1 twice"},
      {"an even --expect",
       fresh_record(),
       {.join = {"a:1", "b:1"}, .expect = 2},
       "options: --expect 2: a cluster must be created with an odd number of nodes, at most 5"},
      {"--expect above the limit",
       fresh_record(),
       {.expect = 7},
       "options: --expect 7: a cluster must be created with"},
      {"init",
       fresh_record(),
       {.expect = 3, .init = true},
       "options: init creates a single-node cluster"},
      {"already in a cluster", record_of("pond"), {.join = {"a:1"}, .expect = 3}, "resume"},
  });
}

TEST(FoundAlone, derives_a_single_node_cluster_from_the_saved_record) {
  const EnrolEvent founded = bootstrap_alone(fresh_record(), "pond", "localhost:4001", 100ms);
  EXPECT_EQ(founded.cluster.name, "pond");
  EXPECT_NE(founded.cluster.id, ClusterId{});
  EXPECT_EQ(founded.config.stamp, (ConfigVersion{Term{0}, 1}));
  EXPECT_EQ(founded.config.token_base, fresh_record().node.born);
  Record founder = fresh_record();
  EXPECT_FALSE(was_just_recovered(founder));
  EXPECT_FALSE(may_be_recovered(founder));
  founder.config = founded.config;
  EXPECT_FALSE(was_just_recovered(founder));
  EXPECT_FALSE(may_be_recovered(founder));
  EXPECT_EQ(founded.config.promise, 100ms);
  EXPECT_EQ(founded.config.members, (std::vector{Member{NodeId{7}, "localhost:4001", true}}));
  EXPECT_TRUE(founded.config.removed.empty());
}

// If a crash interrupts the bootstrap, the next start creates the same cluster. A node that has
// lost its data creates a different one.
TEST(FoundAlone, derives_the_cluster_id_from_the_node_id_and_first_start_time) {
  const auto id_of = [](const Record& record) {
    return bootstrap_alone(record, "pond", "a:1").cluster.id;
  };
  Record started = fresh_record();
  started.starts = 9;
  started.saves = 30;
  EXPECT_EQ(id_of(started), id_of(fresh_record()));
  Record wiped = fresh_record();
  wiped.node.id = NodeId{8};
  EXPECT_NE(id_of(wiped), id_of(fresh_record()));
  Record later = fresh_record();
  later.node.born += 1;
  EXPECT_NE(id_of(later), id_of(fresh_record()));
}

std::vector<Founder> three_founders() {
  return {{"a:1", {NodeId{9}, 100, true}},
          {"b:1", {NodeId{3}, 300, false}},
          {"c:1", {NodeId{5}, 200, true}}};
}

const BootstrapConfig bootstrap{"pond", {"a:1", "b:1", "c:1"}, 100ms, {}};

// All founders write version 1 and term 0, and use the latest `born` as the token base.
TEST(FoundTogether, derives_the_configuration_from_the_founders_responses) {
  const EnrolEvent founded = bootstrap_together(bootstrap, three_founders());
  EXPECT_EQ(founded.cluster.name, "pond");
  EXPECT_EQ(founded.config.stamp, (ConfigVersion{Term{0}, 1}));
  EXPECT_EQ(founded.config.token_base, 300U);
  EXPECT_EQ(founded.config.promise, 100ms);
  EXPECT_EQ(founded.config.members,
            (std::vector<Member>{
                {NodeId{3}, "b:1", false}, {NodeId{5}, "c:1", true}, {NodeId{9}, "a:1", true}}));
}

TEST(FoundTogether, derives_the_cluster_id_from_all_settings_and_founders) {
  const ClusterId id = bootstrap_together(bootstrap, three_founders()).cluster.id;
  EXPECT_NE(id, ClusterId{});
  EXPECT_EQ(bootstrap_together(bootstrap, three_founders()).cluster.id, id);
  std::vector<std::pair<BootstrapConfig, std::vector<Founder>>> others(
      8, {bootstrap, three_founders()});
  others[0].first.cluster = "lake";
  others[1].first.promise = 101ms;
  others[2].first.limits.voters = 3;
  others[3].first.limits.shrink_after += 1ms;
  others[4].second[1].slot = "b:2";
  others[5].second[1].node.id = NodeId{4};
  others[6].second[1].node.born = 301;
  others[7].second[1].node.may_lead = true;
  for (const auto& [other, founders] : others)
    EXPECT_NE(bootstrap_together(other, founders).cluster.id, id);
}

// The cluster has never had a goose, and so many disks are lost that it can never reach a quorum.
TEST(Stillborn, cluster_is_detected_if_it_loses_its_quorum_before_its_first_goose) {
  Record record = record_of("pond");
  record.config = bootstrap_together(bootstrap, three_founders()).config;
  record.node.id = NodeId{3};
  EXPECT_FALSE(can_never_have_leader(record, {}));
  EXPECT_FALSE(can_never_have_leader(record, {NodeId{5}}));
  EXPECT_FALSE(can_never_have_leader(record, {NodeId{5}, NodeId{77}}));
  EXPECT_TRUE(can_never_have_leader(record, {NodeId{5}, NodeId{9}}));
  record.config.stamp.term = Term{1};
  EXPECT_FALSE(can_never_have_leader(record, {NodeId{5}, NodeId{9}}))
      << "expected a voter not to give up on a cluster that has already had a goose";
}

// By running `recover`, an operator declares that the quorum is permanently lost.
TEST(Recovered, node_is_the_only_voter_of_a_new_cluster_with_higher_tokens) {
  Record record = record_of("pond");
  record.config = bootstrap_together(bootstrap, three_founders()).config;
  record.config.token_base = 1'000'000;
  record.config.mark_removed(NodeId{44}, RemovedBy::operator_);
  record.node = {.id = NodeId{3}, .born = 999'000};
  record.saves = 8;
  record.term = Term{50};
  record.voted_for = NodeId{5};
  record.promise_max = 700ms;
  const Record alone = recovered_record(record, 7);
  EXPECT_EQ(alone.cluster.name, "pond");
  EXPECT_NE(alone.cluster.id, ClusterId{99});
  EXPECT_EQ(alone.config.members, (std::vector{Member{NodeId{3}, "b:1"}}))
      << "expected the recovered node to be the only voter, and no longer cordoned";
  EXPECT_EQ(alone.config.stamp, (ConfigVersion{Term{0}, 1}));
  EXPECT_EQ(alone.config.token_base, 1'000'053U + (1U << 20U))
      << "expected the token base to allow for 2^20 elections that the node might have missed";
  EXPECT_EQ(recovered_record(record, 5'000'000'000).config.token_base, 5'000'000'003U);
  EXPECT_TRUE(alone.config.removed.empty());
  EXPECT_EQ(alone.config.promise, bootstrap.promise);
  EXPECT_EQ(alone.term, Term{0});
  EXPECT_FALSE(alone.voted_for);
  EXPECT_EQ(alone.promise_max, 700ms) << "expected the node to still honour its old promises";
  EXPECT_EQ(alone.saves, 9U);
  EXPECT_TRUE(was_just_recovered(alone));
  Record later = alone;
  later.config.stamp = {Term{3}, 2};
  later.config.add({NodeId{4}, "c:1"});
  EXPECT_TRUE(may_be_recovered(later));
  EXPECT_FALSE(may_be_recovered(record));
  record.node.born = 2'000'000;
  EXPECT_TRUE(may_be_recovered(recovered_record(record, 7)))
      << "expected the recovery to be detected even on a node that joined long after the bootstrap";
}

TEST(Recovered, nodes_from_the_same_cluster_issue_different_tokens) {
  Record record = fresh_record();
  record.config = bootstrap_together(bootstrap, three_founders()).config;
  record.node.id = NodeId{3};
  const Record one = recovered_record(record, 7);
  record.node.id = NodeId{5};
  EXPECT_NE(recovered_record(record, 7).config.token(Term{1}), one.config.token(Term{1}));
}

TEST(Stillborn, cluster_is_detected_by_an_observer_once_all_voters_are_lost) {
  Record record = fresh_record();
  EXPECT_FALSE(can_never_have_leader(record, {}));
  record.cluster = {"pond", ClusterId{99}};
  record.config = bootstrap_together(bootstrap, three_founders()).config;
  record.config.stamp.term = Term{4};
  EXPECT_FALSE(can_never_have_leader(record, {NodeId{5}, NodeId{9}}));
  EXPECT_TRUE(can_never_have_leader(record, {NodeId{3}, NodeId{5}, NodeId{9}}));
  record.config.mark_removed(record.node.id, RemovedBy::operator_);
  EXPECT_FALSE(can_never_have_leader(record, {NodeId{3}, NodeId{5}, NodeId{9}}))
      << "expected the node not to start over, because an operator has removed it";
}

}  // namespace
}  // namespace duckduckgoose::membership
