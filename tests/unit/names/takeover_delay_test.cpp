#include <set>

#include "names/runner_lease.hpp"
#include "parties.hpp"

/// Rules N10 to N12: the takeover delay, confirmed stops and blocks.
namespace duckduckgoose::names {
namespace {

Claim delayed(Claim claim, Duration delay = 20s) {
  claim.delay = delay;
  return claim;
}
Claim stopped(Claim claim) {
  claim.stopped = true;
  return delayed(claim);
}
Claim blocks() { return {.name = "db", .is = ClaimState::over, .delay = 20s, .blocks = true}; }

/// A goose that granted `db` to n3 at 30 s, under the token `first`.
Goose with_holder(Duration delay = 20s) {
  Goose goose;
  EXPECT_EQ(goose.ask(30s, node(3), {delayed(waits("db"), delay)}), "db 1011001 late");
  return goose;
}

TEST(TakeoverDelay, is_added_to_the_initial_wait_of_a_new_goose) {
  Goose goose;
  goose.take(21500ms, node(2), {delayed(waits("db"))});
  EXPECT_EQ(goose.effects(21500ms).wake_at, at(22s));
  EXPECT_EQ(Goose::told(node(2), goose.effects(21999ms)), "-");
  EXPECT_EQ(Goose::told(node(2), goose.effects(22s)), "db 1011001 late");
}

TEST(TakeoverDelay, is_the_longest_that_the_holder_or_a_spare_has_requested) {
  for (const auto& [of_holder, of_spare] : {std::pair{20s, 0s}, {0s, 20s}, {20s, 5s}, {5s, 20s}}) {
    Goose goose = with_holder(of_holder);
    const Claim spare = delayed(waits("db"), of_spare);
    for (Duration now = 30s; now < 52s; now += 500ms)
      EXPECT_EQ(goose.ask(now, node(2), {spare}), "");
    EXPECT_EQ(goose.ask(52s, node(2), {spare}), "db 1011002 late");
  }
}

TEST(TakeoverDelay, is_learned_by_a_new_goose_from_a_single_claim_of_the_holder) {
  Goose goose;
  goose.ask(1s, node(3), {delayed(runs("db", earlier))});
  for (Duration now = 1s; now < 23s; now += 1s) {
    EXPECT_EQ(goose.ask(now, node(2), {waits("db")}), "");
  }
  EXPECT_EQ(goose.ask(23s, node(2), {waits("db")}), "db 1011001 late");
}

// The runner on n3 was restarted without a takeover delay, and the old processes might still be
// stopping.
TEST(TakeoverDelay, is_not_shortened_by_a_later_claim_of_the_holder) {
  Goose goose = with_holder();
  goose.ask(31s, node(3), {over("db", first)});
  for (Duration now = 31s; now < 52s; now += 1s) {
    EXPECT_EQ(goose.ask(now, node(2), {waits("db")}), "");
  }
  EXPECT_EQ(goose.ask(52s, node(2), {waits("db")}), "db 1011002 late");
}

TEST(TakeoverDelay, is_capped_at_five_minutes) {
  Goose goose;
  EXPECT_EQ(goose.ask(302s, node(2), {delayed(waits("db"), 24h)}), "db 1011001 late");
}

TEST(TakeoverDelay, does_not_extend_the_last_holders_grant) {
  Goose goose = with_holder();
  EXPECT_EQ(goose.ask(33s, node(2), {waits("db")}), "");
  EXPECT_EQ(goose.ask(33s, node(3), {delayed(runs("db", first))}), "");
  EXPECT_EQ(goose.allocator.view(at(33s)).front().stopping, node(3).id);
  EXPECT_EQ(goose.allocator.view(at(33s)).front().free_at, at(52s));
}

TEST(TakeoverDelay, ends_early_when_the_holder_confirms_that_the_service_has_stopped) {
  for (const Duration now : {31s, 40s}) {
    Goose goose = with_holder();
    EXPECT_EQ(goose.ask(now, node(2), {delayed(waits("db"))}), "");
    goose.take(now, node(3), {stopped(over("db", first))});
    EXPECT_TRUE(Goose::told(node(2), goose.effects(now)).starts_with("db 1011002"));
  }
}

/// Lets the turn of the preferred node n3 expire while n3, n4 and n2 are waiting, in that order of
/// priority. Returns the node that gets the next turn. `failed` lists the nodes that report it.
std::uint64_t next_holder(Goose& goose, const std::set<std::uint64_t>& failed = {},
                          Token turn = first) {
  for (Duration now = 31s; now <= 52s; now += 500ms) {
    for (const auto& [id, priority] : {std::pair{3U, 200}, {4U, 150}, {2U, 100}}) {
      Claim claim = delayed(waits("db", id == 3 ? std::optional{turn} : std::nullopt,
                                  static_cast<std::uint8_t>(priority)));
      claim.failed = failed.contains(id);
      goose.take(now, node(id), {claim});
    }
    goose.effects(now);
  }
  return goose.allocator.view(at(52s)).front().holder.value_or(NodeId{}).value;
}

/// A goose that has been asked to move `db` away from n3.
Goose with_move(std::optional<NodeId> successor) {
  Goose goose = with_holder();
  goose.take(30s, node(2), {delayed(waits("db"))});
  EXPECT_EQ(goose.allocator.move(at(30s), "db", successor), NameAllocator::MoveResult::started);
  return goose;
}

TEST(ExpiredTurn, is_no_reason_to_leave_the_preferred_machine) {
  Goose goose = with_holder();
  EXPECT_EQ(next_holder(goose), 3U);
}

TEST(ExpiredTurn, leaves_its_machine_even_if_every_machine_has_failed) {
  Goose goose = with_holder();
  EXPECT_EQ(next_holder(goose, {2, 3, 4}), 4U);

  Goose successor;  // It has not granted the turn, so it cannot tell who has waited longest.
  for (Duration now = 1s; now <= 30s; now += 1s)
    successor.ask(now, node(3), {delayed(runs("db", earlier))});
  EXPECT_EQ(next_holder(successor, {2, 3, 4}, earlier), 4U);
}

TEST(ExpiredTurn, leaves_its_machine_if_an_operator_has_asked_for_a_move) {
  Goose goose = with_move(std::nullopt);
  EXPECT_EQ(next_holder(goose), 4U);
}

TEST(ExpiredTurn, goes_to_the_target_of_a_handover) {
  Goose goose = with_move(NodeId{2});
  EXPECT_EQ(next_holder(goose), 2U);
}

TEST(ExpiredTurn, forgets_a_handover_if_the_name_is_disabled) {
  Goose goose = with_move(NodeId{2});
  goose.disabled = {{.name = "db"}};
  goose.effects(30s);
  goose.disabled.clear();
  EXPECT_EQ(next_holder(goose), 3U);
}

TEST(TakeoverDelay, continues_if_the_turn_expired_without_a_confirmed_stop) {
  Goose goose = with_holder();
  const Claim again = delayed(waits("db", first));
  for (Duration now = 31s; now < 52s; now += 1s) EXPECT_EQ(goose.ask(now, node(3), {again}), "");
  EXPECT_EQ(goose.ask(52s, node(3), {again}), "db 1011002 late");
}

TEST(TakeoverDelay, continues_after_the_stop_of_a_turn_that_this_goose_never_renewed) {
  Goose goose;
  goose.may_answer = false;
  goose.ask(10ms, node(3), {delayed(runs("db", earlier))});
  goose.ask(20ms, node(3), {stopped(over("db", earlier))});
  goose.may_answer = true;
  EXPECT_EQ(goose.ask(21s, node(2), {waits("db")}), "");
  EXPECT_EQ(goose.ask(22s, node(2), {waits("db")}), "db 1011001 late");
}

TEST(TakeoverDelay, does_not_restart_for_a_name_that_is_already_free) {
  Goose goose;
  goose.ask(10ms, node(3), {delayed(runs("db", earlier))});
  goose.ask(20ms, node(3), {stopped(over("db", earlier))});
  goose.effects(10s);
  EXPECT_EQ(goose.ask(10s, node(2), {delayed(waits("db"))}), "db 1011001");
}

TEST(Block, prevents_grants_until_it_is_withdrawn_and_the_takeover_delay_has_passed) {
  Goose goose;
  for (Duration now = 1s; now <= 60s; now += 1s) {
    EXPECT_EQ(goose.ask(now, node(3), {blocks()}), "");
    EXPECT_EQ(goose.ask(now, node(2), {waits("db")}), "");
  }
  EXPECT_EQ(goose.allocator.view(at(60s)).front().blocker, node(3).id);
  goose.ask(61s, node(3), {});  // its runner was stopped
  EXPECT_EQ(goose.ask(81999ms, node(2), {waits("db")}), "");
  EXPECT_EQ(goose.ask(82s, node(2), {waits("db")}), "db 1011001 late");
}

TEST(Block, ends_when_its_node_reports_that_it_is_waiting_again) {
  Goose goose;
  goose.ask(60s, node(3), {blocks()});
  EXPECT_EQ(goose.ask(61s, node(3), {delayed(waits("db"))}), "db 1011001 late");
}

TEST(Block, does_not_end_the_turn_of_another_machine) {
  Goose goose = with_holder();
  goose.ask(31s, node(4), {blocks()});
  goose.ask(31s, node(2), {waits("db")});
  EXPECT_EQ(goose.ask(31s, node(3), {leaves("db", first)}), "db 1011001 late");
  EXPECT_EQ(goose.allocator.move(at(31s), "db", {}), NameAllocator::MoveResult::blocked);
}

TEST(Block, is_sent_by_a_runner_with_an_expired_lease_until_it_confirms_the_stop) {
  RunnerLease runner;
  runner.on_response({.number = runner.request(at(0s)).number, .token = first, .lasts = 2s});
  runner.set_unconfirmed_stop(true);
  EXPECT_EQ(runner.request(at(1s)).is, ClaimState::runs);
  EXPECT_TRUE(runner.request(at(2s)).blocks);
  runner.set_state(ClaimState::over);
  EXPECT_EQ(runner.request(at(3s)).token, std::nullopt);
  runner.set_unconfirmed_stop(false);
  EXPECT_EQ(runner.request(at(4s)).token, first);
}

Node with_delay(std::uint64_t starts = 1) {
  Node node{starts};
  node.delay = 20s;
  return node;
}

TEST(Confirmation, of_a_stop_comes_from_the_runner_and_not_from_lease_expiry) {
  Node node = with_delay();
  node.hold(0s);
  node.agent.detach(at(1s), r1);
  EXPECT_EQ(node.ask(3s), "mail over 1011001");
  node.attach(3s, r2);
  node.wait(3s, r2);
  EXPECT_EQ(node.ask(3s), "mail waits 1011001");
  node.wait(4s, r2, first);
  EXPECT_EQ(node.ask(4s), "mail waits 1011001 stopped");
}

TEST(Confirmation, of_a_stop_is_not_implied_by_a_block) {
  Node node = with_delay();
  node.hold(0s);
  static_cast<void>(node.agent.on_request(at(1s), r1, {.is = ClaimState::over, .blocks = true}));
  EXPECT_EQ(node.ask(1s), "mail over 0 blocks");
  EXPECT_FALSE(node.agent.hold(at(1s), "mail", 1s));
  node.agent.detach(at(2s), r1);
  EXPECT_EQ(node.ask(2s), "mail over 1011001");
}

TEST(Confirmation, of_a_stop_is_forwarded_after_a_restart_once_earlier_holds_have_expired) {
  Node node = with_delay(2);
  node.attach(0s, r1);
  node.wait(0s, r1, first);
  EXPECT_EQ(node.ask(1999ms), "mail waits");
  EXPECT_EQ(node.ask(2s), "mail waits 1011001 stopped");
}

}  // namespace
}  // namespace duckduckgoose::names
