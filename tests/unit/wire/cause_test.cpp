#include "wire/cause.hpp"

#include <gtest/gtest.h>

namespace duckduckgoose::wire {
namespace {

using namespace std::chrono_literals;

constexpr NodeId a{1};
constexpr NodeId b{2};
constexpr NodeId c{3};

/// Maps the node IDs 1, 2 and 3 to the names "A", "B" and "C".
class Letters final : public NodeNamer {
 public:
  [[nodiscard]] std::string name_of(NodeId id) const override {
    return std::string(1, static_cast<char>('A' + static_cast<int>(id.value) - 1));
  }
};

std::string told(const Cause& cause, std::optional<NodeId> goose = a) {
  return std::string{code_of(cause)} + ": " + message_of(cause, goose, Letters{});
}

Cause handover(ReleaseReason reason) {
  return {.code = CauseCode::handover, .previous = b, .release = reason, .electors = {a, c}};
}

TEST(Cause, states_the_reason_for_a_handover) {
  EXPECT_EQ(told(handover(ReleaseReason::stopped)),
            "handover: B was stopped by its operator and handed over to A");
  EXPECT_EQ(told(handover(ReleaseReason::handover)), "handover: B handed over to A");
  EXPECT_EQ(told(handover(ReleaseReason::removed)),
            "removed: B was leaving the cluster and handed over to A");
  EXPECT_EQ(told(handover(ReleaseReason::unhealthy)),
            "unhealthy: B failed its health check and handed over to A");
  EXPECT_EQ(told(handover(ReleaseReason::command_failed)),
            "command_failed: B reported a failure of its command, hook or virtual IP and handed "
            "over to A");
  EXPECT_EQ(told(handover(ReleaseReason::command_ended)),
            "handover: B finished its command and handed over to A");
  EXPECT_EQ(told(handover(ReleaseReason::keeper_silent)),
            "unguarded: B got no response from its keeper (watchdog process) and handed over to A");
  EXPECT_EQ(told(handover(ReleaseReason::keeper_dead)),
            "unguarded: B lost its keeper (watchdog process) and handed over to A");
  EXPECT_EQ(told(handover(ReleaseReason::lease_ran_low)),
            "lease_ran_low: B could not renew its lease in time and handed over to A");
}

TEST(Cause, explains_why_there_is_no_goose) {
  EXPECT_EQ(told(handover(ReleaseReason::stopped), std::nullopt),
            "handover: B was stopped by its operator");
  EXPECT_EQ(told(handover(ReleaseReason::handover), std::nullopt), "handover: B handed over");
  EXPECT_EQ(told({.code = CauseCode::founded}, std::nullopt),
            "founded: the cluster is new and has not elected a goose yet");
  EXPECT_EQ(
      told({.code = CauseCode::lost_majority, .previous = a, .heard = 1, .of = 3}, std::nullopt),
      "lost_majority: A could reach only 1 of 3 voters");
}

TEST(Cause, lists_the_voters_that_elected_the_goose) {
  EXPECT_EQ(
      told(
          {.code = CauseCode::promise_ran_out, .previous = b, .quiet = 1004ms, .electors = {a, c}}),
      "promise_ran_out: the previous goose, B, did not respond for 1.0 s; A was elected by A and "
      "C");
  EXPECT_EQ(told({.code = CauseCode::lost_majority,
                  .previous = b,
                  .heard = 1,
                  .of = 3,
                  .electors = {a, c}}),
            "lost_majority: B could reach only 1 of 3 voters; A was elected by A and C");
  EXPECT_EQ(told({.code = CauseCode::founded, .electors = {a, b, c}}),
            "founded: A was elected by A, B and C as the cluster's first goose");
  EXPECT_EQ(told({.code = CauseCode::founded, .electors = {a}}), "founded: A created the cluster");
}

TEST(Cause, distinguishes_a_recovered_cluster_from_a_new_one) {
  Cause cause{.code = CauseCode::founded, .previous = a};
  EXPECT_EQ(told(cause, std::nullopt),
            "recovered: the cluster was recovered on A and has had no goose since");
  cause.electors = {a};
  EXPECT_EQ(told(cause), "recovered: the cluster was recovered on A");
}

TEST(Cause, describes_a_re_election_of_the_same_goose) {
  Cause cause = handover(ReleaseReason::lease_ran_low);
  EXPECT_EQ(told(cause, b),
            "lease_ran_low: B could not renew its lease in time, and no other node took over");
  cause = {
      .code = CauseCode::lost_majority, .previous = b, .heard = 1, .of = 3, .electors = {b, c}};
  EXPECT_EQ(told(cause, b),
            "lost_majority: B could reach only 1 of 3 voters; B was re-elected by C");
  cause.electors = {b};
  EXPECT_EQ(told(cause, b), "lost_majority: B could reach only 1 of 3 voters; B was re-elected");
}

TEST(Cause, describes_startup_proof_of_death_and_a_newer_term) {
  EXPECT_EQ(told({}, std::nullopt), "none_yet: no goose has been seen yet");
  EXPECT_EQ(told({.code = CauseCode::proof_of_death,
                  .previous = b,
                  .release = ReleaseReason::dead,
                  .electors = {a, c}}),
            "proof_of_death: B died and its keeper (watchdog process) notified the voters; A was "
            "elected by A and C");
  EXPECT_EQ(
      told({.code = CauseCode::newer_term, .previous = b, .electors = {a, c}}),
      "newer_term: B stepped down when another node started an election; A was elected by A and C");
  EXPECT_EQ(told({.code = CauseCode::promise_ran_out, .quiet = 500ms, .electors = {a}}),
            "promise_ran_out: A found no goose after starting and elected itself");
  EXPECT_EQ(told({.code = CauseCode::promise_ran_out, .quiet = 500ms, .electors = {a, c}}),
            "promise_ran_out: A found no goose after starting and was elected by A and C");
}

std::string told(const NoGooseReason& why) {
  return std::string{code_of(why)} + ": " + message_of(why);
}

TEST(NoGoose, explains_a_pending_bootstrap_or_a_lost_quorum) {
  EXPECT_EQ(
      told(AwaitingBootstrap{"waits for a node of cluster default: localhost:4001 (refused)"}),
      "waiting_to_found: this node waits for a node of cluster default: localhost:4001 (refused)");
  EXPECT_EQ(told(AwaitingBootstrap{}), "waiting_to_found: this node is waiting to join a cluster");
  EXPECT_EQ(told(NoMajority{3, {{"B", "refused"}, {"C", "no answer for 5 s"}}}),
            "no_majority: 2 of 3 voters are unreachable: B (refused), C (no answer for 5 s)");
  EXPECT_EQ(told(NoMajority{1, {{"B", "refused"}}}),
            "no_majority: 1 of 1 voter is unreachable: B (refused)");
  EXPECT_EQ(
      told(NoMajority{3, {{"B", "refused"}, {"C", "refused"}}, true}),
      "no_majority: 2 of 3 voters are unreachable: B (refused), C (refused); if they never come "
      "back, first verify that they are down and not just unreachable, then stop a surviving "
      "voter, run `duckduckgoose recover` on its data directory, and start it again");
}

TEST(NoGoose, says_how_long_the_node_must_wait_before_voting) {
  EXPECT_EQ(
      told(VoteEmbargo{.time_left = 700ms, .restarted_ago = Duration{300ms}}),
      "promised: this node restarted 300 ms ago and must wait another 700 ms before it can vote");
  EXPECT_EQ(told(VoteEmbargo{.time_left = 700ms, .to = "B"}),
            "promised: this node is waiting to hear from B; it can vote for a new goose in 700 ms, "
            "when the election timeout expires");
}

TEST(NoGoose, describes_foreign_clusters_local_problems_and_elections) {
  EXPECT_EQ(
      told(ForeignCluster{"localhost:4002", "default", ClusterId{1}, ClusterId{2}}),
      "foreign_cluster: localhost:4002 belongs to a different cluster that is also named default "
      "(ID 0000000000000001), while this node's cluster has ID 0000000000000002; stop the nodes of "
      "the unwanted cluster, run `duckduckgoose reset` on each, and start them again");
  EXPECT_EQ(told(DiskFailure{"fsync of record.new: No space left on device"}),
            "disk_failed: disk error: fsync of record.new: No space left on device");
  EXPECT_EQ(told(StandAsidePeriod{42s, "its command fails again and again"}),
            "standing_aside: this node will not become the goose for another 42 s because its "
            "command fails again and again; no other node has taken over");
  EXPECT_EQ(told(OnDuckFailure{"exit code 2"}),
            "hook_failed: the on-duck hook on this node failed (exit code 2), so the node cannot "
            "become the goose until the hook succeeds");
  EXPECT_EQ(told(CleanupPending{"runs its on-duck hook before it may become the goose"}),
            "cleaning_up: this node runs its on-duck hook before it may become the goose");
  EXPECT_EQ(told(ElectionPending{Term{8}}), "electing: the voters are electing a goose in term 8");
  EXPECT_EQ(told(ElectionPending{Term{8}, "no contact with the goose B for 5 s"}),
            "electing: no contact with the goose B for 5 s");
}

}  // namespace
}  // namespace duckduckgoose::wire
