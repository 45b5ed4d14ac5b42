#include "parties.hpp"

/// Rule N18: n2 resumes from a pause and claims `old_turn`, although n3 has had `later_turn` since.
namespace duckduckgoose::names {
namespace {

constexpr Token old_turn = earlier;
constexpr Token later_turn{1010999};  ///< The highest token that an earlier goose can have issued.

Goose goose_that_knows(std::vector<OtherTurn> turns = {}) {
  Goose goose;
  goose.allocator = {{.who = node(1), .term = term, .token = Token{1004}},
                     promise,
                     at(0s),
                     {.end = at(2s), .turns = std::move(turns), .version = version}};
  return goose;
}

/// True if the goose answers n2's claim with the proof of `later_turn` instead of a renewal.
bool is_refused(Goose& goose, Duration now, const Claim& claim = runs("mail", old_turn)) {
  goose.take(now, node(2), {claim});
  const RenewResponse response = goose.effects(now).responses.at(0).response;
  EXPECT_NE(response.yours.empty(), response.elsewhere.empty());
  return response.elsewhere == std::vector<OtherTurn>{{"mail", later_turn}};
}

Claim confirmed_stop(Token token) {
  Claim claim = over("mail", token);
  claim.stopped = true;
  return claim;
}

TEST(SupersededTurn, is_refused_if_an_elector_knows_a_later_turn) {
  Goose goose = goose_that_knows({{"mail", later_turn}});
  EXPECT_TRUE(is_refused(goose, 0s));
  EXPECT_TRUE(is_refused(goose, 100ms, leaves("mail", old_turn)));
  EXPECT_EQ(goose.allocator.entry_of("mail"), nullptr);
}

TEST(SupersededTurn, is_no_longer_renewed_once_a_node_reports_a_later_turn) {
  Goose goose = goose_that_knows();
  for (Duration now = 0s; now < 60s; now += 1s) ASSERT_FALSE(is_refused(goose, now));
  const std::uint64_t changes = goose.allocator.change_count();
  EXPECT_EQ(goose.ask(60s, node(3), {waits("mail", later_turn)}), "");
  EXPECT_GT(goose.allocator.change_count(), changes);
  EXPECT_TRUE(is_refused(goose, 60s));
}

TEST(SupersededTurn, is_not_proved_by_a_token_that_no_earlier_goose_can_have_issued) {
  for (const Token token : {Token{later_turn.value + 1}, first, Token{1ULL << 52U}}) {
    Goose goose = goose_that_knows({{"mail", token}, {"web", later_turn}});
    goose.ask(0s, node(4), {over("mail", token)});
    EXPECT_FALSE(is_refused(goose, 0s));
    goose.ask(1s, node(3), {over("mail", later_turn)});
    EXPECT_TRUE(is_refused(goose, 1s)) << "expected the impossible token not to hide a real one";
  }
}

TEST(SupersededTurn, leaves_the_name_to_a_later_holder_that_is_still_running) {
  Goose goose = goose_that_knows();
  ASSERT_FALSE(is_refused(goose, 0s));
  EXPECT_EQ(goose.ask(100ms, node(3), {runs("mail", later_turn)}), "mail 1010999");
  EXPECT_TRUE(is_refused(goose, 200ms));
  goose.ask(300ms, node(2), {confirmed_stop(old_turn)});
  EXPECT_EQ(goose.ask(400ms, node(3), {runs("mail", later_turn)}), "mail 1010999");
}

TEST(SupersededTurn, is_still_refused_after_the_name_has_moved_again) {
  Goose goose = goose_that_knows();
  goose.ask(0s, node(3), {runs("mail", later_turn)});
  goose.ask(0s, node(4), {waits("mail")});
  ASSERT_EQ(goose.allocator.move(at(0s), "mail", {}), NameAllocator::MoveResult::started);
  goose.ask(100ms, node(3), {confirmed_stop(later_turn)});
  EXPECT_EQ(goose.ask(100ms, node(4), {waits("mail")}), "mail 1011001");
  EXPECT_TRUE(is_refused(goose, 200ms));
  EXPECT_EQ(goose.ask(300ms, node(4), {runs("mail", first)}), "mail 1011001");
}

TEST(SupersededTurn, withholds_the_name_until_its_stop_is_confirmed) {
  Goose goose = goose_that_knows({{"mail", later_turn}});
  ASSERT_TRUE(is_refused(goose, 1900ms));
  for (const Claim& claim :
       {over("mail", old_turn), waits("mail", old_turn), confirmed_stop(Token{1009002})}) {
    EXPECT_EQ(goose.ask(2s, node(2), {claim}), "");
    EXPECT_EQ(goose.ask(2s, node(3), {waits("mail")}), "");
  }
  goose.take(2100ms, node(2), {confirmed_stop(old_turn)});
  EXPECT_EQ(Goose::told(node(3), goose.effects(2100ms)), "mail 1011001");
}

TEST(SupersededTurn, withholds_the_name_for_a_grant_and_the_delay_if_its_node_falls_silent) {
  for (const bool was_accepted : {false, true}) {
    Goose goose = goose_that_knows();
    if (!was_accepted) goose.ask(0s, node(4), {over("mail", later_turn)});
    Claim claim = runs("mail", old_turn);
    claim.delay = 20s;
    ASSERT_NE(is_refused(goose, 1s, claim), was_accepted);
    goose.ask(1s, node(3), {waits("mail", later_turn)});
    if (was_accepted) goose.ask(1s, node(2), {waits("mail", old_turn)});
    EXPECT_EQ(goose.ask(22999ms, node(3), {waits("mail")}), "");
    EXPECT_EQ(goose.ask(23s, node(3), {waits("mail")}), "mail 1011001 late");
  }
}

}  // namespace
}  // namespace duckduckgoose::names
