#include "supervise/keeper_core/messages.hpp"

#include <gtest/gtest.h>

#include "scene.hpp"

namespace duckduckgoose::keeper {
namespace {

TEST(FromNode, messages_round_trip) {
  const auto beat = decode_from_node(encode(FromNode{as_goose(7ms)}));
  ASSERT_TRUE(beat && std::holds_alternative<Beat>(*beat));
  EXPECT_EQ(std::get<Beat>(*beat).promise, promise);
  EXPECT_EQ(std::get<Beat>(*beat).lease_end, at(7ms));

  const auto saving = decode_from_node(encode(FromNode{Saving{}}));
  ASSERT_TRUE(saving && std::holds_alternative<Saving>(*saving));
  EXPECT_EQ(std::get<Saving>(*saving).lease_end, std::nullopt);

  const Proof sent{"request", "answer", {{"one", "other"}, {std::string("\0\1", 2)}, {}}};
  const auto proof = decode_from_node(encode(FromNode{sent}));
  ASSERT_TRUE(proof && std::holds_alternative<Proof>(*proof));
  EXPECT_EQ(std::get<Proof>(*proof), sent);

  const auto says = decode_from_node(encode(FromNode{StatusText{"all is well"}}));
  ASSERT_TRUE(says && std::holds_alternative<StatusText>(*says));
  EXPECT_EQ(std::get<StatusText>(*says).message, "all is well");

  const auto begin =
      decode_from_node(encode(FromNode{BeginWork{{.grace = 5ms}, "it was late", {"A=1", "B="}}}));
  ASSERT_TRUE(begin && std::holds_alternative<BeginWork>(*begin));
  EXPECT_EQ(std::get<BeginWork>(*begin).work.grace, 5ms);
  EXPECT_EQ(std::get<BeginWork>(*begin).end_cause, "it was late");
  EXPECT_EQ(std::get<BeginWork>(*begin).environment, (std::vector<std::string>{"A=1", "B="}));

  const auto end = decode_from_node(encode(FromNode{StopWork{{Instant{7ms}}, "it was stopped"}}));
  ASSERT_TRUE(end && std::holds_alternative<StopWork>(*end));
  EXPECT_EQ(std::get<StopWork>(*end).work.limit, Instant{7ms});
  EXPECT_EQ(std::get<StopWork>(*end).why, "it was stopped");

  const auto ended =
      decode_from_keeper(encode(FromKeeper{ProgramExited{ProgramKind::command, 137, true}}));
  ASSERT_TRUE(ended && std::holds_alternative<ProgramExited>(*ended));
  EXPECT_EQ(std::get<ProgramExited>(*ended).exit_code, 137);
  EXPECT_TRUE(std::get<ProgramExited>(*ended).left_orphans);

  const auto reply = decode_from_keeper(encode(FromKeeper{StopRequested{}}));
  ASSERT_TRUE(reply && std::holds_alternative<StopRequested>(*reply));
}

TEST(FromNode, truncated_overlong_and_unknown_messages_are_rejected) {
  const Proof to_nobody{"request", "", {}};
  for (const FromNode& message :
       {FromNode{as_goose(7ms)}, FromNode{Proof{to_nobody.request, "", {{"place"}}}}}) {
    const std::string whole = encode(message);
    for (std::size_t bytes = 0; bytes < whole.size(); ++bytes) {
      const auto cut = decode_from_node(std::string_view{whole}.substr(0, bytes));
      const bool is_a_shorter_one = cut && encode(*cut) == encode(FromNode{to_nobody});
      EXPECT_TRUE(!cut || is_a_shorter_one) << bytes;
    }
    EXPECT_FALSE(decode_from_node(whole + "x"));
  }
  EXPECT_FALSE(decode_from_node("\x7f"));
  EXPECT_FALSE(decode_from_keeper("\x7f"));
}

}  // namespace
}  // namespace duckduckgoose::keeper
