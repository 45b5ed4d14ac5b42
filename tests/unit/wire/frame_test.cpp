#include "wire/frame.hpp"

#include <gtest/gtest.h>

#include <set>

#include "examples.hpp"
#include "real_messages.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::wire {
namespace {

template <class F>
F decoded(const std::string& text) {
  const auto frame = decode_frame(text);
  EXPECT_TRUE(frame) << frame.error().reason << "\n" << text;
  return frame ? std::get<F>(*frame) : F{};
}

TEST(Frame, hello_is_encoded_with_a_fixed_key_order) {
  EXPECT_EQ(encode(example_hello()),
            R"({"type":"hello","protocol":[1,1],"features":[],"version":"0.1.0",)"
            R"("cluster":"default","cluster_id":"5b0e4c1d77aa9e20",)"
            R"("incarnation":{"id":"9f3c1a7be204d856","starts":3,)"
            R"("nonce":"630dcd2966c4336691125448bbb25b4f"},)"
            R"("saves":41,"address":"localhost:4001","may_lead":true,"to":"b1b2c3d4e5f60718"})");
  EXPECT_EQ(decoded<Hello>(encode(example_hello())), example_hello());
}

TEST(Frame, hello_of_a_fresh_node_omits_the_cluster_id_and_the_recipient) {
  Hello fresh = example_hello();
  fresh.cluster_id.reset();
  fresh.to.reset();
  const std::string text = encode(fresh);
  EXPECT_EQ(text.find("cluster_id"), std::string::npos);
  EXPECT_EQ(text.find("\"to\""), std::string::npos);
  EXPECT_EQ(decoded<Hello>(text), fresh);
}

TEST(Frame, hello_has_an_optional_link_number) {
  Hello hello = example_hello();
  hello.link = 5;
  const std::string text = encode(hello);
  EXPECT_TRUE(text.ends_with(R"("to":"b1b2c3d4e5f60718","link":5})")) << text;
  EXPECT_EQ(decoded<Hello>(text), hello);
  EXPECT_EQ(encode(example_hello()).find("link"), std::string::npos);
}

TEST(Frame, hello_of_a_bootstrapping_node_includes_the_cluster_settings) {
  Hello founder = example_hello();
  founder.cluster_id.reset();
  founder.founding = example_founding();
  const std::string text = encode(founder);
  EXPECT_NE(text.find(R"("founding":{"born":1795478400116,"slots":["localhost:4001",)"
                      R"("localhost:4002","localhost:4003"],"promise_us":1000000,"limits":{)"),
            std::string::npos)
      << text;
  EXPECT_EQ(decoded<Hello>(text), founder);
  EXPECT_EQ(encode(example_hello()).find("founding"), std::string::npos);
}

TEST(Frame, heartbeat_does_not_include_the_sender_id) {
  const Message message = message_with(Heartbeat{
      Round{88},
      std::chrono::seconds{1},
      {.code = CauseCode::handover, .previous = node_b, .release = ReleaseReason::stopped}});
  EXPECT_EQ(encode(message),
            R"({"type":"heartbeat","saves":41,"term":7,"stamp":{"term":7,"version":4},)"
            R"("body":{"round":88,"promise_us":1000000,"cause":{"code":"handover",)"
            R"("previous":"b1b2c3d4e5f60718","release":"stopped","quiet_us":0,"heard":0,"of":0,)"
            R"("electors":[]}}})");
}

TEST(Frame, configuration_has_its_term_and_version_as_top_level_keys) {
  const std::string text = encode(message_with(Rejected{Refusal::clone}, true));
  EXPECT_NE(
      text.find(
          R"("config":{"term":7,"version":4,"token_base":1795478400116,"promise_us":1000000,)"
          R"("limits":{"voters":5,"replace_after_us":30000000,"shrink_after_us":120000000},)"
          R"("members":[{"id":"9f3c1a7be204d856","address":"localhost:4001","may_lead":true},)"
          R"({"id":"b1b2c3d4e5f60718","address":"localhost:4002","may_lead":true},)"
          R"({"id":"c1b2c3d4e5f60718","address":"[::1]:4003","may_lead":false}],)"
          R"("removed":[{"id":"0000000000000001","by":"operator"},)"
          R"({"id":"ffffffffffffffff","by":"upkeep"}]})"),
      std::string::npos)
      << text;
}

TEST(Frame, every_example_message_round_trips) {
  std::set<std::string_view> types;
  for (const Message& message : example_messages()) {
    const std::string text = encode(message);
    EXPECT_EQ(to_message(decoded<WireMessage>(text), a_to_b), message) << text;
    types.insert(type_of(message.body));
  }
  EXPECT_EQ(types.size(), std::variant_size_v<Body>) << "expected an example of every message type";
}

TEST(Frame, messages_from_real_raft_cores_round_trip) {
  std::set<std::string_view> types;
  for (const Message& message : real_messages()) {
    const std::string text = encode(message);
    const LinkEnds binding{message.cluster, message.from, message.to};
    ASSERT_EQ(to_message(decoded<WireMessage>(text), binding), message) << text;
    types.insert(type_of(message.body));
  }
  EXPECT_EQ(types.size(), std::variant_size_v<Body>)
      << "expected the Raft cores to send every message type";
}

TEST(Frame, heartbeats_can_carry_the_cautious_flag_and_vote_replies_grants_left) {
  const NamePayload warning{.is_cautious = true};
  const Message beat{.body = Heartbeat{.promise = promise_default}};
  EXPECT_EQ(decoded<WireMessage>(encode(beat, warning)).name_payload, warning);
  EXPECT_FALSE(encode(beat).contains("cautious"));
  const NamePayload report{.grants_left = Duration{0}};
  EXPECT_EQ(decoded<WireMessage>(encode(Message{.body = VoteReply{}}, report)).name_payload,
            report);
}

TEST(Frame, service_renewals_are_piggybacked_on_heartbeats_and_their_replies) {
  const Message beat = message_with(Heartbeat{Round{88}, std::chrono::seconds{1}, {}});
  const Message reply = message_with(HeartbeatReply{Round{88}, std::nullopt});
  for (const names::RenewResponse& answer : example_answers()) {
    EXPECT_EQ(decoded<names::RenewResponse>(encode(answer)), answer);
    EXPECT_EQ(decoded<WireMessage>(encode(beat, {answer})).name_payload, NamePayload{answer});
  }
  for (const names::RenewRequest& question : example_questions()) {
    EXPECT_EQ(decoded<names::RenewRequest>(encode(question)), question);
    const std::string text = encode(reply, {question});
    EXPECT_EQ(decoded<WireMessage>(text).name_payload, NamePayload{question});
    EXPECT_EQ(to_message(decoded<WireMessage>(text), a_to_b), reply);
  }
  EXPECT_EQ(encode(reply, {}), encode(reply))
      << "expected an empty service payload to add nothing to the frame";
}

TEST(Frame, service_renewals_omit_default_values) {
  EXPECT_EQ(
      encode(example_questions().front()),
      R"({"type":"names_request","number":412,"term":7,"list":[)"
      R"({"name":"mail","is":"runs","token":1795478400127002},)"
      R"({"name":"news","is":"leaves","token":1795478400127003,"priority":1},)"
      R"({"name":"report","is":"waits","token":1795478400127001,"priority":255},)"
      R"({"name":"tide","is":"over","token":1795478400127004},{"name":"web","is":"waits"}]})");
  EXPECT_EQ(encode(example_answers().front()),
            R"({"type":"names_reply","number":412,"lasts_us":2000000,"yours":[)"
            R"({"name":"mail","token":1795478400127002},)"
            R"({"name":"web","token":1795478400127005,"late":true}],"end":["mail"]})");
}

// Another goose might ignore the `last_resort` key, and rejects the whole frame if a claim in the
// state `over` has no token.
TEST(Frame, last_resort_claim_is_encoded_with_state_over_and_token_0_for_older_nodes) {
  const names::RenewRequest request{
      .number = 1, .term = Term{7}, .list = {{.name = "web", .last_resort = true}}};
  const std::string text = encode(request);
  EXPECT_TRUE(text.contains(R"({"name":"web","is":"over","token":0,"last_resort":true})")) << text;
  EXPECT_EQ(decoded<names::RenewRequest>(text), request);
}

TEST(Frame, the_longest_list_of_services_fits_into_a_frame) {
  names::RenewRequest question{.number = integer_max, .term = Term{integer_max}};
  for (std::size_t i = 0; i < names::names_max; ++i) {
    std::string name = std::to_string(1000 + i);
    name.resize(names::name_bytes_max, 'x');
    question.list.push_back({name, names::ClaimState::leaves, Token{integer_max}, 255});
  }
  const std::string text = encode(question);
  EXPECT_LT(text.size(), frame_bytes_max / 4);
  EXPECT_EQ(decoded<names::RenewRequest>(text), question);
  question.list.push_back({"y", names::ClaimState::waits});
  EXPECT_EQ(decode_frame(encode(question)).error().reason,
            "list: must have at most 256 services (got 257)");
}

TEST(Frame, sender_of_a_message_is_taken_from_the_connection) {
  const std::string text = encode(message_with(Rejected{Refusal::clone}));
  EXPECT_EQ(text.find("9f3c1a7be204d856"), std::string::npos);
  EXPECT_EQ(text.find("5b0e4c1d77aa9e20"), std::string::npos);
  const Message received = to_message(decoded<WireMessage>(text),
                                      {.cluster = ClusterId{9}, .from = life_b, .to = node_c});
  EXPECT_EQ(received.cluster, ClusterId{9});
  EXPECT_EQ(received.from, life_b);
  EXPECT_EQ(received.to, node_c);
}

TEST(Frame, a_broadcast_notice_is_addressed_to_the_node_that_receives_it) {
  Message notice = message_with(Notice{life_a, {}});
  notice.to = NodeId{};
  EXPECT_EQ(to_message(decoded<WireMessage>(encode(notice)), a_to_b).to, node_b);
}

TEST(Frame, welcome_round_trips_with_and_without_a_cluster) {
  EXPECT_EQ(decoded<Welcome>(encode(example_welcome())), example_welcome());
  const Welcome fresh{.cluster = "blue"};
  EXPECT_EQ(encode(fresh), R"({"type":"welcome","cluster":"blue","fresh":true})");
  EXPECT_EQ(decoded<Welcome>(encode(fresh)), fresh);
}

TEST(Frame, calls_and_replies_carry_their_body_as_text) {
  const Call call{7, "POST", "/handover", R"({"to":null})"};
  EXPECT_EQ(
      encode(call),
      R"({"type":"call","id":7,"method":"POST","target":"/handover","body":"{\"to\":null}"})");
  EXPECT_EQ(decoded<Call>(encode(call)), call);
  const Reply reply{7, 409, R"({"type":"change_in_flight"})"};
  EXPECT_EQ(decoded<Reply>(encode(reply)), reply);
}

TEST(Frame, the_longest_bodies_fit_into_a_frame) {
  const Call call{integer_max, "DELETE", "/" + std::string(target_bytes_max - 1, '\x01'),
                  std::string(body_bytes_max, '"')};
  ASSERT_LE(encode(call).size(), frame_bytes_max);
  EXPECT_EQ(decoded<Call>(encode(call)), call);
}

TEST(Frame, the_largest_configuration_fits_into_a_frame) {
  Configuration config = example_config();
  config.members.clear();
  config.removed.clear();
  for (std::uint64_t i = 1; i <= Configuration::members_max; ++i) {
    config.members.push_back({NodeId{i}, std::string(host_bytes_max, 'h') + ":65535", true});
  }
  config.removed.assign(Configuration::removed_max, {NodeId{999}, RemovedBy::operator_});
  Message message = message_with(Rejected{Refusal::clone});
  message.config = config;
  ASSERT_LE(encode(message).size(), frame_bytes_max);
  EXPECT_EQ(to_message(decoded<WireMessage>(encode(message)), a_to_b), message);
}

TEST(Frame, invalid_utf8_bytes_are_replaced) {
  const Call call{1, "POST", "/handover", "a\xff\xc3(\xed\xa0\x80\xf0\x9f\xa6\x86\xe2\x82"};
  const std::string mended = decoded<Call>(encode(call)).body;
  EXPECT_EQ(mended,
            "a\xef\xbf\xbd\xef\xbf\xbd(\xef\xbf\xbd\xef\xbf\xbd\xef\xbf\xbd\xf0\x9f\xa6\x86"
            "\xef\xbf\xbd\xef\xbf\xbd");
}

TEST(Frame, a_type_from_a_newer_version_is_unknown_rather_than_malformed) {
  EXPECT_EQ(decoded<UnknownFrame>(R"({"type":"gossip","about":[1.5,{"x":null}]})").type, "gossip");
  EXPECT_EQ(decoded<Unsupported>(encode(Unsupported{"gossip"})).type, "gossip");
}

TEST(Frame, keys_from_a_newer_version_are_ignored_at_every_level) {
  const Call call =
      decoded<Call>(R"({"trace":{"id":1e9},"type":"call","id":7,"method":"GET","target":"/",)"
                    R"("body":"","ttl":-1})");
  EXPECT_EQ(call, (Call{7, "GET", "/", ""}));
  const auto unbound = decoded<WireMessage>(
      R"({"type":"rejected","saves":1,"term":2,"stamp":{"term":2,"version":1,"x":0.5},)"
      R"("body":{"refusal":"clone","why":"?"}})");
  EXPECT_EQ(unbound.body, Body{Rejected{Refusal::clone}});
}

TEST(Frame, an_unknown_cause_code_from_a_newer_version_is_accepted) {
  std::string text = encode(message_with(
      Heartbeat{Round{1},
                std::chrono::seconds{1},
                {.code = CauseCode::handover, .release = ReleaseReason::stopped, .heard = 2}}));
  const auto replace = [&](std::string_view from, std::string_view to) {
    text.replace(text.find(from), from.size(), to);
  };
  replace("\"handover\"", "\"eclipse\"");
  replace("\"stopped\"", "\"bored\"");
  const auto unbound = decoded<WireMessage>(text);
  const Cause& cause = std::get<Heartbeat>(unbound.body).cause;
  EXPECT_EQ(cause.code, CauseCode::none_yet);
  EXPECT_EQ(cause.release, std::nullopt);
  EXPECT_EQ(cause.heard, 2U);
}

TEST(Protocol, negotiates_the_highest_common_version) {
  EXPECT_EQ(negotiate({1, 1}, {1, 1}), 1U);
  EXPECT_EQ(negotiate({1, 3}, {2, 5}), 3U);
  EXPECT_EQ(negotiate({2, 5}, {1, 3}), 3U);
  EXPECT_EQ(negotiate({2, 2}, {1, 3}), 2U);
}

TEST(Protocol, negotiation_fails_without_a_common_version) {
  EXPECT_EQ(negotiate({2, 3}, {1, 1}), std::nullopt);
  EXPECT_EQ(negotiate({1, 1}, {2, 2}), std::nullopt);
}

}  // namespace
}  // namespace duckduckgoose::wire
