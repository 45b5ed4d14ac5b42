#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "name_runner.hpp"
#include "net/dialer.hpp"
#include "test_cluster.hpp"
#include "wire/frame.hpp"
#include "wire/ids.hpp"
#include "wire/limits.hpp"
#include "wire/request.hpp"

/// Other nodes that send wrong frames, or are not what they say.
namespace duckduckgoose::node::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

/// Dials a node, and sends whatever frames the test wants.
class Stranger {
 public:
  Stranger(TestCluster& cluster, const std::string& name) : cluster_{cluster} {
    dial_ = net::Dial{cluster.loop(), cluster[name].address(), net::DialOptions{},
                      [this](std::expected<net::Link, net::DialError> done) {
                        ASSERT_TRUE(done) << done.error().text();
                        link_ = std::move(*done);
                        link_.start([this](std::string_view text) { heard_.emplace_back(text); },
                                    [this](net::LinkEnd, std::string_view text) { end_ = text; });
                      }};
    EXPECT_TRUE(cluster.until([this] { return !heard_.empty(); })) << "no hello";
  }

  void say(std::string frame) { link_.send(std::move(frame)); }
  /// Why the node ended the link.
  [[nodiscard]] std::string end() {
    EXPECT_TRUE(cluster_.until([this] { return end_.has_value(); })) << "the link lives on";
    return end_.value_or("");
  }
  [[nodiscard]] bool hears(const std::string& text) {
    return cluster_.until([&] { return has_heard(text); });
  }
  [[nodiscard]] bool has_heard(const std::string& text) const {
    return std::ranges::any_of(heard_, [&](const auto& it) { return it.contains(text); });
  }
  [[nodiscard]] bool is_linked() const { return !end_; }
  [[nodiscard]] wire::Hello theirs() const {
    return std::get<wire::Hello>(*wire::decode_frame(heard_.front()));
  }

 private:
  TestCluster& cluster_;
  net::Dial dial_;
  net::Link link_;
  std::vector<std::string> heard_;
  std::optional<std::string> end_;
};

wire::Hello member_of(const wire::Hello& theirs) {
  wire::Hello hello = theirs;
  hello.incarnation = {.id = NodeId{77}, .starts = 1, .nonce = {5}};
  hello.saves = 1;
  hello.address = "localhost:9";
  hello.to.reset();
  return hello;
}

