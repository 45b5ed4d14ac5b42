#include "membership/successor.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace duckduckgoose::membership {
namespace {

/// A configuration with the voters n1, n2 and n3.
Configuration three() {
  Configuration config;
  for (std::uint64_t id = 1; id <= 3; ++id) {
    config.add({NodeId{id}, "n" + std::to_string(id) + ":4001", true});
  }
  return config;
}

/// The id of the voter that the new node n4 is replacing, or 0 if there is none.
std::uint64_t found(const std::vector<std::string>& here, const Configuration& config,
                    const std::vector<NodeId>& linked, bool may_lead = true) {
  const Member* const old =
      predecessor_of({NodeId{4}, here.front(), may_lead}, here, config, linked);
  return old == nullptr ? 0 : old->id.value;
}

TEST(Predecessor, is_the_disconnected_voter_at_the_new_nodes_address) {
  EXPECT_EQ(found({"n3:4001"}, three(), {NodeId{1}, NodeId{2}}), 3U);
  EXPECT_EQ(found({"n4:4001"}, three(), {NodeId{1}, NodeId{2}}), 0U)
      << "expected no predecessor, because no voter has the new node's address";
}

// Another node has been given n3's address too. It is just an additional node.
TEST(Predecessor, is_never_a_connected_voter) {
  EXPECT_EQ(found({"n3:4001"}, three(), {NodeId{1}, NodeId{2}, NodeId{3}}), 0U);
}

TEST(Predecessor, can_be_any_disconnected_voter_if_the_new_node_does_not_know_its_address) {
  const std::vector<std::string> join{"n1:4001", "n2:4001", "n3:4001"};
  EXPECT_EQ(found(join, three(), {NodeId{1}, NodeId{3}}), 2U);
  EXPECT_EQ(found(join, three(), {NodeId{1}, NodeId{2}, NodeId{3}}), 0U);
}

TEST(Predecessor, no_longer_exists_once_the_new_node_is_a_voter) {
  Configuration config = three();
  config.add({NodeId{4}, "n3:4001", true});
  EXPECT_EQ(found({"n3:4001"}, config, {NodeId{1}, NodeId{2}}), 0U);
}

// The leader keeps at least two voters that can lead. It would therefore keep n3, and the new
// witness would wait indefinitely.
TEST(Predecessor, of_a_witness_is_never_one_of_the_last_two_voters_that_can_lead) {
  Configuration config = three();
  EXPECT_EQ(found({"n3:4001"}, config, {NodeId{1}, NodeId{2}}, false), 3U);
  config.members.front().may_lead = false;
  EXPECT_EQ(found({"n3:4001"}, config, {NodeId{1}, NodeId{2}}, false), 0U);
  EXPECT_EQ(found({"n3:4001"}, config, {NodeId{1}, NodeId{2}}, true), 3U);
  EXPECT_EQ(found({"n1:4001"}, config, {NodeId{2}, NodeId{3}}, false), 1U)
      << "expected the new witness to replace n1, because n1 is also a witness";
}

}  // namespace
}  // namespace duckduckgoose::membership
