#include "membership/address_book.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "membership/profile.hpp"

namespace duckduckgoose::membership {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;
using Strings = std::vector<std::string>;
using Ids = std::vector<NodeId>;

constexpr ClusterId ours{1};
constexpr ClusterId theirs{2};
constexpr ClusterId none{};
constexpr NodeId n1{1};
constexpr NodeId n2{2};
constexpr NodeId n4{4};
constexpr NodeId n5{5};
constexpr Instant now{1h};

/// The record of the observer n4, in a cluster that has the voters n1 and n2 and has had a goose.
Record observer() {
  Record record;
  record.node.id = n4;
  record.cluster.id = ours;
  record.config.stamp = {Term{3}, 1};
  record.config.promise = 1s;
  record.config.members = {{n1, "a:4001", true}, {n2, "b:4001", true}};
  record.addresses = {"10.0.0.9:4001"};
  return record;
}

AddressBook known_to_n4() { return {observer(), "d:4001", {"a:4001", "D:4001", "old:4001"}}; }

/// The addresses that are dialled without expecting a particular node.
Strings addresses_in(const std::vector<DialTarget>& goals) {
  Strings found;
  for (const DialTarget& it : goals) {
    if (!it.id) found.push_back(it.address);
  }
  return found;
}

// A host name might resolve to the wrong machine, in which case one of the two nodes has the wrong
// address.
TEST(AddressBook, dials_its_own_address_if_another_node_claims_it) {
  AddressBook known = known_to_n4();
  const AddressBook::DialInputs all_linked{.linked = {n1, n2}, .reached = {n1, n2}};
  EXPECT_THAT(addresses_in(known.dial_targets(all_linked)), IsEmpty());
  known.on_hello(n5, "D:4001");
  EXPECT_THAT(addresses_in(known.dial_targets(all_linked)), ElementsAre("d:4001"));
  known.on_address_verified();
  EXPECT_THAT(addresses_in(known.dial_targets(all_linked)), IsEmpty());
}

TEST(AddressBook, dials_other_known_addresses_while_its_configuration_might_be_outdated) {
  struct Case {
    std::string what;
    AddressBook::DialInputs now;
    Strings addresses;
  };
  const Strings hints{"old:4001", "10.0.0.9:4001", "10.0.0.7:4001"};
  const std::vector<Case> cases{
      {"all voters are connected", {.linked = {n1, n2}}, {}},
      // n5 might have become a voter and the goose in the meantime.
      {"all connected, but no goose", {.linked = {n1, n2}, .is_leaderless = true}, hints},
      {"one voter is disconnected", {.linked = {n1}}, hints},
      // n4 was partitioned until all the voters had left. The addresses that n4 has saved lead to
      // the new voters.
      {"no voter connected", {}, {"old:4001", "10.0.0.9:4001", "10.0.0.7:4001", "10.0.0.8:4001"}},
      {"this node might be in the wrong cluster",
       {.linked = {n1, n2}, .must_dial_join = true},
       {"old:4001"}},
  };
  for (const Case& it : cases) {
    AddressBook known = known_to_n4();
    known.on_introduction("10.0.0.7:4001");
    known.record_address(n5, "10.0.0.8:4001");
    known.save_address_of(n5);
    EXPECT_EQ(addresses_in(known.dial_targets(it.now)), it.addresses) << it.what;
  }
}

TEST(AddressBook, dials_only_the_voters_while_all_are_connected) {
  EXPECT_THAT(known_to_n4().dial_targets({.linked = {n1, n2}}),
              ElementsAre(DialTarget{"a:4001", n1}, DialTarget{"b:4001", n2}));
}

TEST(AddressBook, accepts_any_node_when_it_dials_the_address_of_a_displaced_voter) {
  AddressBook known = known_to_n4();
  known.on_verified(n5, "a:4001", {});
  EXPECT_THAT(addresses_in(known.dial_targets({})),
              ElementsAre("a:4001", "old:4001", "10.0.0.9:4001"));
}

// n1's host name might not resolve after the DNS server restarts.
TEST(AddressBook, dials_the_numeric_address_at_which_a_voter_was_last_seen) {
  AddressBook known = known_to_n4();
  known.set_endpoints(n1, {"10.0.0.1:4001"});
  EXPECT_THAT(addresses_in(known.dial_targets({.linked = {n2}})),
              ElementsAre("10.0.0.1:4001", "old:4001", "10.0.0.9:4001"));
}

TEST(AddressBook, forgets_introductions_when_it_gets_a_newer_configuration) {
  AddressBook known = known_to_n4();
  EXPECT_TRUE(known.on_introduction("10.0.0.7:4001"));
  EXPECT_FALSE(known.on_introduction("10.0.0.7:4001"));
  Configuration next = observer().config;
  next.stamp.version = 2;
  EXPECT_EQ(known.set_configuration(next), observer().config);
  EXPECT_THAT(addresses_in(known.dial_targets({.linked = {n1, n2}})), IsEmpty());
  EXPECT_THAT(addresses_in(known.dial_targets({.linked = {n1}})),
              ElementsAre("old:4001", "10.0.0.9:4001"));
}

TEST(AddressBook, evicts_the_oldest_introduction_when_its_limit_is_reached) {
  AddressBook known = known_to_n4();
  for (std::size_t i = 0; i <= AddressBook::addresses_max; ++i) {
    known.on_introduction("10.0.1." + std::to_string(i) + ":1");
  }
  const Strings found = addresses_in(known.dial_targets({.linked = {n1}}));
  EXPECT_EQ(found.size(), AddressBook::addresses_max + 2);
  EXPECT_THAT(found, testing::Not(testing::Contains("10.0.1.0:1")));
}

TEST(AddressBook, introduces_the_voters_to_a_new_peer_and_a_moved_voter_to_all_peers) {
  struct Case {
    std::string what;
    NodeId linked;
    std::string address;
    std::vector<Introduction> introductions;
  };
  const std::vector<Case> cases{
      {"a non-voter connects",
       n5,
       "e:4001",
       {{n5, "a:4001"}, {n5, "10.0.0.1:4001"}, {n5, "b:4001"}}},
      {"a voter connects", n2, "b:4001", {{n2, "a:4001"}, {n2, "10.0.0.1:4001"}}},
      {"a voter connects from a new address",
       n2,
       "c:4001",
       {{n2, "a:4001"}, {n2, "10.0.0.1:4001"}, {n1, "c:4001"}, {n5, "c:4001"}}},
  };
  for (const Case& it : cases) {
    AddressBook known = known_to_n4();
    known.set_endpoints(n1, {"10.0.0.1:4001"});
    EXPECT_EQ(known.introductions(it.linked, it.address, {n1, n2, n5}), it.introductions)
        << it.what;
  }
}

TEST(AddressBook, marks_a_voter_as_displaced_if_another_node_responds_at_its_address) {
  struct Case {
    std::string what;
    AddressBook::DialResult answer;
    bool is_connected;
    bool is_displaced;
  };
  const std::vector<Case> cases{
      {"the voter itself responds", {n1, n1, ours}, false, false},
      {"the voter responds from another cluster", {n1, n1, theirs}, false, true},
      {"a new node responds", {n1, n4, none}, false, true},
      {"another node of the cluster responds", {n1, n2, ours}, false, true},
      {"a new node responds, but the voter is connected", {n1, n4, none}, true, false},
  };
  for (const Case& it : cases) {
    AddressBook known = known_to_n4();
    EXPECT_EQ(known.on_dial_result(it.answer, ours, it.is_connected), it.is_displaced) << it.what;
    EXPECT_EQ(known.displaced(), it.is_displaced ? Ids{n1} : Ids{}) << it.what;
  }
}

TEST(AddressBook, clears_the_displaced_mark_when_the_voter_returns) {
  AddressBook known = known_to_n4();
  EXPECT_TRUE(known.on_dial_result({n1, n4, none}, ours, false));
  known.on_verified(n5, "b:4001", {});
  EXPECT_EQ(known.displaced(), (Ids{n1, n2}));
  EXPECT_FALSE(known.on_dial_result({n1, n1, ours}, ours, false));
  const auto before = known.on_hello(n2, "c:4001");
  EXPECT_THAT(known.displaced(), IsEmpty());
  known.on_refused(n2, before);
  EXPECT_EQ(known.displaced(), Ids{n2})
      << "expected n2 to be marked as displaced again, because its hello was refused";
  EXPECT_EQ(known.address_of(n2), "b:4001");
}

TEST(AddressBook, does_not_mark_a_reachable_voter_as_displaced_if_another_node_claims_its_address) {
  AddressBook known = known_to_n4();
  known.on_verified(n5, "a:4001", {n1});
  EXPECT_THAT(known.displaced(), IsEmpty());
}

// If the responding nodes are in the same cluster, they might be the voters of a newer
// configuration.
TEST(AddressBook, detects_that_the_cluster_has_ended_when_all_voters_are_displaced) {
  AddressBook lost = known_to_n4();
  lost.on_dial_result({n1, n1, theirs}, ours, false);
  EXPECT_FALSE(lost.has_cluster_ended(observer(), false, now));
  lost.on_dial_result({n2, n4, none}, ours, false);
  EXPECT_TRUE(lost.has_cluster_ended(observer(), false, now))
      << "expected the cluster to have ended, because outsiders have displaced all its voters";

  AddressBook replaced = known_to_n4();
  replaced.on_dial_result({n1, NodeId{8}, ours}, ours, false);
  replaced.on_dial_result({n2, NodeId{9}, ours}, ours, false);
  EXPECT_FALSE(replaced.has_cluster_ended(observer(), false, now));
  EXPECT_FALSE(replaced.has_cluster_ended(observer(), false, now + 9999ms));
  EXPECT_TRUE(replaced.has_cluster_ended(observer(), false, now + 10s));
  EXPECT_FALSE(replaced.has_cluster_ended(observer(), true, now + 10s))
      << "expected the cluster not to have ended, because it has a goose";
  EXPECT_FALSE(replaced.has_cluster_ended(observer(), false, now + 11s))
      << "expected the 10 s wait to restart, because the cluster had a goose 1 s ago";
}

/// The record of n4 as one of three founders, before the first election.
Record founder() {
  Record record = observer();
  record.config.stamp = {Term{}, 1};
  record.config.members.push_back({n4, "d:4001", true});
  return record;
}

// The host names were mixed up during the bootstrap, so n1 is listed under n4's name. Both n1 and
// n2 have since lost their disks.
TEST(AddressBook, lets_a_founder_start_over_if_it_finds_itself_at_a_lost_founders_address) {
  AddressBook known{founder(), "a:4001", {}};
  known.on_dial_result({n1, n4, ours}, ours, false);
  known.on_dial_result({n2, n5, none}, ours, false);
  EXPECT_FALSE(known.has_cluster_ended(founder(), false, now));
  EXPECT_TRUE(known.has_cluster_ended(founder(), false, now + 10s));

  Record has_voted = founder();
  has_voted.term = Term{1};
  EXPECT_FALSE(known.has_cluster_ended(has_voted, false, now + 10s))
      << "expected n4 to stay, because n1 might have won the election";
}

// Only n4 is left, so it does not matter whether n1 or n2 won the election.
TEST(AddressBook, lets_a_founder_that_has_voted_start_over_if_outsiders_have_replaced_the_others) {
  Record has_voted = founder();
  has_voted.term = Term{1};
  AddressBook known{has_voted, "d:4001", {}};
  known.on_dial_result({n1, NodeId{8}, none}, ours, false);
  EXPECT_FALSE(known.has_cluster_ended(has_voted, false, now));
  known.on_dial_result({n2, NodeId{9}, none}, ours, false);
  EXPECT_TRUE(known.has_cluster_ended(has_voted, false, now));
}

// A wildcard record leads to n4 while the other founders are down.
TEST(AddressBook, keeps_a_founder_that_finds_only_itself_at_the_other_founders_addresses) {
  AddressBook known{founder(), "d:4001", {}};
  known.on_dial_result({n1, n4, ours}, ours, false);
  known.on_dial_result({n2, n4, ours}, ours, false);
  EXPECT_FALSE(known.has_cluster_ended(founder(), false, now));
  EXPECT_FALSE(known.has_cluster_ended(founder(), false, now + 10s));
}

TEST(AddressBook, does_not_count_the_founder_itself_as_lost) {
  AddressBook known{founder(), "a:4001", {}};
  known.on_dial_result({n1, n5, none}, ours, false);
  known.on_verified(n2, "d:4001", {n2});
  EXPECT_FALSE(known.has_cluster_ended(founder(), false, now));
  EXPECT_FALSE(known.has_cluster_ended(founder(), false, now + 10s));
}

TEST(AddressBook, saves_the_addresses_of_voters_and_connected_nodes) {
  AddressBook known = known_to_n4();
  EXPECT_EQ(known.addresses_to_save(), Strings{"10.0.0.9:4001"});
  known.set_endpoints(n1, {"10.0.0.1:4001"});
  known.record_address(n5, "e:4001");
  known.choose_addresses({n1, n5});
  EXPECT_EQ(known.addresses_to_save(), (Strings{"a:4001", "b:4001", "10.0.0.1:4001", "e:4001"}));
}

TEST(AddressBook, evicts_the_least_recently_updated_non_voter) {
  AddressBook known = known_to_n4();
  known.record_address(n5, "first:1");
  const NodeId second{6};
  known.record_address(second, "second:1");
  known.record_address(n5, "first:2");
  known.record_address(n4, "d:4001");
  for (std::uint64_t id = 7; id <= AddressBook::nodes_max + 2; ++id) {
    known.record_address(NodeId{id}, "other:1");
  }
  EXPECT_EQ(known.address_of(n1), "a:4001");
  EXPECT_EQ(known.address_of(n5), "first:2");
  EXPECT_EQ(known.address_of(second), "");
  EXPECT_EQ(known.name_of(second), "00000000");
}

TEST(AddressBook, distinguishes_host_names_from_numeric_addresses_and_localhost) {
  for (const char* const name : {"a:1", "duck1.example.org:4001", "10.example:1"}) {
    EXPECT_TRUE(has_host_name(name)) << name;
  }
  for (const char* const number : {"10.0.0.1:4001", "[fd00::1]:4001", "localhost:4001", ""}) {
    EXPECT_FALSE(has_host_name(number)) << number;
  }
}

}  // namespace
}  // namespace duckduckgoose::membership
