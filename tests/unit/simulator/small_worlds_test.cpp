#include "explore/search.hpp"

#include <gtest/gtest.h>

#include "core/names.hpp"

namespace duckduckgoose::sim {
namespace {

constexpr std::size_t states_max = 100'000;

Message vote_request(std::size_t from, std::size_t to) {
  return {.cluster = {},
          .from = {.id = id_of(from, 0), .starts = 1},
          .to = id_of(to, 0),
          .term = Term{1},
          .body = VoteRequest{.asked = Term{1}}};
}

TEST(Fingerprint, is_equal_for_messages_that_match_after_permuting_the_nodes) {
  constexpr Renaming exchange_2_and_3{0, 2, 1, 3, 4};
  EXPECT_EQ(fingerprint(vote_request(0, 1), exchange_2_and_3),
            fingerprint(vote_request(0, 2), own_names));
  EXPECT_NE(fingerprint(vote_request(0, 1), own_names), fingerprint(vote_request(0, 2), own_names));
}

TEST(Inboxes, do_not_depend_on_the_order_in_which_messages_were_sent) {
  Inboxes inboxes{{own_names}};
  const auto one = inboxes.keep(vote_request(0, 2));
  const auto other = inboxes.keep(vote_request(1, 2));
  const auto both = inboxes.with(inboxes.with(Inboxes::empty, one), other);
  EXPECT_EQ(inboxes.with(inboxes.with(Inboxes::empty, other), one), both);
  EXPECT_EQ(inboxes.with(both, one), both);
  EXPECT_EQ(inboxes.without(inboxes.without(both, one), other), Inboxes::empty);
}

TEST(Search, treats_nodes_as_symmetric_unless_their_states_differ) {
  EXPECT_EQ(Search({.nodes = 3, .voters = 3}).exchanges(), 6);
  EXPECT_EQ(Search({.nodes = 3, .voters = 2}).exchanges(), 2);
  EXPECT_EQ(Search({.nodes = 3, .voters = 3, .prelude = "1 *"}).exchanges(), 2);
}

TEST(Search, does_not_swap_nodes_in_a_world_without_shortcuts) {
  EXPECT_EQ(Search({.nodes = 3, .voters = 3, .takes_shortcuts = false}).exchanges(), 1);
}

TEST(Search, terminates_after_exploring_all_states_within_the_limits) {
  const SmallWorld world{.nodes = 2, .voters = 2, .limits = {.time = 1, .elections = 1}};
  Search search{world};
  search.run(states_max);
  EXPECT_TRUE(search.has_seen_all());
  EXPECT_FALSE(search.violation());
}

}  // namespace
}  // namespace duckduckgoose::sim
