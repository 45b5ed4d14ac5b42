#include "membership/successor.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace duckduckgoose::membership {
namespace {

/// n1, n2 and n3 vote.
Configuration three() {
  Configuration config;
  for (std::uint64_t id = 1; id <= 3; ++id) {
    config.add({NodeId{id}, "n" + std::to_string(id) + ":4001", true});
  }
  return config;
}

/// The id of the voter in whose place the new node 4 has come; 0: none.
std::uint64_t found(const std::vector<std::string>& here, const Configuration& config,
                    const std::vector<NodeId>& linked, bool may_lead = true) {
  const Member* const old =
      predecessor_of({NodeId{4}, here.front(), may_lead}, here, config, linked);
  return old == nullptr ? 0 : old->id.value;
}

TEST(Predecessor, is_the_silent_voter_with_the_address_of_the_new_node) {
  EXPECT_EQ(found({"n3:4001"}, three(), {NodeId{1}, NodeId{2}}), 3U);
  EXPECT_EQ(found({"n4:4001"}, three(), {NodeId{1}, NodeId{2}}), 0U) << "it is an additional node";
}

// Somebody has given the address of n3 to another node as well. That one is as ready as any other.
TEST(Predecessor, is_no_voter_that_lives) {
  EXPECT_EQ(found({"n3:4001"}, three(), {NodeId{1}, NodeId{2}, NodeId{3}}), 0U);
}

TEST(Predecessor, may_be_any_silent_voter_if_the_new_node_does_not_know_its_address) {
  const std::vector<std::string> join{"n1:4001", "n2:4001", "n3:4001"};
  EXPECT_EQ(found(join, three(), {NodeId{1}, NodeId{3}}), 2U);
  EXPECT_EQ(found(join, three(), {NodeId{1}, NodeId{2}, NodeId{3}}), 0U);
}

TEST(Predecessor, has_been_replaced_when_the_new_node_votes) {
  Configuration config = three();
  config.add({NodeId{4}, "n3:4001", true});
  EXPECT_EQ(found({"n3:4001"}, config, {NodeId{1}, NodeId{2}}), 0U);
}

// The leader leaves two voters that may lead. So it keeps n3, and the new node would wait for ever.
TEST(Predecessor, is_none_that_a_witness_cannot_replace) {
  Configuration config = three();
  EXPECT_EQ(found({"n3:4001"}, config, {NodeId{1}, NodeId{2}}, false), 3U);
  config.members.front().may_lead = false;
  EXPECT_EQ(found({"n3:4001"}, config, {NodeId{1}, NodeId{2}}, false), 0U);
  EXPECT_EQ(found({"n3:4001"}, config, {NodeId{1}, NodeId{2}}, true), 3U);
  EXPECT_EQ(found({"n1:4001"}, config, {NodeId{2}, NodeId{3}}, false), 1U) << "another witness";
}

}  // namespace
}  // namespace duckduckgoose::membership
