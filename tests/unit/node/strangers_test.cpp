#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "name_runner.hpp"
#include "stranger.hpp"
#include "test_cluster.hpp"
#include "wire/frame.hpp"
#include "wire/ids.hpp"
#include "wire/limits.hpp"
#include "wire/request.hpp"

/// Tests for peers that send invalid frames or misrepresent themselves.
namespace duckduckgoose::node::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

wire::Hello member_of(const wire::Hello& theirs) {
  wire::Hello hello = theirs;
  hello.incarnation = {.id = NodeId{77}, .starts = 1, .nonce = {5}};
  hello.saves = 1;
  hello.address = "localhost:9";
  hello.to.reset();
  return hello;
}

TEST(Strangers, malformed_frame_closes_only_the_senders_link) {
  SingleNodeCluster cluster;
  const auto token = cluster.status("a").token;
  const std::vector<std::pair<std::string, std::string>> malformed{
      {"", "invalid JSON at byte 0: incomplete JSON"},
      {"{", "invalid JSON at byte 1: incomplete JSON"},
      {"[]", "a frame must be an object"},
      {"nonsense", "invalid JSON at byte 0: syntax error"},
      {R"({"type":5})", "type: must be a string"},
      {R"({"type":"hello"})", "protocol: missing required key"}};
  for (const auto& [frame, why] : malformed) {
    Stranger stranger{cluster, "a"};
    stranger.say(frame);
    EXPECT_EQ(stranger.end(), why) << frame;
  }
  Stranger stranger{cluster, "a"};
  stranger.say(wire::encode(member_of(stranger.theirs())));
  ASSERT_TRUE(cluster.until([&] { return cluster.status("a").observers == 1U; }));
  stranger.say("{\"type\":\"heartbeat\"}");
  EXPECT_EQ(stranger.end(), "saves: missing required key");
  EXPECT_EQ(cluster.goose(), "a");
  EXPECT_EQ(cluster.status("a").token, token);
}

// `recover` relies on this if the only node that it hears from is a witness behind NAT.
TEST(Strangers, every_node_says_in_its_hello_whether_it_sees_a_goose) {
  ThreeNodeCluster cluster;
  const auto sees_goose = [&cluster](const std::string& name) {
    Stranger stranger{cluster, name};
    return stranger.has_heard("sees-goose");
  };
  for (const std::string& name : cluster.names()) {
    EXPECT_TRUE(sees_goose(name)) << name;
  }
  cluster.kill("a");
  cluster.kill("b");
  cluster.run_for(10s);
  EXPECT_FALSE(sees_goose("c"));
}

// Unknown frame types are counted and answered (docs/protocol.md, section 7).
TEST(Strangers, unknown_frame_type_does_not_close_the_link) {
  SingleNodeCluster cluster;
  Stranger stranger{cluster, "a"};
  stranger.say(wire::encode(member_of(stranger.theirs())));
  stranger.say(R"({"type":"from_the_future","what":[1,2,3]})");
  EXPECT_TRUE(stranger.hears("from_the_future"));
  EXPECT_TRUE(stranger.is_linked());
}

// A restarted node numbers its calls from 1 again, so it would mistake the reply to an old call for
// the reply to a new one.
TEST(Strangers, restarted_peer_does_not_receive_replies_to_calls_made_before_its_restart) {
  ThreeNodeCluster cluster;
  cluster.kill("c");
  const std::string needed = "/members/" + wire::to_text(cluster["b"].id());
  Stranger first{cluster, "a"};
  wire::Hello hello = member_of(first.theirs());
  first.say(wire::encode(hello));
  first.say(wire::encode(wire::Call{1, "DELETE", needed, {}}));
  ASSERT_TRUE(cluster.until([&] { return cluster.status("a").observers == 1U; }));
  Stranger second{cluster, "a"};
  ++hello.incarnation.starts;
  hello.saves = 2;
  second.say(wire::encode(hello));
  second.say(wire::encode(wire::Call{2, "DELETE", needed, {}}));
  EXPECT_TRUE(second.hears(R"("type":"reply","id":2)"));
  EXPECT_FALSE(second.has_heard(R"("type":"reply","id":1)"));
}

