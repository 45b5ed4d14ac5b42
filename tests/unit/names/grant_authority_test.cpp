#include "names/grant_authority.hpp"

#include <gtest/gtest.h>

#include "../raft/scene.hpp"

namespace duckduckgoose::test {
namespace {

using names::authority_of;

TEST(GrantAuthority, is_not_given_to_a_follower) { EXPECT_FALSE(authority_of(node())); }

// Until a majority has the goose's configuration, the next goose could have a shorter promise, and
// would not wait long enough for this goose's grants to expire.
TEST(GrantAuthority, needs_a_configuration_that_a_majority_has_acknowledged) {
  auto [raft, now] = leader();
  EXPECT_FALSE(authority_of(raft))
      << "expected no authority until the goose has written its term into the configuration";
  const Effects round = raft.step(raft.leader()->heartbeat_at, Tick{});
  EXPECT_FALSE(authority_of(raft));
  now = raft.leader()->last_round_at;
  static_cast<void>(acknowledge(raft, now, n2, round_in(round)));
  const auto authority = authority_of(raft);
  ASSERT_TRUE(authority);
  EXPECT_EQ(authority->lease_end, now + minus_clock_drift(1s));
  EXPECT_EQ(authority->promise, 1s);
  EXPECT_EQ(authority->version, 2U);
}

TEST(GrantAuthority, is_suspended_while_a_change_of_the_promise_is_in_flight) {
  auto [raft, now] = settled_leader();
  const Effects longer = raft.step(now, ChangeRequest{ChangeSettings{.promise = 5s}, Ticket{1}});
  EXPECT_FALSE(authority_of(raft));
  static_cast<void>(acknowledge(raft, now, n2, round_in(longer)));
  ASSERT_TRUE(authority_of(raft));
  EXPECT_EQ(authority_of(raft)->promise, 5s);
  EXPECT_EQ(authority_of(raft)->version, 3U);
}

TEST(GrantAuthority, keeps_the_previous_disabled_list_until_the_new_one_is_acknowledged) {
  auto [raft, now] = settled_leader();
  const Effects sent = raft.step(now, ChangeRequest{SetDisabled{{{.name = "mail"}}}, Ticket{1}});
  ASSERT_TRUE(authority_of(raft));
  EXPECT_TRUE(authority_of(raft)->disabled.empty());
  EXPECT_EQ(authority_of(raft)->version, 2U);
  static_cast<void>(acknowledge(raft, now, n2, round_in(sent)));
  EXPECT_EQ(authority_of(raft)->disabled.size(), 1U);
}

}  // namespace
}  // namespace duckduckgoose::test
