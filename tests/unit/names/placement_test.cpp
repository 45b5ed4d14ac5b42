#include "parties.hpp"

/// Rule N9: how the goose chooses a holder when network links are down or a machine is available
/// only as a last resort.
namespace duckduckgoose::names {
namespace {

using enum CarrierState;

Claim with_link(CarrierState link, Claim claim) {
  claim.link = link;
  return claim;
}

Claim last_resort(Claim claim) {
  claim.last_resort = true;
  return claim;
}

/// A goose that granted `mail` to n3 at 2 s, and has renewed it until `until`.
Goose held_by_n3(Duration until = 2s) {
  Goose goose;
  goose.ask(2s, node(3), {waits("mail")});
  for (Duration now = 2s; now <= until; now += 1s) goose.ask(now, node(3), {runs("mail", first)});
  return goose;
}

/// True if n3 is told to hand `mail` over to n2.
bool must_hand_over(Goose goose, Duration now, const Claim& holder, const Claim& spare) {
  goose.take(now, node(2), {spare});
  return goose.ask(now, node(3), {holder}).ends_with("end mail");
}

/// The node that gets the free name, if n2 and n3 ask for it.
std::uint64_t chosen(const Claim& of_n2, const Claim& of_n3) {
  Goose goose;
  goose.take(2s, node(2), {of_n2});
  goose.ask(2s, node(3), {of_n3});
  return goose.allocator.view(at(2s)).front().holder.value_or(NodeId{}).value;
}

TEST(FailedName, goes_to_the_node_that_has_waited_longest_if_it_has_failed_everywhere) {
  Goose goose;
  const auto wait = [](std::uint64_t id, std::optional<Token> last = {}) {
    Claim claim = waits("mail", last, id == 4 ? 1 : 200);
    claim.failed = true;
    return claim;
  };
  for (const std::uint64_t id : {2U, 3U, 4U}) goose.take(2s, node(id), {wait(id)});
  std::vector<std::uint64_t> turns;
  for (int i = 0; i < 6; ++i) {
    goose.effects(2s);
    const NameAllocator::View view = goose.allocator.view(at(2s)).front();
    turns.push_back(view.holder.value_or(NodeId{}).value);
    goose.take(2s, node(turns.back()), {wait(turns.back(), view.token)});
  }
  EXPECT_EQ(turns, (std::vector{turns[0], turns[1], 4UL, turns[0], turns[1], 4UL}));
}

TEST(Links, that_are_down_make_a_spare_rank_below_all_other_spares) {
  Claim poor = waits("mail", {}, 1);
  poor.failed = true;
  for (const CarrierState link : {just_down, down}) {
    EXPECT_EQ(chosen(with_link(link, waits("mail", {}, 200)), poor), 3U);
    EXPECT_EQ(chosen(with_link(link, waits("mail", {}, 200)), with_link(down, poor)), 2U);
  }
  EXPECT_EQ(chosen(with_link(just_up, waits("mail", {}, 200)), waits("mail")), 2U);
}

TEST(Links, trigger_a_move_only_when_steadily_down_on_the_holder_and_steadily_up_on_a_spare) {
  for (const CarrierState holder : {up, just_up, just_down, down}) {
    for (const CarrierState spare : {up, just_up, just_down, down}) {
      EXPECT_EQ(must_hand_over(held_by_n3(8s), 8s, with_link(holder, runs("mail", first)),
                               with_link(spare, waits("mail"))),
                holder == down && spare == up);
    }
  }
}

TEST(Links, are_given_time_to_come_up_on_a_new_holder) {
  EXPECT_FALSE(
      must_hand_over(held_by_n3(7s), 7999ms, with_link(down, runs("mail", first)), waits("mail")));
}

TEST(Links, that_are_down_on_the_spare_keep_a_name_on_a_cordoned_node_with_a_working_link) {
  Claim cordoned = leaves("mail", first);
  cordoned.cordoned = true;
  const Claim unplugged = with_link(just_down, waits("mail"));
  EXPECT_FALSE(must_hand_over(held_by_n3(), 2s, cordoned, unplugged));
  EXPECT_TRUE(must_hand_over(held_by_n3(), 2s, cordoned, with_link(just_up, waits("mail"))));
  EXPECT_TRUE(must_hand_over(held_by_n3(), 2s, with_link(down, cordoned), unplugged));
}

// The spare's on-goose hook might bring its link up.
TEST(Links, that_are_down_on_the_spare_do_not_prevent_a_failover) {
  EXPECT_TRUE(
      must_hand_over(held_by_n3(), 2s, leaves("mail", first), with_link(down, waits("mail"))));
  Node cordoned;
  cordoned.hold(0s);
  cordoned.agent.cordon(true);
  cordoned.ask(10ms);
  EXPECT_TRUE(cordoned.request->list.front().cordoned);
  static_cast<void>(
      cordoned.agent.on_request(at(20ms), r1, {.is = ClaimState::leaves, .token = first}));
  cordoned.ask(20ms);
  EXPECT_FALSE(cordoned.request->list.front().cordoned)
      << "expected no cordon flag in the claim, because the runner itself is giving up the name";
}

TEST(Links, that_are_down_exclude_a_spare_from_a_move_unless_it_is_named_or_all_are_down) {
  using enum NameAllocator::MoveResult;
  Goose goose = held_by_n3();
  goose.take(2s, node(2), {with_link(down, waits("mail"))});
  EXPECT_EQ(goose.allocator.move(at(2s), "mail", {}), links_down);
  EXPECT_EQ(goose.allocator.view(at(2s)).front().links_down, std::vector{NodeId{2}});
  EXPECT_EQ(goose.allocator.move(at(2s), "mail", NodeId{2}), started);
  goose.take(2s, node(3), {waits("mail", first)});
  EXPECT_EQ(Goose::told(node(2), goose.effects(2s)), "mail 1011002");
  goose.take(2s, node(2), {with_link(down, runs("mail", second))});
  goose.take(2s, node(3), {with_link(down, waits("mail"))});
  EXPECT_EQ(goose.allocator.move(at(2s), "mail", {}), started)
      << "expected the move to start, because the holder's link is down too";
}

TEST(LastResort, machine_gets_a_free_name_only_if_no_spare_is_waiting) {
  const Claim aside = last_resort(waits("mail", {}, 200));
  EXPECT_EQ(chosen(aside, with_link(down, waits("mail"))), 3U);
  EXPECT_EQ(chosen(aside, over("mail", earlier)), 2U);
}

TEST(LastResort, machine_is_never_the_target_of_a_handover) {
  const Claim aside = last_resort(waits("mail"));
  Claim failing = runs("mail", first);
  failing.failed = true;
  for (const Claim& holder :
       {leaves("mail", first), failing, with_link(down, runs("mail", first))}) {
    EXPECT_FALSE(must_hand_over(held_by_n3(8s), 8s, holder, aside));
  }
  Goose goose = held_by_n3();
  goose.take(2s, node(2), {aside});
  EXPECT_EQ(goose.allocator.move(at(2s), "mail", NodeId{2}),
            NameAllocator::MoveResult::successor_not_waiting);
  EXPECT_TRUE(goose.allocator.view(at(2s)).front().waiting.empty());
}

TEST(LastResort, claim_is_not_sent_by_a_cordoned_node) {
  Node it;
  it.attach(0s, r1);
  static_cast<void>(it.agent.on_request(at(0s), r1, {.last_resort = true}));
  ASSERT_EQ(it.ask(0s), "mail waits");
  EXPECT_TRUE(it.request->list.front().last_resort);
  it.agent.cordon(true);
  EXPECT_EQ(it.ask(10ms), "");
}

}  // namespace
}  // namespace duckduckgoose::names