// A joining node from a newer release might send a frame type that the receiver does not know. The
// receiver replies `unsupported` and keeps the link open.
TEST(Strangers, unknown_frame_type_from_a_joining_peer_does_not_close_the_link) {
  SingleNodeCluster cluster;
  Stranger stranger{cluster, "a"};
  wire::Hello fresh = member_of(stranger.theirs());
  fresh.cluster_id.reset();
  stranger.say(wire::encode(fresh));
  ASSERT_TRUE(stranger.hears("welcome"));
  stranger.say(wire::encode(wire::Unsupported{"gossip"}));
  stranger.say(R"({"type":"from_the_future"})");
  EXPECT_TRUE(stranger.hears("from_the_future"));
  EXPECT_TRUE(stranger.is_linked());
}

TEST(Strangers, must_send_exactly_one_hello_as_their_first_frame) {
  SingleNodeCluster cluster;
  Stranger silent{cluster, "a"};
  silent.say(wire::encode(wire::Invite{"localhost:9"}));
  EXPECT_THAT(silent.end(), HasSubstr("first frame must be a hello"));
  Stranger twice{cluster, "a"};
  twice.say(wire::encode(member_of(twice.theirs())));
  twice.say(wire::encode(member_of(twice.theirs())));
  EXPECT_THAT(twice.end(), HasSubstr("second hello"));
}

// "b" had not joined a cluster when it sent its hello on this link. The peer has seen only that
// hello, so it would not use the link for cluster messages.
TEST(Strangers, node_closes_a_link_that_was_opened_before_it_joined_the_cluster) {
  SingleNodeCluster cluster;
  const std::string address = cluster["a"].address();
  const wire::Hello member = member_of(Stranger{cluster, "a"}.theirs());
  cluster.kill("a");
  cluster.start("b", {address});
  Stranger early{cluster, "b"};
  EXPECT_FALSE(early.theirs().cluster_id);
  cluster.restart("a");
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  early.say(wire::encode(member));
  EXPECT_THAT(early.end(), HasSubstr("the peer has just joined a cluster"));
}

TEST(Strangers, from_another_cluster_are_rejected_with_a_reason) {
  SingleNodeCluster cluster;
  Stranger stranger{cluster, "a"};
  wire::Hello hello = member_of(stranger.theirs());
  hello.cluster_id = ClusterId{99};
  stranger.say(wire::encode(hello));
  EXPECT_THAT(stranger.end(), HasSubstr("the peer is in cluster default"));
  EXPECT_THAT(cluster.log("a"), HasSubstr("the peer is in cluster default (0000000000000063)"));
}

TEST(Strangers, peer_without_a_common_protocol_version_is_rejected_with_a_reason) {
  SingleNodeCluster cluster;
  Stranger stranger{cluster, "a"};
  wire::Hello hello = member_of(stranger.theirs());
  hello.protocol = {.min = 8, .max = 9};
  stranger.say(wire::encode(hello));
  EXPECT_THAT(stranger.end(), HasSubstr("9"));
}

/// The frames in which the node `who` can claim that another node has died.
std::vector<std::string> claims(const wire::Hello& who, NodeId to, const Release& death) {
  Message message{.cluster = *who.cluster_id,
                  .from = who.incarnation,
                  .to = to,
                  .saves = 1,
                  .term = {},
                  .stamp = {},
                  .config = {},
                  .body = death};
  std::vector<std::string> frames{wire::encode(message)};
  message.body = VoteRequest{.pre = true,
                             .asked = Term{1},
                             .round = Round{1},
                             .promise = promise_default,
                             .release = death};
  frames.push_back(wire::encode(message));
  return frames;
}

