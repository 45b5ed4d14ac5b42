#include "node/peers/greeting.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace duckduckgoose::node {
namespace {

using ::testing::HasSubstr;

wire::Hello hello(std::uint64_t id, std::optional<std::uint64_t> cluster = 7) {
  wire::Hello it;
  it.incarnation = {.id = NodeId{id}, .starts = 3, .nonce = {static_cast<std::uint8_t>(id)}};
  if (cluster) it.cluster_id = ClusterId{*cluster};
  return it;
}

const RefusePeer& refusal(const HelloDecision& greeting) { return std::get<RefusePeer>(greeting); }

TEST(Greeting, accepts_a_peer_from_the_same_cluster) {
  EXPECT_TRUE(std::holds_alternative<BindLink>(greet(hello(1), hello(2))));
}

TEST(Greeting, member_welcomes_a_joining_node_and_the_joining_node_waits_for_the_welcome) {
  EXPECT_TRUE(std::holds_alternative<WelcomePeer>(greet(hello(1), hello(2, std::nullopt))));
  EXPECT_TRUE(std::holds_alternative<AwaitWelcome>(greet(hello(1, std::nullopt), hello(2))));
  EXPECT_TRUE(
      std::holds_alternative<AwaitWelcome>(greet(hello(1, std::nullopt), hello(2, std::nullopt))));
}

TEST(Greeting, distinguishes_a_connection_to_itself_from_a_connection_to_a_clone) {
  EXPECT_TRUE(std::holds_alternative<SelfDial>(greet(hello(1), hello(1))));
  wire::Hello clone = hello(1);
  clone.incarnation.nonce = {5};
  const HelloDecision greeting = greet(hello(1), clone);
  EXPECT_THAT(refusal(greeting).to_peer, HasSubstr("copies of one data directory"));
  EXPECT_THAT(refusal(greeting).to_log, HasSubstr("only if the rest of the cluster rejects it"));
  EXPECT_LE(refusal(greeting).to_peer.size(), 123U) << "expected it to fit in a close frame";
}

TEST(Greeting, rejects_a_peer_from_another_cluster_and_flags_a_cluster_name_clash) {
  const HelloDecision same_name = greet(hello(1), hello(2, 8));
  EXPECT_TRUE(refusal(same_name).is_foreign);
  EXPECT_THAT(refusal(same_name).to_log, HasSubstr("default (0000000000000008)"));
  wire::Hello other = hello(2, 8);
  other.cluster = "prod";
  EXPECT_FALSE(refusal(greet(hello(1), other)).is_foreign);
}

wire::Hello of_release(wire::Hello it, std::string version) {
  it.version = std::move(version);
  it.features = {"priority=100"};
  return it;
}

TEST(Greeting, rejects_a_release_before_0_10_and_tells_both_sides_how_to_upgrade) {
  for (const std::string version : {"0.1.0", "0.9.0+20270104.101500", "0.9.99"}) {
    for (const wire::Hello& peer : {hello(2), hello(2, std::nullopt)}) {
      const RefusePeer why = refusal(greet(hello(1), of_release(peer, version)));
      EXPECT_EQ(why.code, CloseCode::protocol_error);
      EXPECT_TRUE(why.is_other_protocol);
      EXPECT_EQ(why.to_log,
                "the peer's version (" + version + ") is too old; upgrade it to 0.10 or later");
      EXPECT_EQ(why.to_peer,
                "this node's version is too old for the peer; upgrade it to 0.10 or later");
    }
  }
}

TEST(Greeting, accepts_later_releases_and_any_version_of_another_implementation) {
  for (const std::string version : {"0.10.0", "0.10.0+20270105.042353", "0.11.0", "1.0.0", "x", ""})
    EXPECT_TRUE(std::holds_alternative<BindLink>(greet(hello(1), of_release(hello(2), version))));
  wire::Hello other = hello(2);
  other.version = "0.1.0";
  EXPECT_TRUE(std::holds_alternative<BindLink>(greet(hello(1), other)));
}

TEST(Greeting, rejects_a_peer_that_expects_a_different_node_id) {
  wire::Hello lost = hello(2);
  lost.to = NodeId{9};
  EXPECT_THAT(refusal(greet(hello(1), lost)).to_peer,
              HasSubstr("now belongs to a different node, with ID 0000000000000001"));
  EXPECT_EQ(refusal(greet(hello(1), lost)).to_log,
            "the peer is trying to reach the node that previously had this node's address; it will "
            "stop trying once the goose has replaced the old node");
  lost.to = NodeId{1};
  EXPECT_TRUE(std::holds_alternative<BindLink>(greet(hello(1), lost)));
}

// On every machine, localhost:4001 refers to that machine. If n2 joined n1 with this address, no
// other machine could reach n2.
TEST(Greeting, rejects_a_join_across_machines_if_either_node_advertises_a_loopback_address) {
  const auto at = [](const char* address, wire::Hello it) {
    it.address = address;
    return it;
  };
  const wire::Hello member = at("n1:4001", hello(1));
  const wire::Hello fresh = at("10.0.0.2:4001", hello(2, std::nullopt));
  EXPECT_TRUE(std::holds_alternative<WelcomePeer>(greet(member, fresh, true)));
  EXPECT_TRUE(std::holds_alternative<AwaitWelcome>(greet(fresh, member, true)));
  for (const char* loopback : {"localhost:4001", "127.0.0.1:4001", "[::1]:4001"}) {
    const wire::Hello lost = at(loopback, fresh);
    const std::string rest = " address is " + std::string{loopback} +
                             ", which other machines cannot reach; add --advertise HOST:PORT on ";
    EXPECT_EQ(refusal(greet(member, lost, true)).to_log, "the peer's" + rest + "the peer");
    EXPECT_EQ(refusal(greet(member, lost, true)).to_peer, "this node's" + rest + "this node");
    EXPECT_EQ(refusal(greet(lost, member, true)).to_log, "this node's" + rest + "this node");
    const wire::Hello founder = at(loopback, member);
    EXPECT_TRUE(std::holds_alternative<RefusePeer>(greet(founder, fresh, true)));
    EXPECT_TRUE(std::holds_alternative<RefusePeer>(greet(fresh, founder, true)));
    EXPECT_TRUE(std::holds_alternative<WelcomePeer>(greet(founder, lost, false)))
        << "expected a loopback address to be accepted if both nodes are on the same machine";
    EXPECT_TRUE(std::holds_alternative<BindLink>(greet(founder, at(loopback, hello(2)), true)))
        << "expected an existing member to be accepted whatever its address";
  }
}

TEST(Greeting, withholds_a_configuration_with_disabled_services_from_a_version_1_node) {
  const wire::Hello older{.protocol = {.min = 1, .max = 1}};
  Message message{.config = Configuration{}, .body = Heartbeat{}};
  EXPECT_FALSE(strip_config_for(older, message));
  message.config->disabled = {{.name = "mail"}};
  EXPECT_FALSE(strip_config_for(wire::Hello{}, message));
  ASSERT_TRUE(strip_config_for(older, message));
  EXPECT_FALSE(strip_config_for(older, message)->config);
}

// The rejection message gives both version ranges and says which node to upgrade first.
TEST(Greeting, rejects_a_peer_with_no_common_protocol_version) {
  wire::Hello old = hello(1);
  old.version = "0.3.1";
  wire::Hello newer = hello(2);
  old.protocol = {.min = 1, .max = 1};
  newer.protocol = {.min = 8, .max = 9};
  newer.version = "0.9.0";
  const RefusePeer at_old = refusal(greet(old, newer));
  EXPECT_EQ(at_old.code, CloseCode::protocol_error);
  EXPECT_TRUE(at_old.is_other_protocol);
  EXPECT_EQ(at_old.to_log,
            "no common protocol version: the peer (0.9.0) speaks 8 to 9, this node (0.3.1) "
            "speaks 1; first upgrade this node to a release that supports both 1 and 2");
  EXPECT_EQ(at_old.to_peer,
            "no common protocol version: the peer speaks 1, this node speaks 8 to 9; upgrade the "
            "peer to speak both 1 and 2");
  const RefusePeer at_newer = refusal(greet(newer, old));
  EXPECT_EQ(at_newer.to_log,
            "no common protocol version: the peer (0.3.1) speaks 1, this node (0.9.0) speaks 8 "
            "to 9; first upgrade the peer to a release that supports both 1 and 2");
  EXPECT_EQ(at_newer.to_peer,
            "no common protocol version: the peer speaks 8 to 9, this node speaks 1; upgrade "
            "this node to speak both 1 and 2");
}

// A close frame's reason is limited to 123 bytes (RFC 6455 5.5.1). The rest would be truncated.
TEST(Greeting, rejection_reason_fits_in_a_close_frame) {
  wire::Hello old = hello(1);
  old.protocol = {.min = 12, .max = 13};
  wire::Hello newer = hello(2);
  newer.protocol = {.min = 97, .max = 99};
  EXPECT_LE(refusal(greet(old, newer)).to_peer.size(), 123U);
  EXPECT_LE(refusal(greet(newer, old)).to_peer.size(), 123U);
}

// n2 has lost its link to n1 and redials. n1 has not noticed the loss, but must respond on the new
// link.
TEST(PreferredLink, is_the_newer_link_regardless_of_which_node_dialled) {
  for (const bool first_dialled : {true, false}) {
    for (const bool next_dialled : {true, false}) {
      for (const bool is_lower : {true, false}) {
        const LinkSerials first{.mine = 3, .theirs = 8, .dialled = first_dialled};
        const LinkSerials next{.mine = 4, .theirs = 9, .dialled = next_dialled};
        EXPECT_TRUE(is_preferred(next, first, is_lower));
        EXPECT_FALSE(is_preferred(first, next, is_lower));
      }
    }
  }
}

TEST(PreferredLink, is_the_one_dialled_by_the_lower_id_after_a_simultaneous_dial) {
  const LinkSerials mine{.mine = 3, .theirs = 9, .dialled = true};
  const LinkSerials theirs{.mine = 4, .theirs = 8, .dialled = false};
  EXPECT_TRUE(is_preferred(mine, theirs, true));
  EXPECT_FALSE(is_preferred(mine, theirs, false));
  const LinkSerials uncounted{.mine = 3, .theirs = 0, .dialled = true};
  const LinkSerials uncounted_too{.mine = 4, .theirs = 0, .dialled = false};
  EXPECT_TRUE(is_preferred(uncounted, uncounted_too, true))
      << "expected the link dialled by the lower ID to win even if the peer sends no link numbers";
}

// If the two nodes chose different links, each would close the link that the other one uses.
TEST(PreferredLink, is_the_same_for_both_nodes) {
  const auto at_the_other = [](const LinkSerials& it) {
    return LinkSerials{.mine = it.theirs, .theirs = it.mine, .dialled = !it.dialled};
  };
  for (unsigned bits = 0; bits < 32; ++bits) {
    const bool is_lower = (bits & 1U) != 0;
    const LinkSerials a{.mine = 2, .theirs = 2, .dialled = (bits & 2U) != 0};
    const LinkSerials b{.mine = (bits & 4U) != 0 ? 1U : 3U,
                        .theirs = (bits & 8U) != 0 ? 1U : 3U,
                        .dialled = (bits & 16U) != 0};
    const bool is_a = is_preferred(a, b, is_lower);
    EXPECT_EQ(is_a, is_preferred(at_the_other(a), at_the_other(b), !is_lower)) << bits;
    EXPECT_NE(is_a, is_preferred(b, a, is_lower)) << bits;
  }
}

}  // namespace
}  // namespace duckduckgoose::node
