#include <gtest/gtest.h>

#include "scene.hpp"

/// Which messages a node accepts. Membership is by id, not by address (rule 9).
namespace duckduckgoose::test {
namespace {

std::optional<Refusal> refused(Raft& raft, Message message) {
  const Effects effects = raft.step(at(10ms), Received{std::move(message)});
  const auto reply = reply_in<Rejected>(effects);
  return reply ? std::optional{reply->refusal} : std::nullopt;
}

Message beat(const Sender& sender) { return message(sender, Heartbeat{Round{1}, 1s, {}}); }

TEST(Message, from_another_cluster_is_refused) {
  Raft raft = node();
  Message foreign = beat({.id = n2});
  foreign.cluster = ClusterId{78};
  EXPECT_EQ(refused(raft, foreign), Refusal::other_cluster);
  EXPECT_EQ(raft.record().promise_max, 0s);
}

TEST(Message, addressed_to_another_node_is_refused) {
  Raft raft = node();
  EXPECT_EQ(refused(raft, beat({.id = n2, .to = n3})), Refusal::other_node);
  EXPECT_EQ(refused(raft, beat({.id = n2, .to = NodeId{}})), Refusal::other_node)
      << "expected a heartbeat without a recipient to be refused, because only notices can omit it";
}

TEST(Message, to_a_node_that_has_not_joined_a_cluster_is_refused) {
  Record fresh;
  fresh.node = {n1, 1, true};
  Raft raft{count_start(fresh), {}, at(0ms)};
  Message early = beat({.id = n2});
  early.cluster = ClusterId{};
  EXPECT_EQ(refused(raft, early), Refusal::other_cluster);
}

TEST(Message, from_an_earlier_incarnation_is_refused) {
  Raft raft = node();
  EXPECT_EQ(refused(raft, beat({.id = n2, .starts = 3, .saves = 30})), std::nullopt);
  EXPECT_EQ(refused(raft, beat({.id = n2, .starts = 2, .saves = 40})), Refusal::old_incarnation);
}

// A process that starts from an old copy of n2's data is detected because its save count is not
// higher than the one that n2 last sent.
TEST(Message, from_an_old_copy_of_the_data_directory_is_refused) {
  Raft raft = node();
  EXPECT_EQ(refused(raft, beat({.id = n2, .starts = 3, .saves = 30})), std::nullopt);
  EXPECT_EQ(refused(raft, beat({.id = n2, .starts = 4, .saves = 30})), Refusal::old_copy);
}

// A process that started from an old copy of n2's data can catch up on the save count, but the
// votes that it has forgotten stay forgotten.
TEST(Message, from_an_old_copy_of_the_data_directory_is_refused_even_after_more_saves) {
  Raft raft = node();
  EXPECT_EQ(refused(raft, beat({.id = n2, .starts = 3, .saves = 30})), std::nullopt);
  EXPECT_EQ(refused(raft, beat({.id = n2, .starts = 4, .saves = 21})), Refusal::old_copy);
  EXPECT_EQ(refused(raft, beat({.id = n2, .starts = 4, .saves = 31})), Refusal::old_copy);
  EXPECT_EQ(refused(raft, beat({.id = n2, .starts = 14, .saves = 31})), Refusal::old_copy)
      << "expected the old copy to be refused even after more restarts, because it has lost votes";
  EXPECT_EQ(refused(raft, beat({.id = n2, .starts = 3, .saves = 31})), std::nullopt)
      << "expected messages from n2's original incarnation to still be accepted";
}

TEST(Message, that_arrives_out_of_order_is_accepted_despite_its_lower_save_count) {
  Raft raft = node();
  EXPECT_EQ(refused(raft, beat({.id = n2, .saves = 30})), std::nullopt);
  EXPECT_EQ(refused(raft, beat({.id = n2, .saves = 29})), std::nullopt);
}

// n2 has reported 30 saves, and then a delayed message reports 29. A copy of n2's data with 30
// saves must still be detected as old.
TEST(Message, that_arrives_out_of_order_does_not_hide_an_old_copy_of_the_data_directory) {
  Raft raft = node();
  for (const std::uint64_t saves : {30U, 29U}) {
    EXPECT_EQ(refused(raft, beat({.id = n2, .saves = saves})), std::nullopt);
  }
  EXPECT_EQ(refused(raft, beat({.id = n2, .starts = 2, .saves = 30})), Refusal::old_copy);
}

// Two processes are running on copies of the same directory. Both are refused until one of them
// restarts.
TEST(Message, from_either_of_two_clones_is_refused) {
  Raft raft = node();
  Message clone = beat({.id = n2});
  clone.from.nonce.back() = 1;
  EXPECT_EQ(refused(raft, beat({.id = n2})), std::nullopt);
  EXPECT_EQ(refused(raft, clone), Refusal::clone);
  EXPECT_EQ(refused(raft, beat({.id = n2})), Refusal::clone);
  EXPECT_EQ(refused(raft, beat({.id = n2, .starts = 2, .saves = 40})), std::nullopt);
}

TEST(Message, from_the_receivers_own_id_is_refused_as_a_clone) {
  Raft raft = node();
  EXPECT_EQ(refused(raft, beat({.id = n1, .to = n1})), Refusal::clone);
}

TEST(Message, refusal_is_reported_to_the_sender_and_traced_on_both_sides) {
  Raft raft = node();
  const Message foreign = beat({.id = n2, .to = n3});
  const Effects here = raft.step(at(1ms), Received{foreign});
  EXPECT_EQ(to_text(here.trace.front()),
            "refused 0000000000000002: the message was meant for a different node");
  Raft sender = node({.self = n2});
  const Effects there = sender.step(at(1ms), Received{here.send.front()});
  EXPECT_EQ(to_text(there.trace.front()),
            "was refused by 0000000000000001: the message was meant for a different node");
  EXPECT_TRUE(there.send.empty());
}

TEST(Link, from_a_node_with_an_old_copy_of_its_data_directory_is_refused) {
  auto [raft, now] = settled_leader();
  static_cast<void>(raft.step(now, LinkUp{life(n4, 3), 30, "localhost:4004", true}));
  static_cast<void>(raft.step(now, LinkDown{n2}));
  const Effects old = raft.step(now, LinkUp{life(n2, 2), 9, "localhost:4002", true});
  EXPECT_TRUE(has_trace(old, TraceKind::refused));
  EXPECT_EQ(raft.links().size(), 1U);
}

TEST(Record, stores_the_incarnations_of_the_voters_that_the_node_has_seen) {
  Raft raft = node();
  static_cast<void>(raft.step(at(1ms), request_pre_vote({.id = n4})));
  const Effects effects = raft.step(at(2ms), heartbeat({.id = n2, .saves = 33}));
  EXPECT_EQ(effects.persist.value().seen, (std::vector{SeenPeer{life(n2), 33}}));
  Raft again{count_start(raft.record()), {}, at(3ms)};
  EXPECT_EQ(refused(again, beat({.id = n2, .starts = 2, .saves = 33})), Refusal::old_copy);
}

// Otherwise, after a power cut on all machines, a process with an old copy of n2's data would pass
// for the real n2 as soon as its save count was higher.
TEST(Record, remembers_across_a_restart_that_a_peer_used_an_old_copy_of_its_data) {
  Raft raft = node();
  EXPECT_EQ(refused(raft, beat({.id = n2, .starts = 3, .saves = 30})), std::nullopt);
  EXPECT_EQ(refused(raft, beat({.id = n2, .starts = 4, .saves = 21})), Refusal::old_copy);
  Record record = raft.record();
  record.seen = raft.seen();
  Raft again{count_start(record), {}, at(3ms)};
  EXPECT_EQ(refused(again, beat({.id = n2, .starts = 5, .saves = 31})), Refusal::old_copy);
}

TEST(Step, that_saves_increments_the_save_count_and_includes_it_in_messages) {
  Raft raft = node();
  const Effects effects = raft.step(at(1ms), heartbeat({.id = n2}));
  EXPECT_EQ(effects.persist.value().saves, 12U);
  EXPECT_EQ(effects.send.front().saves, 12U);
}

}  // namespace
}  // namespace duckduckgoose::test