// Only the goose's keeper holds the proof of the goose's death. A claim from any other node must
// have no effect.
TEST(Strangers, cannot_declare_the_goose_dead_without_a_valid_proof) {
  ThreeNodeCluster cluster;
  const std::string goose = cluster.goose();
  const Incarnation who = Stranger{cluster, goose}.theirs().incarnation;
  for (const std::string& duck : cluster.names()) {
    if (duck == goose) continue;
    for (const std::uint64_t starts : {who.starts, who.starts + 1, wire::integer_max}) {
      const wire::DeathRequest claim{.id = who.id, .starts = starts, .proof = {0xde, 0xad}};
      EXPECT_EQ(cluster.ask(duck, "POST", "/death", wire::to_json(claim)).status, 204U);
    }
    Stranger stranger{cluster, duck};
    const wire::Hello hello = member_of(stranger.theirs());
    stranger.say(wire::encode(hello));
    for (const auto& proof : {std::optional<DeathProof>{}, std::optional{DeathProof{7}}}) {
      const Release death{who, {}, ReleaseReason::dead, std::nullopt, proof};
      for (const std::string& frame : claims(hello, cluster[duck].id(), death)) stranger.say(frame);
    }
    ASSERT_TRUE(stranger.hears("vote_reply"));
    EXPECT_EQ(cluster.status(duck).goose->id, who.id);
    EXPECT_THAT(cluster.log(duck), Not(HasSubstr("died")));
  }
  EXPECT_EQ(cluster.ask(goose, "GET", "/status?confirm=quorum").status, 200U);
}

/// Builds a heartbeat for node `to` that appears to come from the sender of `hello`.
Message message_as(const wire::Hello& hello, TestCluster& cluster, const std::string& to,
                   Term term) {
  return {.cluster = *hello.cluster_id,
          .from = hello.incarnation,
          .to = cluster[to].id(),
          .saves = hello.saves,
          .term = term,
          .stamp = *cluster.status(to).config,
          .body = Heartbeat{.round = Round{1'000'000}, .promise = promise_default}};
}

/// Requests a vote, and returns true if the vote reports when the earlier grants expire.
bool gets_report_with_vote(Stranger& candidate, Message message) {
  message.body = VoteRequest{.asked = message.term, .round = Round{1}, .promise = promise_default};
  candidate.say(wire::encode(message));
  EXPECT_TRUE(candidate.hears(R"("ballot":"granted")"));
  return candidate.has_heard("grants_left_us");
}

/// A hello with which a stranger can impersonate the node `name`.
wire::Hello hello_to_replace(TestCluster& cluster, const std::string& name) {
  wire::Hello hello = Stranger{cluster, name}.theirs();
  hello.to.reset();
  hello.link = 1'000;
  return hello;
}

