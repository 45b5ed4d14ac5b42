#include "core/configurations.hpp"

#include <gtest/gtest.h>

#include "core/names.hpp"

namespace duckduckgoose::sim {
namespace {

Configuration config(ConfigVersion stamp, std::initializer_list<std::size_t> places) {
  Configuration made;
  made.stamp = stamp;
  for (const std::size_t place : places) made.add({id_of(place, 0), "", true});
  return made;
}

TEST(Majorities, of_successive_configurations_share_a_voter) {
  const ConfigVersion any{Term{1}, 1};
  EXPECT_FALSE(majorities_may_miss(config(any, {0}), config(any, {0, 1})));
  EXPECT_FALSE(majorities_may_miss(config(any, {0, 1, 2}), config(any, {0, 1, 2, 3})));
  EXPECT_FALSE(majorities_may_miss(config(any, {0, 1, 2, 3, 4}), config(any, {0, 1, 2, 3})));
}

TEST(Majorities, of_configurations_two_changes_apart_can_be_disjoint) {
  const ConfigVersion any{Term{1}, 1};
  EXPECT_TRUE(majorities_may_miss(config(any, {0}), config(any, {0, 1, 2})));
  EXPECT_TRUE(majorities_may_miss(config(any, {0, 1, 2}), config(any, {2, 3, 4})));
  EXPECT_TRUE(majorities_may_miss(config(any, {0, 1, 2}), config(any, {0, 1, 2, 3, 4})));
}

TEST(Configurations, rejects_two_different_configurations_with_the_same_stamp) {
  Configurations history;
  EXPECT_FALSE(history.saved(id_of(0, 0), config({Term{1}, 2}, {0, 1, 2})));
  EXPECT_TRUE(history.saved(id_of(1, 0), config({Term{1}, 2}, {0, 1})));
}

TEST(Configurations, rejects_a_change_before_a_majority_has_saved_the_previous_one) {
  Configurations history;
  const auto first = config({Term{1}, 2}, {0, 1, 2});
  const auto second = config({Term{1}, 3}, {0, 1, 2, 3});
  const auto third = config({Term{1}, 4}, {0, 1, 2, 3, 4});
  for (const std::size_t place : {0U, 1U, 2U}) EXPECT_FALSE(history.saved(id_of(place, 0), first));
  EXPECT_FALSE(history.changes(Term{1}, first, second));
  EXPECT_FALSE(history.saved(id_of(0, 0), second));
  EXPECT_TRUE(history.changes(Term{1}, second, third));
}

TEST(Configurations, lets_a_leader_undo_a_change_that_no_other_node_has_saved) {
  Configurations history;
  const auto first = config({Term{1}, 2}, {0, 1, 2});
  const auto second = config({Term{1}, 3}, {0, 1, 2, 3});
  const auto undone = config({Term{1}, 4}, {0, 1, 2});
  for (const std::size_t place : {0U, 1U, 2U}) EXPECT_FALSE(history.saved(id_of(place, 0), first));
  EXPECT_FALSE(history.changes(Term{1}, first, second));
  EXPECT_FALSE(history.saved(id_of(0, 0), second));
  EXPECT_FALSE(history.changes(Term{1}, second, undone));
}

TEST(Configurations, rejects_a_change_that_adds_two_voters_or_has_the_wrong_term) {
  Configurations history;
  const auto first = config({Term{1}, 2}, {0});
  EXPECT_FALSE(history.saved(id_of(0, 0), first));
  EXPECT_TRUE(history.changes(Term{1}, first, config({Term{1}, 3}, {0, 1, 2})));
  EXPECT_TRUE(history.changes(Term{2}, first, config({Term{1}, 3}, {0})));
}

// If two configurations can both elect a leader, their majorities must have a voter in common
// (Schultz et al., OPODIS 2021).
TEST(Configurations, rejects_two_configurations_that_could_elect_independently) {
  Configurations history;
  EXPECT_FALSE(history.saved(id_of(0, 0), config({Term{1}, 2}, {0, 1, 2})));
  EXPECT_FALSE(history.saved(id_of(1, 0), config({Term{1}, 2}, {0, 1, 2})));
  EXPECT_TRUE(history.saved(id_of(3, 0), config({Term{2}, 3}, {2, 3, 4})));
}

TEST(Configurations, allows_disjoint_majorities_if_the_old_majority_has_lost_its_disks) {
  Configurations history;
  EXPECT_FALSE(history.saved(id_of(0, 0), config({Term{1}, 2}, {0, 1, 2})));
  EXPECT_FALSE(history.saved(id_of(1, 0), config({Term{1}, 2}, {0, 1, 2})));
  history.lost(id_of(0, 0));
  history.lost(id_of(1, 0));
  EXPECT_FALSE(history.saved(id_of(3, 0), config({Term{2}, 3}, {2, 3, 4})));
  EXPECT_EQ(history.newest()->stamp, (ConfigVersion{Term{2}, 3}));
}

}  // namespace
}  // namespace duckduckgoose::sim
