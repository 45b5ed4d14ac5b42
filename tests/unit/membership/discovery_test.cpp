#include "membership/discovery.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

namespace duckduckgoose::membership {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

const Record::Node me{.id = NodeId{7}, .born = 1'795'478'400'000, .may_lead = true};

TargetResponse member(const std::string& target, std::uint64_t id,
                      ConfigVersion stamp = {Term{3}, 4}) {
  TargetResponse answer{.target = target,
                        .node = {NodeId{id}, id, true},
                        .cluster = {"pond", ClusterId{99}},
                        .config = {}};
  answer.config.stamp = stamp;
  answer.config.members = {{NodeId{1}, "a:1", true}, {NodeId{2}, "b:1", true}};
  answer.knows_leader = true;
  return answer;
}

TargetResponse in_cluster(TargetResponse answer, const std::string& name, ClusterId id) {
  answer.cluster = {name, id};
  return answer;
}

TargetResponse fresh(const std::string& target, std::uint64_t id) {
  const Record::Node node = id == me.id.value ? me : Record::Node{NodeId{id}, id, true};
  return {.target = target, .node = node, .cluster = {"pond", {}}, .config = {}};
}

std::string word_of(const PollDecision& choice) {
  if (const auto* join = std::get_if<JoinDecision>(&choice)) return join->message;
  if (const auto* again = std::get_if<PollAgain>(&choice)) return "again: " + again->message;
  const auto& refuse = std::get<StartError>(choice);
  return (refuse.reason == StartErrorKind::protocol ? "protocol: " : "settings: ") + refuse.message;
}

/// Runs one round of polling with these results.
PollDecision decide(Discovery& search, const std::vector<PollResult>& heard) {
  search.begin_round();
  for (const PollResult& it : heard) search.on_result(it);
  EXPECT_TRUE(search.is_complete());
  return search.decide();
}

PollDecision choose(const std::vector<PollResult>& heard) {
  PollTargets ask{"pond", {}, {}};
  for (const PollResult& it : heard) {
    ask.targets.push_back(std::visit([](const auto& one) { return one.target; }, it));
  }
  Discovery search{me, ask};
  return decide(search, heard);
}

std::string choice_of(const std::vector<PollResult>& heard) { return word_of(choose(heard)); }

// If any target is in a cluster with the configured name, the node joins it instead of creating
// one.
TEST(Join, joins_the_cluster_with_the_configured_name) {
  EXPECT_EQ(choice_of({member("a:1", 1)}), "joining cluster pond through a:1");
  EXPECT_EQ(choice_of({fresh("c:1", 3), TargetFailure{"b:1", "refused"}, member("a:1", 1)}),
            "joining cluster pond through a:1");
  EXPECT_EQ(choice_of({in_cluster(member("c:1", 3), "lake", ClusterId{5}), member("a:1", 1)}),
            "joining cluster pond through a:1");
}

TEST(Join, uses_the_newest_configuration_among_the_responses) {
  const PollDecision choice =
      choose({member("a:1", 1, {Term{3}, 9}), member("b:1", 2, {Term{4}, 1}),
              member("c:1", 3, {Term{2}, 20})});
  ASSERT_TRUE(std::holds_alternative<JoinDecision>(choice));
  const EnrolEvent& enrolled = std::get<JoinDecision>(choice).enrolled;
  EXPECT_EQ(enrolled.cluster, (Record::Cluster{"pond", ClusterId{99}}));
  EXPECT_EQ(enrolled.config.stamp, (ConfigVersion{Term{4}, 1}));
  EXPECT_EQ(std::get<JoinDecision>(choice).message, "joining cluster pond through b:1");
}

// The node joins even if the cluster has lost its quorum.
TEST(Join, joins_a_cluster_without_a_goose_and_reports_that_there_is_none) {
  TargetResponse answer = member("a:1", 1);
  answer.knows_leader = false;
  EXPECT_EQ(choice_of({answer}),
            "joining cluster pond through a:1, which currently sees no goose; electing one "
            "requires a majority of the 2 voters");
}

// A node normally joins a cluster that has no goose, but not one that has never elected any.
TEST(Join, skips_a_cluster_that_has_never_had_a_leader_unless_it_lists_this_node) {
  TargetResponse never_led = member("a:1", 1, {Term{0}, 1});
  EXPECT_EQ(
      choice_of({never_led}),
      "again: is waiting to join cluster pond: a:1 (its cluster has not elected a goose yet)");
  EXPECT_EQ(choice_of({never_led, in_cluster(member("b:1", 2), "pond", ClusterId{98})}),
            "joining cluster pond through b:1");
  never_led.config.members.push_back({NodeId{7}, "g:1", true});
  EXPECT_EQ(choice_of({never_led}), "joining cluster pond through a:1");
}

const std::string how_to_found =
    "; to create a cluster, start all N nodes with --expect N (DUCK_EXPECT) and a --join that "
    "lists each of them separately, or run `duckduckgoose init` without --join on one of them";

// A cluster that has lost all its voters has only observers left, and they will also start over
// under new ids. If such nodes joined each other, they would wait for a goose indefinitely.
TEST(Join, skips_a_cluster_whose_voters_are_all_gone) {
  const TargetResponse observer = member("c:1", 3);
  EXPECT_EQ(choice_of({fresh("a:1", 11), fresh("b:1", 12), observer}),
            "again: is waiting to join cluster pond: a:1 (not in a cluster yet), b:1 (not in a "
            "cluster yet), c:1 (its cluster has no voters left)" +
                how_to_found);
  EXPECT_EQ(choice_of({fresh("a:1", 11), TargetFailure{"b:1", "refused"}, observer}),
            "joining cluster pond through c:1");
  EXPECT_EQ(choice_of({fresh("a:1", 11), member("b:1", 2), observer}),
            "joining cluster pond through b:1");
}

// The host names were mixed up when the cluster was created. Its founder is still waiting for the
// others, so no other cluster can be created either.
TEST(Join, joins_a_cluster_that_lists_every_voter_including_this_node_at_the_wrong_address) {
  TargetResponse founder = member("a:1", 1, {Term{0}, 1});
  founder.config.members = {
      {NodeId{1}, "c:1", true}, {NodeId{2}, "a:1", true}, {me.id, "b:1", true}};
  EXPECT_EQ(choice_of({founder, fresh("b:1", 2), fresh("c:1", me.id.value)}),
            "joining cluster pond through a:1");
}

TEST(Join, joins_a_working_cluster_whose_voters_are_at_each_others_addresses) {
  EXPECT_EQ(choice_of({member("a:1", 2), member("b:1", 1)}), "joining cluster pond through a:1");
}

// The founder cannot be elected until another founder has joined it.
TEST(Join, joins_a_founder_at_the_wrong_address_although_it_has_no_goose) {
  TargetResponse founder = member("a:1", 1, {Term{0}, 1});
  founder.config.members = {
      {NodeId{1}, "c:1", true}, {NodeId{2}, "a:1", true}, {me.id, "b:1", true}};
  founder.knows_leader = false;
  EXPECT_THAT(choice_of({founder, fresh("b:1", 2), fresh("c:1", me.id.value)}),
              HasSubstr("joining cluster pond through a:1"));
}

TEST(Join, ignores_a_voter_of_an_old_cluster_whose_addresses_now_belong_to_a_new_one) {
  const TargetResponse stale = in_cluster(member("d:1", 1), "pond", ClusterId{98});
  EXPECT_EQ(choice_of({member("a:1", 1), member("b:1", 2), stale}),
            "joining cluster pond through a:1");
}

TEST(Join, skips_a_cluster_whose_observer_responds_at_a_lost_voters_address) {
  EXPECT_THAT(choice_of({member("a:1", 3), fresh("b:1", 12)}),
              HasSubstr("a:1 (its cluster has no voters left)"));
}

TEST(Discovery, rejoins_a_cluster_that_it_left_only_if_the_cluster_has_a_goose) {
  TargetResponse answer = member("a:1", 1);
  answer.knows_leader = false;
  Discovery search{me, {"pond", {"a:1"}, {}, answer.cluster.id}};
  EXPECT_EQ(word_of(decide(search, {answer})),
            "again: is waiting to join cluster pond: a:1 (its cluster has no voters left)");
  answer.knows_leader = true;
  EXPECT_EQ(word_of(decide(search, {answer})), "joining cluster pond through a:1");
}

// A node with --join retries indefinitely, and reports what it is waiting for.
TEST(Join, waits_until_a_target_is_in_the_cluster) {
  EXPECT_EQ(
      choice_of(
          {TargetFailure{"a:1", "connection refused"}, TargetFailure{"b:1", "no answer for 5 s"}}),
      "again: is waiting to join cluster pond: a:1 (connection refused), b:1 (no answer for 5 s)");
  EXPECT_EQ(choice_of({fresh("a:1", 1)}),
            "again: is waiting to join cluster pond: a:1 (not in a cluster yet)" + how_to_found);
  EXPECT_EQ(choice_of({fresh("a:1", 7)}),
            "again: is waiting to join cluster pond: a:1 (this node itself)");
}

// It is pointless to wait for a node with an incompatible version, but an unreachable node might be
// compatible.
TEST(Join, fails_if_no_target_speaks_its_protocol) {
  const TargetFailure newer{"a:1", "upgrade this node first", true};
  EXPECT_EQ(choice_of({newer}), "protocol: a:1: upgrade this node first");
  EXPECT_EQ(choice_of({newer, in_cluster(member("b:1", 2), "lake", ClusterId{5})}),
            "protocol: a:1: upgrade this node first");
  EXPECT_EQ(choice_of({newer, member("b:1", 2)}), "joining cluster pond through b:1");
  EXPECT_EQ(choice_of({newer, TargetFailure{"b:1", "refused"}}),
            "again: is waiting to join cluster pond: b:1 (refused); a:1: upgrade this node first");
}

TEST(Join, refuses_a_cluster_with_another_name) {
  const PollResult lake = in_cluster(member("a:1", 1), "lake", ClusterId{5});
  EXPECT_THAT(
      choice_of({lake}),
      HasSubstr(
          "settings: a:1 is in cluster lake, but this node is configured to join cluster pond"));
  EXPECT_EQ(choice_of({lake, TargetFailure{"b:1", "refused"}}),
            "again: is waiting to join cluster pond: b:1 (refused); a:1 is in cluster lake");
}

// Clusters are never merged, so only an operator can decide which of two clusters with the same
// name the node should join.
TEST(Join, joins_neither_of_two_clusters_with_the_same_name) {
  EXPECT_THAT(choice_of({member("a:1", 1), in_cluster(member("b:1", 2), "pond", ClusterId{98})}),
              testing::AllOf(HasSubstr("again: "), HasSubstr("a:1"), HasSubstr("b:1"),
                             HasSubstr("different clusters that are both named pond")));
}

// A delayed response and a lost disk can result in two bootstrapped clusters that both list this
// node. Neither has a quorum without it.
TEST(Join, picks_the_newest_of_several_clusters_that_list_this_node_and_never_had_a_leader) {
  const auto founded = [](const std::string& target, std::uint64_t cluster, std::uint64_t base) {
    TargetResponse answer = in_cluster(member(target, 1, {Term{0}, 1}), "pond", ClusterId{cluster});
    answer.config.token_base = base;
    answer.config.members.push_back({me.id, "g:1", true});
    return answer;
  };
  const TargetResponse older = founded("d:1", 500, 10);
  const TargetResponse newer = founded("e:1", 400, 20);
  EXPECT_THAT(choice_of({older, newer}), testing::StartsWith("joining cluster pond through e:1"));
  EXPECT_THAT(choice_of({newer, older}), testing::StartsWith("joining cluster pond through e:1"));
  EXPECT_EQ(choice_of({newer, member("c:1", 3), older}), "joining cluster pond through c:1")
      << "expected a cluster that has had a goose to be preferred";
}

TEST(Join, backs_off_exponentially_up_to_five_seconds) {
  EXPECT_EQ(poll_backoff(0), 100ms);
  EXPECT_EQ(poll_backoff(1), 200ms);
  EXPECT_EQ(poll_backoff(5), 3200ms);
  EXPECT_EQ(poll_backoff(6), 5000ms);
  EXPECT_EQ(poll_backoff(4'000'000'000U), 5000ms);
}

const BootstrapConfig trio{"pond", {"a:1", "b:1", "g:1"}, 100ms, {}};

TargetResponse founder(const std::string& target, std::uint64_t id,
                       const BootstrapConfig& told = trio) {
  TargetResponse answer = fresh(target, id);
  answer.bootstrap = told;
  return answer;
}

Discovery founding(std::optional<std::string> advertise = {}) {
  return Discovery{me, {"pond", trio.slots, trio}, std::move(advertise)};
}

const std::vector<PollResult> all_three{founder("a:1", 1), founder("b:1", 2), founder("g:1", 7)};

// The second round begins only after the first one is complete.
TEST(Founding, needs_two_polling_rounds_with_identical_responses) {
  Discovery search = founding();
  EXPECT_EQ(word_of(decide(search, all_three)),
            "again: has found all 3 nodes of cluster pond and is checking them once more before "
            "creating it");
  const PollDecision choice = decide(search, all_three);
  EXPECT_EQ(word_of(choice), "creating cluster pond with a:1, b:1, g:1");
  const std::vector<Founder> founders{
      {"a:1", {NodeId{1}, 1, true}}, {"b:1", {NodeId{2}, 2, true}}, {"g:1", me}};
  const EnrolEvent& enrolled = std::get<JoinDecision>(choice).enrolled;
  EXPECT_EQ(enrolled.cluster, bootstrap_together(trio, founders).cluster);
  EXPECT_EQ(enrolled.config, bootstrap_together(trio, founders).config);
}

TEST(Founding, starts_over_if_the_responses_differ_in_the_second_polling_round) {
  const std::vector<std::vector<PollResult>> others{
      {founder("a:1", 1), founder("b:1", 3), founder("g:1", 7)},
      {founder("a:1", 1), TargetFailure{"b:1", "refused"}, founder("g:1", 7)}};
  for (const auto& other : others) {
    Discovery search = founding();
    static_cast<void>(decide(search, all_three));
    EXPECT_THAT(word_of(decide(search, other)), testing::StartsWith("again: "));
    EXPECT_THAT(word_of(decide(search, all_three)), testing::StartsWith("again: has found all 3"));
  }
}

TEST(Founding, reports_which_nodes_are_missing_and_why) {
  BootstrapConfig others_told = trio;
  others_told.slots[1] = "h:1";
  BootstrapConfig slower = trio;
  slower.promise = 1s;
  BootstrapConfig smaller = trio;
  smaller.limits.voters = 3;
  TargetResponse never_led = member("b:1", 2, {Term{0}, 1});
  const std::pair<PollResult, const char*> cases[]{
      {TargetFailure{"b:1", "refused"}, "missing: b:1 (refused); found: a:1"},
      {TargetFailure{"b:1", "upgrade it first", true},
       "missing: b:1 (upgrade it first); found: a:1"},
      {fresh("b:1", 2), "missing: b:1 (started without --expect 3); found: a:1"},
      {founder("b:1", 2, others_told),
       "missing: b:1 (different --join: a:1, h:1, g:1); found: a:1"},
      {founder("b:1", 2, slower), "missing: b:1 (different --promise); found: a:1"},
      {founder("b:1", 2, smaller), "missing: b:1 (different cluster settings); found: a:1"},
      {never_led, "missing: b:1 (already in a cluster that has never had a goose); found: a:1"},
      {founder("b:1", 1), "a:1 and b:1 in --join point to the same node; list each node once"}};
  for (const auto& [heard, why] : cases) {
    Discovery search = founding();
    for (int round = 0; round < 3; ++round) {
      EXPECT_EQ(word_of(decide(search, {founder("a:1", 1), heard, founder("g:1", 7)})),
                "again: is waiting for all 3 nodes to create cluster pond (it found no existing "
                "cluster to join); " +
                    std::string{why});
    }
  }
}

TEST(Founding, joins_an_existing_cluster_instead_of_creating_one) {
  Discovery search = founding();
  static_cast<void>(decide(search, all_three));
  EXPECT_EQ(word_of(decide(search, {founder("a:1", 1), member("b:1", 2), founder("g:1", 7)})),
            "joining cluster pond through b:1");
}

// This node's own address might be new, so the node might not know yet which --join address (slot)
// is its own.
TEST(Founding, delays_joining_while_an_unreachable_join_address_might_be_its_own) {
  const std::vector<PollResult> silent{founder("a:1", 1), member("b:1", 2),
                                       TargetFailure{"g:1", "no such name"}};
  Discovery search = founding();
  EXPECT_EQ(word_of(decide(search, silent)), "joining cluster pond through b:1");
  search.find_own_slot();
  EXPECT_EQ(
      word_of(decide(search, silent)),
      "again: has not joined cluster pond yet because it is checking which --join address is its "
      "own, and cannot reach g:1 (no such name); to skip this check, add --advertise HOST:PORT");
  EXPECT_EQ(word_of(decide(search, {founder("a:1", 1), member("b:1", 2), founder("g:1", 7)})),
            "joining cluster pond through b:1");
}

// An unreachable --join address might belong to a machine that is permanently down.
TEST(Founding, joins_after_a_limited_number_of_rounds_even_if_its_own_address_is_unknown) {
  const std::vector<PollResult> silent{founder("a:1", 1), member("b:1", 2),
                                       TargetFailure{"g:1", "no answer"}};
  Discovery search = founding();
  search.find_own_slot();
  for (unsigned round = 0; round < Discovery::rounds_without_slot_max; ++round) {
    EXPECT_THAT(word_of(decide(search, silent)),
                testing::StartsWith("again: has not joined cluster pond yet because it is checking "
                                    "which --join address is its own"));
  }
  EXPECT_EQ(word_of(decide(search, silent)), "joining cluster pond through b:1");
}

// The new target is a member of an existing cluster, which has just dialled this node's address in
// search of the node that used to be there.
TEST(Founding, waits_for_a_new_target_to_be_polled) {
  Discovery search = founding();
  static_cast<void>(decide(search, all_three));
  search.begin_round();
  for (const PollResult& it : all_three) search.on_result(it);
  EXPECT_TRUE(search.add_target("d:1"));
  EXPECT_THAT(word_of(search.decide()), testing::StartsWith("again: has found all 3"));
}

TEST(Founding, requires_a_join_address_that_points_to_this_node) {
  const std::vector<PollResult> without{founder("a:1", 1), founder("b:1", 2), founder("g:1", 3)};
  Discovery search = founding();
  for (int round = 0; round < 3; ++round) {
    EXPECT_EQ(word_of(decide(search, without)),
              "again: is waiting for all 3 nodes to create cluster pond (it found no existing "
              "cluster to join); none of the addresses in --join (a:1, b:1, g:1) points to this "
              "node; add its address to the list or set --advertise");
  }
  EXPECT_FALSE(search.own_slot());
}

TEST(Founding, learns_its_own_join_address_by_polling_itself_or_from_the_advertise_option) {
  Discovery answered = founding();
  static_cast<void>(decide(answered, all_three));
  EXPECT_EQ(answered.own_slot(), "g:1");
  Discovery told = founding("g:1");
  const std::vector<PollResult> deaf{founder("a:1", 1), founder("b:1", 2),
                                     TargetFailure{"g:1", "refused"}};
  static_cast<void>(decide(told, deaf));
  EXPECT_EQ(word_of(decide(told, deaf)), "creating cluster pond with a:1, b:1, g:1");
}

/// a:1 is behind NAT, so it never responds to a poll.
const std::vector<PollResult> a_is_silent{TargetFailure{"a:1", "no response"}, founder("b:1", 2),
                                          founder("g:1", 7)};

TEST(Inbound, welcome_is_used_in_place_of_a_missing_poll_response) {
  Discovery search = founding();
  EXPECT_TRUE(search.on_inbound(member("a:1", 1)));
  EXPECT_EQ(word_of(decide(search, a_is_silent)), "joining cluster pond through a:1");
}

TEST(Inbound, welcome_does_not_override_a_poll_response) {
  Discovery search = founding();
  EXPECT_TRUE(search.on_inbound(member("a:1", 1)));
  EXPECT_THAT(word_of(decide(search, all_three)), HasSubstr("has found all 3 nodes"));
}

TEST(Inbound, welcome_from_a_cluster_that_cannot_be_joined_is_discarded_after_one_round) {
  Discovery search = founding();
  EXPECT_TRUE(search.on_inbound(member("a:1", 1, {Term{0}, 1})));
  EXPECT_THAT(word_of(decide(search, a_is_silent)), HasSubstr("has never had a goose"));
  EXPECT_THAT(word_of(decide(search, a_is_silent)), HasSubstr("a:1 (no response)"));
}

TEST(Inbound, hello_from_an_unreachable_node_does_not_count_towards_a_bootstrap) {
  Discovery search = founding();
  for (int round = 0; round < 3; ++round) {
    EXPECT_FALSE(search.on_inbound(founder("a:1", 1)));
    EXPECT_THAT(word_of(decide(search, a_is_silent)), HasSubstr("missing: a:1 (no response)"));
  }
}

TEST(Inbound, welcome_from_another_address_or_cluster_is_ignored) {
  Discovery search = founding();
  EXPECT_FALSE(search.on_inbound(member("d:1", 4)));
  EXPECT_FALSE(search.on_inbound(in_cluster(member("a:1", 1), "lake", ClusterId{5})));
}

TEST(Inbound, welcome_is_kept_while_the_node_checks_which_join_address_is_its_own) {
  const std::vector<PollResult> silent{TargetFailure{"a:1", "no response"},
                                       TargetFailure{"b:1", "no response"},
                                       TargetFailure{"g:1", "no response"}};
  Discovery search = founding();
  search.find_own_slot();
  EXPECT_TRUE(search.on_inbound(member("a:1", 1)));
  for (unsigned round = 0; round < Discovery::rounds_without_slot_max; ++round) {
    EXPECT_THAT(word_of(decide(search, silent)), HasSubstr("which --join address is its own"));
  }
  EXPECT_EQ(word_of(decide(search, silent)), "joining cluster pond through a:1");
}

// This node has the same private address as b, so polling b:1 reaches this node itself.
TEST(Founding, adopts_the_join_address_at_which_another_founder_reached_this_node) {
  TargetResponse founded = member("a:1", 1, {Term{0}, 1});
  founded.config.members.push_back({me.id, "g:1", true});
  Discovery search = founding();
  search.find_own_slot();
  const PollDecision choice =
      decide(search, {founded, founder("b:1", 7), TargetFailure{"g:1", "refused"}});
  EXPECT_TRUE(std::holds_alternative<JoinDecision>(choice));
  EXPECT_EQ(search.own_slot(), "g:1");
}

TEST(Founding, suggests_the_advertise_option_if_the_only_missing_address_might_be_its_own) {
  Discovery search = founding();
  EXPECT_THAT(word_of(decide(
                  search, {founder("a:1", 1), founder("b:1", 2), TargetFailure{"g:1", "refused"}})),
              HasSubstr("if the missing address is this node's own, set --advertise"));
}

TEST(Founding, does_not_mistake_a_shared_host_name_for_its_own_address) {
  Discovery joining{me, {"pond", {"ducks:1"}, {}}, "g:1"};
  static_cast<void>(decide(joining, {founder("ducks:1", 7)}));
  EXPECT_EQ(joining.own_slot(), "g:1");
  Discovery founding_it = founding("g:1");
  founding_it.add_target("ducks:1");
  const std::vector<PollResult> all{founder("a:1", 1), founder("b:1", 2), founder("ducks:1", 7),
                                    TargetFailure{"g:1", "refused"}};
  static_cast<void>(decide(founding_it, all));
  EXPECT_EQ(founding_it.own_slot(), "g:1");
}

TEST(Founding, does_not_create_a_cluster_if_all_nodes_are_witnesses) {
  Record::Node witness = me;
  witness.may_lead = false;
  std::vector<PollResult> all{founder("a:1", 1), founder("b:1", 2), founder("g:1", 7)};
  for (PollResult& it : all) std::get<TargetResponse>(it).node.may_lead = false;
  Discovery search{witness, {"pond", trio.slots, trio}};
  EXPECT_THAT(word_of(decide(search, all)),
              HasSubstr("all the nodes in --join are witnesses, so none can become the goose"));
}

TEST(Discovery, counts_only_the_first_response_from_each_target_per_round) {
  Discovery search{me, {"pond", {"a:1", "b:1"}, {}}};
  search.begin_round();
  search.on_result(TargetFailure{"a:1", "refused"});
  search.on_result(member("a:1", 1));
  EXPECT_FALSE(search.is_complete());
  search.on_result(TargetFailure{"b:1", "refused"});
  ASSERT_TRUE(search.is_complete());
  EXPECT_EQ(word_of(search.decide()),
            "again: is waiting to join cluster pond: a:1 (refused), b:1 (refused)");
}

TEST(Discovery, accepts_additional_targets_up_to_a_limit) {
  Discovery search{me, {"pond", {"a:1"}, {}}};
  EXPECT_FALSE(search.add_target("a:1"));
  for (std::size_t number = 1; number < Discovery::targets_max; ++number) {
    EXPECT_TRUE(search.add_target("b:" + std::to_string(number)));
  }
  EXPECT_FALSE(search.add_target("c:1"));
  EXPECT_EQ(search.targets().size(), Discovery::targets_max);
}

}  // namespace
}  // namespace duckduckgoose::membership