/// Impersonates a dead goose and sends a duck one more heartbeat before requesting its vote.
/// Returns true if the vote reports when the earlier grants expire.
bool vote_reports_grants(bool is_heartbeat_outdated, std::uint32_t version = 2) {
  ThreeNodeCluster cluster;
  EXPECT_EQ(cluster.goose(), "a");
  wire::Hello hello = hello_to_replace(cluster, "a");
  ++hello.incarnation.starts;  // Only a new process can speak another version.
  ++hello.saves;
  hello.protocol.max = version;
  Message heartbeat = message_as(hello, cluster, "c", Term{100});
  cluster.kill("b");
  cluster.kill("a");
  Stranger goose{cluster, "c"};
  goose.say(wire::encode(hello));
  if (is_heartbeat_outdated) --heartbeat.stamp.version;
  goose.say(wire::encode(heartbeat));
  EXPECT_TRUE(goose.hears(R"("round":1000000)"));
  cluster.run_for(2 * promise_default);
  return gets_report_with_vote(goose, message_as(hello, cluster, "c", Term{1'000}));
}

// See rule N15 (cautious heartbeats) in docs/protocol.md.
TEST(Strangers, vote_omits_grant_expiry_after_an_outdated_heartbeat) {
  EXPECT_TRUE(vote_reports_grants(false));
  EXPECT_FALSE(vote_reports_grants(true));
}

// A version 1 goose does not limit its grants, and has no way to signal that.
TEST(Strangers, vote_omits_grant_expiry_after_a_heartbeat_from_a_version_1_goose) {
  EXPECT_FALSE(vote_reports_grants(false, 1));
}

/// The goose "a" loses its voters and then votes for "b". Returns true if its vote reports when its
/// grants expire.
bool former_goose_reports_grants(bool has_unguarded_vip) {
  ThreeNodeCluster cluster;
  const NameRunner runner{cluster, "a", "web", {.has_vip = has_unguarded_vip}};
  EXPECT_TRUE(cluster.until([&] { return runner.has_name(); }));
  cluster.run_for(10s);
  const wire::Hello hello = hello_to_replace(cluster, "b");
  for (const char* voter : {"b", "c"}) cluster.kill(voter);
  cluster.run_for(3 * promise_default);
  Stranger candidate{cluster, "a"};
  candidate.say(wire::encode(hello));
  return gets_report_with_vote(candidate, message_as(hello, cluster, "a", Term{1'000}));
}

TEST(Strangers, former_gooses_vote_omits_grant_expiry_if_a_service_has_an_unguarded_vip) {
  EXPECT_TRUE(former_goose_reports_grants(false));
  EXPECT_FALSE(former_goose_reports_grants(true));
}

// Terms are finite. If a peer could raise the term arbitrarily, it could leave no term for the next
// election.
TEST(Strangers, message_with_a_huge_jump_in_the_term_is_rejected) {
  SingleNodeCluster cluster;
  const auto term = cluster.status("a").term;
  Stranger stranger{cluster, "a"};
  const wire::Hello hello = member_of(stranger.theirs());
  stranger.say(wire::encode(hello));
  Message message{.cluster = *hello.cluster_id,
                  .from = hello.incarnation,
                  .to = cluster["a"].id(),
                  .saves = 1,
                  .term = Term{1'000'000'000'000},
                  .stamp = {},
                  .config = {},
                  .body = VoteReply{}};
  stranger.say(wire::encode(message));
  EXPECT_TRUE(stranger.hears("term_jump"));
  EXPECT_EQ(cluster.status("a").term, term);
}

// Two clusters with the same name must not merge (rule 9 in docs/protocol.md). A node that lacks a
// quorum reports the other cluster as the cause.
TEST(Strangers, foreign_cluster_at_a_voters_address_is_reported_in_status) {
  ThreeNodeCluster cluster;
  Settings place = cluster.settings("other");
  place.port = cluster["c"].port();
  cluster.kill("c");
  cluster.start_as("other", place);
  cluster.kill("b");
  ASSERT_TRUE(cluster.until([&] { return cluster.status("a").cause_code == "foreign_cluster"; }));
  EXPECT_THAT(cluster.status("a").cause, HasSubstr("a different cluster"));
  EXPECT_EQ(cluster.status("other").mode, wire::Mode::goose);
}

// Two clusters can share a name if "a" was recovered while the other nodes kept running. A sole
// voter needs no peers, but still dials them in order to detect a second cluster.
TEST(Strangers, sole_voter_detects_another_cluster_with_the_same_name) {
  SingleNodeCluster cluster;
  cluster.kill("a");
  cluster.found({"b"}, 1);
  cluster.start("a", {"b"});
  for (const char* name : {"a", "b"}) {
    EXPECT_TRUE(cluster.until([&] {
      return cluster.status(name).cause.contains(
          "belongs to a different cluster that is also named default");
    })) << name;
    EXPECT_EQ(cluster.status(name).mode, wire::Mode::goose) << name;
  }
  EXPECT_NE(cluster.status("a").cluster_id, cluster.status("b").cluster_id);
}

// The other nodes keep dialling the lost voter's address, expecting its old ID, until that voter is
// replaced.
TEST(Strangers, new_node_at_a_lost_voters_address_is_dialled_with_backoff) {
  ThreeNodeCluster cluster;
  Settings place = cluster.settings("new", {"a"});
  place.port = cluster["c"].port();
  cluster.kill("c");
  cluster.start_as("new", place);
  ASSERT_TRUE(
      cluster.until([&] { return cluster.status("new").role == wire::NodeRole::follower; }));
  cluster.run_for(1500ms);
  // Each log line includes the number of lines that were suppressed before it.
  const std::string& log = cluster.log("new");
  int refused = 0;
  const std::string refusal = "to reach the node that previously had this node's address";
  for (auto at = log.find(refusal); at != std::string::npos; at = log.find(refusal, at + 1)) {
    ++refused;
    const auto count = log.find(" (", at);
    if (count != std::string::npos && count < log.find('\n', at)) {
      refused += std::stoi(log.substr(count + 2));
    }
  }
  EXPECT_GT(refused, 0);
  EXPECT_LT(refused, 40);
}

/// Copies the data directory of one of three nodes, and restarts that node.
void copy(TestCluster& cluster, const std::string& of, const std::string& to) {
  cluster.kill(of);
  cluster.disk().copy_directory("/" + of, "/" + to);
  cluster.restart(of);
  ASSERT_TRUE(
      cluster.until([&] { return cluster.agree() && cluster.status(of).voters_connected == 3U; }));
}

// Two processes are running on copies of one data directory (rule 9 in docs/protocol.md). Both
// report the conflict, and the clone suggests `duckduckgoose reset`.
TEST(Strangers, node_with_a_cloned_data_directory_is_rejected_and_both_sides_log_the_reason) {
  ThreeNodeCluster cluster;
  copy(cluster, "c", "clone");
  cluster.start("clone");
  const std::string text = "copies of the same data directory";
  ASSERT_TRUE(cluster.until([&] { return cluster.log("clone").contains(text); }));
  EXPECT_TRUE(cluster.log("clone").contains("`duckduckgoose reset --data "));
  ASSERT_TRUE(cluster.until([&] { return cluster.log("a").contains(text); }));
  EXPECT_EQ(cluster.goose(), "a");
  EXPECT_NE(cluster.status("clone").mode, wire::Mode::goose);
  // A rejected node does not count as connected, so the cluster now tolerates no further failure.
  ASSERT_TRUE(cluster.until([&] { return cluster.status("a").voters_connected == 2U; }));
  ASSERT_TRUE(cluster.until([&] { return cluster.status("c").cause.contains(text); }));
}

TEST(Strangers, clone_of_the_goose_does_not_change_the_gooses_address) {
  ThreeNodeCluster cluster;
  copy(cluster, "a", "clone");
  const std::string to_a = R"({"to":")" + wire::to_text(cluster["a"].id()) + R"("})";
  ASSERT_EQ(cluster.ask("b", "POST", "/handover", to_a).status, 200U);
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  cluster.start("clone");
  ASSERT_TRUE(cluster.until([&] { return cluster.log("b").contains("copies of the same data"); }));
  EXPECT_EQ(cluster.status("b").goose->address, cluster["a"].address());
}

// The peers detect a node that was restored from an old backup, because they have seen newer state
// from that node (rule 9 in docs/protocol.md).
TEST(Strangers, node_restored_from_an_outdated_backup_is_rejected) {
  ThreeNodeCluster cluster;
  cluster.stop("c");
  cluster.disk().copy_directory("/c", "/copy");
  cluster.restart("c");
  ASSERT_TRUE(
      cluster.until([&] { return cluster.agree() && cluster.status("a").voters_connected == 3U; }));
  for (int i = 0; i < 4; ++i) {  // each handover starts a new term, which "c" saves
    ASSERT_EQ(cluster.ask("b", "POST", "/handover", "{}").status, 200U);
  }
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  const auto term = cluster.status("c").term;
  cluster.kill("c");
  cluster.start_as("old", cluster.settings("copy"));
  cluster.kill("old");
  cluster.restart("old");  // its start count is now up to date, but its save count is still behind
  const std::string why = ": the rejected node's data directory is an old copy";
  ASSERT_TRUE(cluster.until([&] { return cluster.log("old").contains(why); }));
  ASSERT_TRUE(cluster.until([&] { return cluster.goose() == "a" || cluster.goose() == "b"; }));
  EXPECT_GE(cluster.status(cluster.goose()).term->value, term->value);
}

}  // namespace
}  // namespace duckduckgoose::node::testing
