#include "membership/profile.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>

#include "test_cluster.hpp"

namespace duckduckgoose::membership {
namespace {

using testing::ElementsAre;

Profile worker(int priority = priority_default) {
  return {.work = {"command", "vip=10.0.0.5"}, .priority = priority};
}

TEST(Profile, round_trips_through_the_features_of_the_hello) {
  const Profile profile{.address = "a:4001",
                        .host = "rack1",
                        .work = {"command", "on_goose", "vip=10.0.0.5"},
                        .priority = 7,
                        .observer_only = true,
                        .is_cordoned = true,
                        .frees_vip = true};
  EXPECT_THAT(features_of(profile), ElementsAre("command", "on_goose", "vip=10.0.0.5", "host=rack1",
                                                "priority=7", "observer", "cordoned", "frees_vip"));
  EXPECT_EQ(parse_profile(features_of(profile), "a:4001"), profile);
  EXPECT_EQ(parse_profile(features_of({}), "a:4001"), (Profile{.address = "a:4001", .host = "a"}));
}

TEST(Profile, ignores_unknown_features_and_clamps_the_priority) {
  const Profile profile =
      parse_profile({"compression", "priority=900", "vip=10.0.0.5", "command"}, "");
  EXPECT_THAT(profile.work, ElementsAre("command", "vip=10.0.0.5"));
  EXPECT_EQ(profile.priority, 255);
  EXPECT_EQ(parse_profile({"priority=x"}, "").priority, priority_default);
  EXPECT_EQ(parse_profile({"priority=-3"}, "").priority, 1);
}

TEST(Host, is_taken_from_the_address_and_is_localhost_for_loopback) {
  EXPECT_EQ(host_of("10.0.0.4:4001"), "10.0.0.4");
  EXPECT_EQ(host_of("[fd00::4]:4001"), "[fd00::4]");
  for (const char* const local : {"localhost:4001", "127.0.0.1:4002", "127.1.2.3:1", "[::1]:4003"})
    EXPECT_EQ(host_of(local), "localhost");
}

// Using the leader's workload would be wrong, because a node without a workload might become leader
// after a crash.
TEST(Work, is_the_union_of_the_workloads_that_all_nodes_announce) {
  const Profiles profiles{{NodeId{1}, {}},
                          {NodeId{2}, {.work = {"command"}}},
                          {NodeId{3}, {.work = {"command", "on_goose"}}}};
  const auto work = all_work(profiles);
  EXPECT_THAT(work, ElementsAre("command", "on_goose"));
  EXPECT_FALSE(can_do(profiles.at(NodeId{1}), work));
  EXPECT_FALSE(can_do(profiles.at(NodeId{2}), work));
  EXPECT_TRUE(can_do(profiles.at(NodeId{3}), work));
  EXPECT_TRUE(can_do({}, all_work({{NodeId{1}, {}}})))
      << "expected any node to qualify if no node announces a workload";
}

TEST(Address, might_outlast_the_lease_unless_every_other_node_frees_its_vip_in_time) {
  Configuration config;
  for (const std::uint64_t id : {1U, 2U})
    config.add({.id = NodeId{id}, .address = "", .may_lead = true});
  const Profile frees{.work = {"vip=10.0.0.5"}, .frees_vip = true};
  const Profile keeps{.work = {"vip=10.0.0.5"}};
  const Profile has_none{.work = {"command"}};
  const auto may_keep = [&](const Profiles& profiles) {
    return might_keep_vip(config, profiles, NodeId{1});
  };
  EXPECT_FALSE(may_keep({{NodeId{1}, frees}, {NodeId{2}, frees}}));
  EXPECT_FALSE(may_keep({{NodeId{1}, frees}, {NodeId{2}, has_none}}));
  EXPECT_FALSE(may_keep({{NodeId{1}, keeps}, {NodeId{2}, frees}}))
      << "expected n1 to ignore its own VIP and consider only the other nodes";
  EXPECT_TRUE(may_keep({{NodeId{1}, frees}, {NodeId{2}, keeps}}));
  EXPECT_TRUE(may_keep({{NodeId{1}, frees}}))
      << "expected n1 to assume that n2 might keep a VIP, because n2's profile is unknown";
  EXPECT_TRUE(may_keep({{NodeId{1}, frees}, {NodeId{2}, frees}, {NodeId{3}, keeps}}))
      << "expected n3's VIP to count, even though n3 is no longer a voter";
}

// A node without a priority announces no hooks, but might have them. Its arrival must not change
// the voters.
TEST(Work, of_an_older_version_is_assumed_to_include_all_hooks) {
  const Profile older = parse_profile({"vip=10.0.0.5", "command"}, "");
  EXPECT_TRUE(can_do(older, {"command", "on_goose", "vip=10.0.0.5"}));
  EXPECT_FALSE(can_do(parse_profile({"command"}, ""), {"command", "vip=10.0.0.5"}));
}

/// The core of n1, with links to these nodes.
Raft leader_with(const Configuration& config, const std::vector<NodeId>& linked = {}) {
  Record record;
  record.node.id = NodeId{1};
  record.cluster.id = ClusterId{7};
  record.config = config;
  Raft raft{count_start(record), {}, Instant{}};
  for (const NodeId id : linked)
    static_cast<void>(
        raft.step(Instant{}, LinkUp{.who = {.id = id, .starts = 1}, .address = "b:1"}));
  return raft;
}

// All nodes with a workload have died and been removed. The remaining nodes must not appear able to
// run that workload.
TEST(Profiles, remember_the_workload_of_a_dead_node_until_the_node_returns) {
  Configuration config = cluster("1 2", "").config;
  Profiles profiles{{NodeId{1}, {.address = "a:1"}},
                    {NodeId{2}, {.address = "b:1", .work = {"command"}}},
                    {NodeId{3}, {.address = "c:1", .work = {"on_duck"}}}};
  refresh_profiles(profiles, leader_with(config));
  EXPECT_FALSE(profiles.contains(NodeId{3}))
      << "expected n3's profile to be dropped, because n3 is a disconnected non-voter";
  config.drop(NodeId{2});
  config.mark_removed(NodeId{2}, RemovedBy::upkeep);
  refresh_profiles(profiles, leader_with(config));
  EXPECT_THAT(all_work(profiles), ElementsAre("command"));
  profiles[NodeId{4}] = {.address = "b:1"};
  refresh_profiles(profiles, leader_with(config, {NodeId{4}}));
  EXPECT_THAT(all_work(profiles), ElementsAre())
      << "expected n2's workload to be forgotten, because n4 has taken over n2's address";
  config.mark_removed(NodeId{4}, RemovedBy::operator_);
  refresh_profiles(profiles, leader_with(config));
  EXPECT_EQ(profiles.size(), 1U);
}

// A hello from the dead n2 can arrive after that of n4, which has replaced it.
TEST(Profiles, keep_a_connected_node_even_if_another_has_its_address) {
  const Configuration config = cluster("1 2 4", "").config;
  Profiles profiles{{NodeId{1}, {.address = "a:1"}},
                    {NodeId{2}, {.address = "b:1"}},
                    {NodeId{4}, {.address = "b:1"}}};
  refresh_profiles(profiles, leader_with(config, {NodeId{2}, NodeId{4}}));
  EXPECT_EQ(profiles.size(), 3U);
  refresh_profiles(profiles, leader_with(config, {NodeId{4}}));
  EXPECT_FALSE(profiles.contains(NodeId{2}));
  EXPECT_TRUE(profiles.contains(NodeId{4}));
}

TEST(Profiles, mark_voters_that_are_barred_from_leading_as_cordoned) {
  Record record;
  record.node.id = NodeId{1};
  record.cluster.id = ClusterId{7};
  record.config = cluster("1 2 3w 4w 5w", "").config;
  Profiles profiles{{NodeId{2}, {.is_cordoned = true}},
                    {NodeId{3}, {.is_witness = true}},
                    {NodeId{4}, {}},
                    {NodeId{5}, {.is_witness = true, .is_cordoned = true}}};
  refresh_profiles(profiles, Raft{record, {}, Instant{}});
  EXPECT_FALSE(profiles.at(NodeId{2}).is_cordoned);
  EXPECT_FALSE(profiles.at(NodeId{3}).is_cordoned)
      << "expected the witness n3 not to be marked as cordoned";
  EXPECT_TRUE(profiles.at(NodeId{4}).is_cordoned);
  EXPECT_TRUE(profiles.at(NodeId{5}).is_cordoned)
      << "expected the witness n5 to stay cordoned, because its hello announced the cordon";
}

std::vector<std::uint64_t> numbers(const std::vector<NodeId>& nodes) {
  std::vector<std::uint64_t> made;
  for (const NodeId id : nodes) made.push_back(id.value);
  return made;
}

TEST(Succession, ranks_voters_by_ability_to_run_the_workload_and_then_by_priority) {
  const Configuration config = cluster("1 2 3 4 5", "").config;
  Profiles profiles{{NodeId{1}, {.priority = 200}},
                    {NodeId{2}, worker(50)},
                    {NodeId{3}, worker()},
                    {NodeId{4}, worker()},
                    {NodeId{5}, {}}};
  EXPECT_THAT(numbers(succession_of(config, profiles)), ElementsAre(3, 4, 2, 1, 5));
  EXPECT_THAT(numbers(preferred_by_follower(config, profiles)), ElementsAre(3, 4, 2, 1, 5));
  profiles.at(NodeId{5}).is_complete = false;
  EXPECT_THAT(numbers(succession_of(config, profiles)), ElementsAre(3, 4, 2, 1, 5));
  EXPECT_THAT(numbers(preferred_by_follower(config, profiles)), ElementsAre())
      << "expected no ranking, because n5 does not support it";
}

TEST(Succession, is_empty_if_all_voters_rank_equally) {
  const Configuration config = cluster("1 2", "").config;
  EXPECT_THAT(succession_of(config, {{NodeId{1}, worker()}, {NodeId{2}, worker()}}), ElementsAre());
}

// Even among 25 nodes without a workload, a returning node with a workload must get heartbeats, or
// it could never become a voter.
TEST(PreferredByLeader, favours_observers_that_run_the_workload_or_are_on_other_hosts) {
  Profiles profiles;
  std::vector<LinkedPeer> links;
  for (std::uint64_t number = 1; number <= 30; ++number) {
    const NodeId id{number};
    const bool is_worker = number <= 3 || number >= 29;
    profiles[id] = is_worker ? worker() : Profile{};
    profiles[id].host = number == 30 ? "x" : "a";
    links.push_back({.who = {id, 1, {}}, .member = {id, "", true}});
  }
  profiles[NodeId{2}].host = "b";
  profiles[NodeId{3}].host = "c";
  const Configuration config = cluster("1 2 3", "").config;
  EXPECT_THAT(numbers(preferred_by_leader(config, links, profiles)),
              ElementsAre(30, 29, 4, 5, 6, 7, 8, 9));
  profiles[NodeId{30}].observer_only = true;
  profiles.erase(NodeId{29});
  links[3].member.address = "d:1";
  profiles.erase(NodeId{4});
  EXPECT_THAT(numbers(preferred_by_leader(config, links, profiles)),
              ElementsAre(4, 29, 5, 6, 7, 8, 9, 10))
      << "expected n4 and n29, which have no profile, to be ranked by their addresses, and the "
         "observer-only n30 to be left out";
}

TEST(AddProfiles, copies_what_the_nodes_have_announced_into_the_leader_view) {
  TestCluster made = cluster("1 2 3w 4", "5 6");
  made.leader_view.peers.insert(made.leader_view.peers.begin(), node_in("1"));
  const Profiles profiles{{NodeId{1}, {.host = "a"}},
                          {NodeId{2}, worker(7)},
                          {NodeId{3}, {.is_witness = true}},
                          {NodeId{5}, {.work = worker().work, .is_cordoned = true}},
                          {NodeId{6}, {.observer_only = true}}};
  add_profiles(made.leader_view, profiles, all_work(profiles));
  const auto& peers = made.leader_view.peers;
  EXPECT_EQ(peers[0].host, "a");
  EXPECT_FALSE(peers[0].can_do_work);
  EXPECT_TRUE(peers[1].can_do_work);
  EXPECT_EQ(peers[1].priority, 7);
  EXPECT_TRUE(peers[2].can_do_work)
      << "expected the witness n3 to count as capable, because it never runs the workload";
  EXPECT_FALSE(peers[3].has_profile);
  EXPECT_FALSE(peers[4].member.may_lead)
      << "expected n5 to be barred from leading, because its profile announces a cordon";
  EXPECT_TRUE(peers[5].observer_only);
}

}  // namespace
}  // namespace duckduckgoose::membership