TEST(Strangers, that_send_a_malformed_frame_lose_only_their_link) {
  TestCluster cluster;
  cluster.found({"a"}, 1);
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

// Unknown frame types are counted and answered (docs/protocol.md, section 7).
TEST(Strangers, that_send_an_unknown_frame_keep_their_link) {
  TestCluster cluster;
  cluster.found({"a"}, 1);
  Stranger stranger{cluster, "a"};
  stranger.say(wire::encode(member_of(stranger.theirs())));
  stranger.say(R"({"type":"from_the_future","what":[1,2,3]})");
  EXPECT_TRUE(stranger.hears("from_the_future"));
  EXPECT_TRUE(stranger.is_linked());
}

// A node that restarts numbers its calls from 1 again. An answer to an old call would look like
// that to a new one.
TEST(Strangers, get_no_answers_to_calls_from_before_their_restart) {
  TestCluster cluster;
  cluster.found({"a", "b", "c"}, 3);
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

// A fresh node of a newer release may send a frame that this node does not know. It is told so, and
// the link goes on.
TEST(Strangers, that_do_not_know_a_frame_may_say_so_on_any_link) {
  TestCluster cluster;
  cluster.found({"a"}, 1);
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

TEST(Strangers, must_say_hello_first_and_once) {
  TestCluster cluster;
  cluster.found({"a"}, 1);
  Stranger silent{cluster, "a"};
  silent.say(wire::encode(wire::Invite{"localhost:9"}));
  EXPECT_THAT(silent.end(), HasSubstr("first frame must be a hello"));
  Stranger twice{cluster, "a"};
  twice.say(wire::encode(member_of(twice.theirs())));
  twice.say(wire::encode(member_of(twice.theirs())));
  EXPECT_THAT(twice.end(), HasSubstr("second hello"));
}

// "b" was fresh when it said hello on this link. The stranger only knows that hello, so it would
// not use the link for messages of the cluster.
TEST(Strangers, that_were_greeted_before_it_joined_are_not_linked) {
  TestCluster cluster;
  cluster.found({"a"}, 1);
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

TEST(Strangers, of_another_cluster_are_refused_with_a_reason) {
  TestCluster cluster;
  cluster.found({"a"}, 1);
  Stranger stranger{cluster, "a"};
  wire::Hello hello = member_of(stranger.theirs());
  hello.cluster_id = ClusterId{99};
  stranger.say(wire::encode(hello));
  EXPECT_THAT(stranger.end(), HasSubstr("the peer is in cluster default"));
  EXPECT_THAT(cluster.log("a"), HasSubstr("the peer is in cluster default (0000000000000063)"));
}

TEST(Strangers, without_a_common_protocol_are_told_both_ranges) {
  TestCluster cluster;
  cluster.found({"a"}, 1);
  Stranger stranger{cluster, "a"};
  wire::Hello hello = member_of(stranger.theirs());
  hello.protocol = {.min = 8, .max = 9};
  stranger.say(wire::encode(hello));
  EXPECT_THAT(stranger.end(), HasSubstr("9"));
}

/// The frames that the node `who` sends if it claims a death.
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

// Only the goose's keeper knows the bytes that prove the death of the goose. A claim of any other
// node must change nothing.
TEST(Strangers, cannot_claim_the_death_of_the_goose) {
  TestCluster cluster;
  cluster.found({"a", "b", "c"}, 3);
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

/// A message to the node `to` from the node that has sent `hello`.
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

/// Asks for a vote, and returns whether that vote says when the earlier grants end.
bool gets_report_with_vote(Stranger& candidate, Message message) {
  message.body = VoteRequest{.asked = message.term, .round = Round{1}, .promise = promise_default};
  candidate.say(wire::encode(message));
  EXPECT_TRUE(candidate.hears(R"("ballot":"granted")"));
  return candidate.has_heard("grants_left_us");
}

/// The hello with which a stranger can take the place of this node.
wire::Hello hello_to_replace(TestCluster& cluster, const std::string& name) {
  wire::Hello hello = Stranger{cluster, name}.theirs();
  hello.to.reset();
  hello.link = 1'000;
  return hello;
}

/// Takes the place of a goose that has died, and sends a duck one more heartbeat before the vote.
bool vote_reports_grants(bool is_heartbeat_outdated, std::uint32_t version = 2) {
  TestCluster cluster;
  cluster.found({"a", "b", "c"}, 3);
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

// docs/protocol.md, rule N15.
TEST(Strangers, get_no_report_on_grants_after_an_outdated_heartbeat) {
  EXPECT_TRUE(vote_reports_grants(false));
  EXPECT_FALSE(vote_reports_grants(true));
}

// A goose of version 1 does not limit its grants, and cannot say so.
TEST(Strangers, get_no_report_on_grants_after_a_heartbeat_of_an_older_goose) {
  EXPECT_FALSE(vote_reports_grants(false, 1));
}

/// The goose a loses its voters, and then votes for b. True: its vote says when its grants end.
bool former_goose_reports_grants(bool has_unguarded_vip) {
  TestCluster cluster;
  cluster.found({"a", "b", "c"}, 3);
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

TEST(Strangers, get_no_report_on_grants_from_a_former_goose_that_was_cautious) {
  EXPECT_TRUE(former_goose_reports_grants(false));
  EXPECT_FALSE(former_goose_reports_grants(true));
}

// There is a highest term. If a node could raise the term by as much as it wants, there would soon
// be no term left for an election.
TEST(Strangers, cannot_use_up_the_terms) {
  TestCluster cluster;
  cluster.found({"a"}, 1);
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

// Rule 9: two clusters with the same name do not merge, and their nodes name the other cluster as
// the cause.
TEST(Strangers, of_another_cluster_at_a_voters_address_are_the_cause_in_status) {
  TestCluster cluster;
  cluster.found({"a", "b", "c"}, 3);
  Settings place = cluster.settings("other");
  place.port = cluster["c"].port();
  cluster.kill("c");
  cluster.start_as("other", place);
  cluster.kill("b");
  ASSERT_TRUE(cluster.until([&] { return cluster.status("a").cause_code == "foreign_cluster"; }));
  EXPECT_THAT(cluster.status("a").cause, HasSubstr("a different cluster"));
  EXPECT_EQ(cluster.status("other").mode, wire::Mode::goose);
}

// For example "a" was recovered while the others went on. A lone voter needs no other node, but
// still looks for the others, to notice a second cluster.
TEST(Strangers, of_another_cluster_with_the_same_name_are_noticed_by_a_lone_voter) {
  TestCluster cluster;
  cluster.found({"a"}, 1);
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

// The others look for the old id at that address, with growing waits, until the voter is replaced.
TEST(Strangers, at_the_address_of_a_lost_voter_are_dialled_after_growing_waits) {
  TestCluster cluster;
  cluster.found({"a", "b", "c"}, 3);
  Settings place = cluster.settings("new", {"a"});
  place.port = cluster["c"].port();
  cluster.kill("c");
  cluster.start_as("new", place);
  ASSERT_TRUE(
      cluster.until([&] { return cluster.status("new").role == wire::NodeRole::follower; }));
  cluster.run_for(1500ms);
  // Each line says how many lines were left out before it.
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

/// Copies the data of one of three nodes, and starts that node again.
void copy(TestCluster& cluster, const std::string& of, const std::string& to) {
  cluster.kill(of);
  cluster.disk().copy_directory("/" + of, "/" + to);
  cluster.restart(of);
  ASSERT_TRUE(
      cluster.until([&] { return cluster.agree() && cluster.status(of).voters_connected == 3U; }));
}

// Rule 9: two processes run on copies of one data directory. Both nodes say so, and the clone names
// the command that helps.
TEST(Strangers, that_are_clones_are_refused_and_both_nodes_say_so) {
  TestCluster cluster;
  cluster.found({"a", "b", "c"}, 3);
  copy(cluster, "c", "clone");
  cluster.start("clone");
  const std::string text = "copies of the same data directory";
  ASSERT_TRUE(cluster.until([&] { return cluster.log("clone").contains(text); }));
  EXPECT_TRUE(cluster.log("clone").contains("`duckduckgoose reset --data "));
  ASSERT_TRUE(cluster.until([&] { return cluster.log("a").contains(text); }));
  EXPECT_EQ(cluster.goose(), "a");
  EXPECT_NE(cluster.status("clone").mode, wire::Mode::goose);
  // A refused node does not count as connected. So no other voter may fail now.
  ASSERT_TRUE(cluster.until([&] { return cluster.status("a").voters_connected == 2U; }));
  ASSERT_TRUE(cluster.until([&] { return cluster.status("c").cause.contains(text); }));
}

TEST(Strangers, that_are_clones_of_the_goose_do_not_change_its_address) {
  TestCluster cluster;
  cluster.found({"a", "b", "c"}, 3);
  copy(cluster, "a", "clone");
  const std::string to_a = R"({"to":")" + wire::to_text(cluster["a"].id()) + R"("})";
  ASSERT_EQ(cluster.ask("b", "POST", "/handover", to_a).status, 200U);
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  cluster.start("clone");
  ASSERT_TRUE(cluster.until([&] { return cluster.log("b").contains("copies of the same data"); }));
  EXPECT_EQ(cluster.status("b").goose->address, cluster["a"].address());
}

// Rule 9: the other nodes notice that a data directory was restored from an old copy, because they
// have seen newer data.
TEST(Strangers, with_an_old_copy_of_the_data_are_refused) {
  TestCluster cluster;
  cluster.found({"a", "b", "c"}, 3);
  cluster.stop("c");
  cluster.disk().copy_directory("/c", "/copy");
  cluster.restart("c");
  ASSERT_TRUE(
      cluster.until([&] { return cluster.agree() && cluster.status("a").voters_connected == 3U; }));
  for (int i = 0; i < 4; ++i) {  // each makes a new term, which "c" saves
    ASSERT_EQ(cluster.ask("b", "POST", "/handover", "{}").status, 200U);
  }
  ASSERT_TRUE(cluster.until([&] { return cluster.agree(); }));
  const auto term = cluster.status("c").term;
  cluster.kill("c");
  cluster.start_as("old", cluster.settings("copy"));
  cluster.kill("old");
  cluster.restart(
      "old");  // now it has more starts than the others have seen, but still fewer saves
  const std::string why = ": the rejected node's data directory is an old copy";
  ASSERT_TRUE(cluster.until([&] { return cluster.log("old").contains(why); }));
  ASSERT_TRUE(cluster.until([&] { return cluster.goose() == "a" || cluster.goose() == "b"; }));
  EXPECT_GE(cluster.status(cluster.goose()).term->value, term->value);
}

}  // namespace
}  // namespace duckduckgoose::node::testing
