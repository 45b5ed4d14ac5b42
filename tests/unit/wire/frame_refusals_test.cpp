#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "examples.hpp"
#include "wire/frame.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::wire {
namespace {

std::string reason_for(std::string_view text) {
  const auto frame = decode_frame(text);
  return frame ? "accepted" : frame.error().reason;
}

/// Returns `frame` with the first occurrence of `from` replaced by `to`.
std::string with(std::string frame, std::string_view from, std::string_view to) {
  const auto at = frame.find(from);
  EXPECT_NE(at, std::string::npos) << "expected to find " << from << " in " << frame;
  if (at != std::string::npos) frame.replace(at, from.size(), to);
  return frame;
}

TEST(FrameRefusals, rejects_input_that_is_not_a_json_object_with_a_valid_type) {
  EXPECT_EQ(reason_for(""), "invalid JSON at byte 0: incomplete JSON");
  EXPECT_EQ(reason_for("{\"type\":"), "invalid JSON at byte 8: incomplete JSON");
  EXPECT_EQ(reason_for("7"), "a frame must be an object");
  EXPECT_EQ(reason_for("[]"), "a frame must be an object");
  EXPECT_EQ(reason_for("{}"), "type: missing required key");
  EXPECT_EQ(reason_for(R"({"type":7})"), "type: must be a string");
  EXPECT_EQ(reason_for(R"({"type":""})"),
            "type: must be 1 to 64 printable ASCII characters without spaces (got \"\")");
  EXPECT_EQ(reason_for(R"({"type":"x)" + std::string(type_bytes_max, 'x') + R"("})").substr(0, 21),
            "type: must be 1 to 64");
  EXPECT_EQ(reason_for(encode(Invite{"a:1"}) + "{}"), "invalid JSON at byte 33: extra data");
}

TEST(FrameRefusals, rejects_an_oversized_frame) {
  EXPECT_EQ(reason_for(std::string(frame_bytes_max + 1, ' ')),
            "JSON is too large: 262145 bytes (limit 262144)");
}

TEST(FrameRefusals, rejects_every_truncation_of_every_frame) {
  for (const std::string& frame : example_frames()) {
    for (std::size_t length = 0; length < frame.size(); ++length) {
      ASSERT_FALSE(decode_frame(frame.substr(0, length))) << frame.substr(0, length);
    }
  }
}

TEST(FrameRefusals, rejects_every_frame_that_lacks_a_required_key) {
  // The loop corrupts the first letter of each required key in turn. The decoder ignores the
  // unknown key, and must report the required key as missing.
  const std::vector<std::string> optional{
      "cluster_id", "to",       "proof",     "config",   "goose",    "previous",
      "release",    "refused",  "successor", "leader",   "founding", "names",
      "as",         "list",     "token",     "priority", "late",     "end",
      "aside",      "disabled", "because",   "delay_us", "cautious", "grants_left_us"};
  for (const std::string& frame : example_frames()) {
    for (auto at = frame.find("\":"); at != std::string::npos; at = frame.find("\":", at + 1)) {
      const auto begin = frame.rfind('"', at - 1) + 1;
      const std::string key = frame.substr(begin, at - begin);
      const bool in_body_text = begin >= 2 && frame[begin - 2] == '\\';
      if (in_body_text || std::ranges::find(optional, key) != optional.end()) continue;
      // The promise is optional only in a RenewResponse.
      if (key == "promise_us" && frame.rfind("\"yours\"", at) != std::string::npos) continue;
      std::string broken = frame;
      broken[begin] = '?';
      ASSERT_NE(reason_for(broken).find(key + ": missing required key"), std::string::npos)
          << reason_for(broken) << "\n"
          << broken;
    }
  }
}

TEST(FrameRefusals, rejects_numbers_that_are_not_exact_integers_in_range) {
  const std::string frame = encode(message_with(Rejected{Refusal::clone}));
  const auto saves = [&](std::string_view value) {
    return reason_for(with(frame, "\"saves\":41", "\"saves\":" + std::string{value}));
  };
  EXPECT_EQ(saves("9007199254740991"), "accepted");
  EXPECT_EQ(saves("9007199254740992"),
            "saves: must be at most 9007199254740991 (got 9007199254740992)");
  EXPECT_EQ(saves("18446744073709551615"),
            "saves: must be at most 9007199254740991 (got 18446744073709551615)");
  EXPECT_EQ(saves("18446744073709551616"),
            "saves: must be a whole number below 2^53, without an exponent");
  EXPECT_EQ(saves("4.1e1"), "saves: must be a whole number below 2^53, without an exponent");
  EXPECT_EQ(saves("1e3"), "saves: must be a whole number below 2^53, without an exponent");
  EXPECT_EQ(saves("41.0"), "saves: must be a whole number below 2^53, without an exponent");
  EXPECT_EQ(saves("-1"), "saves: must not be negative (got -1)");
  EXPECT_EQ(saves("\"41\""), "saves: must be a whole number");
  EXPECT_EQ(saves("null"), "saves: must be a whole number");
  EXPECT_EQ(saves("true"), "saves: must be a whole number");
}

TEST(FrameRefusals, rejects_duplicate_keys) {
  const std::string frame = encode(message_with(Rejected{Refusal::clone}));
  EXPECT_EQ(reason_for(with(frame, "\"term\":7,", "\"term\":7,\"term\":8,")),
            "duplicate key \"term\" in a JSON object");
  EXPECT_EQ(reason_for(with(frame, "\"term\":7,", "\"term\":7,\"\\u0074erm\":8,")),
            "duplicate key \"term\" in a JSON object");
  EXPECT_EQ(reason_for(with(frame, "\"refusal\"", "\"x\":{\"y\":1,\"y\":1},\"refusal\"")),
            "duplicate key \"y\" in a JSON object");
}

TEST(FrameRefusals, duplicate_key_check_ignores_punctuation_inside_strings) {
  EXPECT_TRUE(decode_frame(R"({"type":"x","a":"\":{","b\\":"}:","c":[{"a":1},{"a":"\\"}]})"));
  EXPECT_EQ(reason_for(R"({"type":"x","a":"\":}","b":{"a":1},"" :1,"":2,"a":3})"),
            "duplicate key \"\" in a JSON object");
}

TEST(FrameRefusals, rejects_nesting_that_is_too_deep) {
  const auto nested = [](std::size_t levels) {
    return R"({"type":"x","deep":)" + std::string(levels - 1, '[') + std::string(levels - 1, ']') +
           "}";
  };
  EXPECT_EQ(reason_for(nested(depth_max)), "accepted");
  EXPECT_EQ(reason_for(nested(depth_max + 1)), "JSON is nested deeper than 32 levels");
}

TEST(FrameRefusals, rejects_invalid_utf8) {
  EXPECT_EQ(reason_for("{\"type\":\"x\",\"y\":\"\xff\"}").substr(0, 20), "invalid JSON at byte");
}

TEST(FrameRefusals, rejects_unknown_enum_values) {
  EXPECT_EQ(reason_for(with(encode(message_with(Rejected{Refusal::clone})), "clone", "dislike")),
            "body.refusal: unknown value \"dislike\"");
  EXPECT_EQ(reason_for(with(encode(message_with(Rejected{Refusal::clone})), "\"clone\"", "3")),
            "body.refusal: must be a string");
  const Release release{life_a, Term{7}, ReleaseReason::dead, std::nullopt};
  EXPECT_EQ(reason_for(with(encode(message_with(release)), "\"dead\"", "\"asleep\"")),
            "body.reason: unknown value \"asleep\"");
  EXPECT_EQ(reason_for(with(encode(example_welcome()), "\"operator\"", "\"operator_\"")),
            "config.removed[0].by: unknown value \"operator_\"");
}

TEST(FrameRefusals, rejects_malformed_unsorted_or_duplicate_member_ids) {
  const std::string frame = encode(example_welcome());
  const auto first_member = [&](std::string_view id) {
    return reason_for(
        with(frame, "[{\"id\":\"9f3c1a7be204d856\"", "[{\"id\":\"" + std::string{id} + "\""));
  };
  EXPECT_EQ(
      first_member("9F3C1A7BE204D856"),
      "config.members[0].id: invalid value \"9F3C1A7BE204D856\": expected 16 lowercase hex digits");
  EXPECT_EQ(first_member("9f3c"),
            "config.members[0].id: invalid value \"9f3c\": expected 16 lowercase hex digits");
  EXPECT_EQ(first_member("0000000000000000"), "config.members[0].id: an id must not be all zeros");
  EXPECT_EQ(first_member("c1b2c3d4e5f60718"),
            "config: members: must be sorted by id, without duplicates");
  EXPECT_EQ(first_member("b1b2c3d4e5f60718"),
            "config: members: must be sorted by id, without duplicates");
}

TEST(FrameRefusals, rejects_configurations_with_invalid_values) {
  const std::string frame = encode(example_welcome());
  const auto broken = [&](std::string_view from, std::string_view to) {
    return reason_for(with(frame, from, to));
  };
  EXPECT_EQ(broken("\"promise_us\":1000000", "\"promise_us\":49999"),
            "config: promise_us: must be between 50ms and 60s (got 49999us)");
  EXPECT_EQ(broken("\"promise_us\":1000000", "\"promise_us\":60000001"),
            "config: promise_us: must be between 50ms and 60s (got 60000001us)");
  EXPECT_EQ(broken("\"voters\":5", "\"voters\":4"),
            "config.limits: voters must be an odd number between 1 and 63 (got 4)");
  EXPECT_EQ(broken("\"voters\":5", "\"voters\":65"),
            "config.limits: voters must be an odd number between 1 and 63 (got 65)");
  EXPECT_EQ(broken("\"voters\":5", "\"voters\":2147483648"),
            "config.limits.voters: must be at most 2147483647 (got 2147483648)");
  EXPECT_EQ(broken("localhost:4001", "localhost"),
            "config.members[0]: invalid address \"localhost\": missing port; expected HOST:PORT, "
            "such as localhost:4001");
  EXPECT_EQ(broken("\"token_base\":1795478400116", "\"token_base\":9007199254740985"),
            "config: token_base: too large; the token for this term must be below 2^53");
}

TEST(FrameRefusals, rejects_configurations_with_too_few_or_too_many_entries) {
  Welcome welcome = example_welcome();
  auto& members = welcome.enrolment->config.members;
  members.clear();
  EXPECT_EQ(reason_for(encode(welcome)), "config: members: must have 1 to 63 entries (got 0)");
  for (std::uint64_t i = 1; i <= Configuration::members_max + 1; ++i) {
    members.push_back({NodeId{i}, "a:1", true});
  }
  EXPECT_EQ(reason_for(encode(welcome)), "config: members: must have 1 to 63 entries (got 64)");
  members.resize(1);
  welcome.enrolment->config.removed.assign(Configuration::removed_max + 1,
                                           {NodeId{1}, RemovedBy::upkeep});
  EXPECT_EQ(reason_for(encode(welcome)), "config: removed: must have at most 64 entries (got 65)");
}

TEST(FrameRefusals, rejects_a_stamp_that_does_not_match_the_configuration) {
  EXPECT_EQ(reason_for(with(encode(message_with(Rejected{Refusal::clone}, true)),
                            "\"stamp\":{\"term\":7,\"version\":4}",
                            "\"stamp\":{\"term\":7,\"version\":5}")),
            "the keys stamp and config refer to different configurations");
}

TEST(FrameRefusals, rejects_promises_that_are_too_short_or_too_long) {
  const std::string heartbeat =
      encode(message_with(Heartbeat{Round{1}, std::chrono::seconds{1}, {}}));
  EXPECT_EQ(reason_for(with(heartbeat, "1000000", "0")),
            "body: promise_us: must be between 50ms and 60s (got 0us)");
  const std::string request = encode(message_with(VoteRequest{
      .pre = true, .asked = Term{8}, .round = Round{1}, .promise = std::chrono::seconds{60}}));
  EXPECT_EQ(reason_for(with(request, "60000000", "9007199254740991")),
            "body: promise_us: must be between 50ms and 60s (got 9007199254740991us)");
}

TEST(FrameRefusals, rejects_a_hello_with_invalid_fields) {
  const std::string frame = encode(example_hello());
  const auto broken = [&](std::string_view from, std::string_view to) {
    return reason_for(with(frame, from, to));
  };
  EXPECT_EQ(broken("[1,1]", "[1]"), "protocol: must be an array of length 2");
  EXPECT_EQ(broken("[1,1]", "[1,1,1]"), "protocol: must be an array of length 2");
  EXPECT_EQ(broken("[1,1]", "[1,4294967296]"),
            "protocol[1]: must be at most 4294967295 (got 4294967296)");
  EXPECT_EQ(broken("[1,1]", "[2,1]"), "invalid protocol version range 2 to 1");
  EXPECT_EQ(broken("[1,1]", "[0,1]"), "invalid protocol version range 0 to 1");
  EXPECT_EQ(broken("\"default\"", "\"de fault\""),
            "invalid cluster name \"de fault\": expected 1 to 64 letters, digits, '.', '_' or '-'");
  EXPECT_EQ(broken("0.1.0", "0.1\\n0"),
            "version: must be 1 to 64 printable ASCII characters without spaces (got \"0.1?0\")");
  EXPECT_EQ(
      broken(":4001", ":0"),
      "invalid address \"localhost:0\": invalid port \"0\": expected a number from 1 to 65535");
  EXPECT_EQ(broken("\"features\":[]", "\"features\":[\"\"]"),
            "features: must be 1 to 64 printable ASCII characters without spaces (got \"\")");
  Hello hello = example_hello();
  hello.features.assign(features_max + 1, "x");
  EXPECT_EQ(reason_for(encode(hello)), "features: must have at most 32 entries");
}

TEST(FrameRefusals, rejects_a_hello_with_invalid_bootstrap_settings) {
  Hello hello = example_hello();
  hello.founding = example_founding();
  EXPECT_EQ(reason_for(encode(hello)),
            "founding: this key is only allowed if the node is not in a cluster yet");
  hello.cluster_id.reset();
  const auto with_slots = [&](std::vector<std::string> slots) {
    Hello other = hello;
    other.founding->slots = std::move(slots);
    return reason_for(encode(other));
  };
  EXPECT_EQ(with_slots({}), "founding: slots: must have 1 to 5 entries (got 0)");
  EXPECT_EQ(with_slots({"a:1", "b:1", "c:1", "d:1", "e:1", "f:1"}),
            "founding: slots: must have 1 to 5 entries (got 6)");
  EXPECT_EQ(with_slots({"b:1", "a:1"}), "founding: slots: must be sorted, without duplicates");
  EXPECT_EQ(with_slots({"a:1", "a:1"}), "founding: slots: must be sorted, without duplicates");
  EXPECT_EQ(
      with_slots({"a:0"}),
      "founding: invalid address \"a:0\": invalid port \"0\": expected a number from 1 to 65535");
  EXPECT_EQ(reason_for(with(encode(hello), "1000000", "1")),
            "founding: promise_us: must be between 50ms and 60s (got 1us)");
}

TEST(FrameRefusals, rejects_a_welcome_whose_keys_contradict_its_fresh_flag) {
  const std::string rule =
      "a welcome message must have both cluster_id and config if the node is in a cluster "
      "(fresh=false), and neither otherwise";
  EXPECT_EQ(reason_for(with(encode(example_welcome()), "\"fresh\":false", "\"fresh\":true")), rule);
  EXPECT_EQ(reason_for(R"({"type":"welcome","cluster":"default","fresh":false})"), rule);
  EXPECT_EQ(reason_for(R"({"type":"welcome","cluster":"default","fresh":true,"goose":)"
                       R"({"id":"9f3c1a7be204d856","address":"localhost:4001"}})"),
            "goose: this key is not allowed in the welcome message of a node that is not in a "
            "cluster yet");
}

TEST(FrameRefusals, rejects_calls_and_replies_with_invalid_fields) {
  EXPECT_EQ(reason_for(encode(Call{1, "PATCH", "/", ""})),
            "method: must be GET, POST or DELETE (got \"PATCH\")");
  EXPECT_EQ(reason_for(encode(Call{1, "GET", "status", ""})),
            "target: must start with '/' and be at most 8192 bytes (got \"status\")");
  EXPECT_EQ(reason_for(encode(Call{1, "GET", "", ""})),
            "target: must start with '/' and be at most 8192 bytes (got \"\")");
  const std::string rest(target_bytes_max, 'x');
  EXPECT_TRUE(reason_for(encode(Call{1, "GET", "/" + rest, ""}))
                  .starts_with("target: must start with '/' and be at most 8192 bytes (got \"/"));
  EXPECT_EQ(reason_for(encode(Call{1, "DELETE", "/members/a b\xff", ""})), "accepted");
  EXPECT_EQ(reason_for(encode(Call{1, "GET", "/", std::string(body_bytes_max + 1, 'x')})),
            "body: must be at most 98304 bytes (got 98305)");
  EXPECT_EQ(reason_for(encode(Reply{1, 100, ""})), "status: must be between 200 and 599 (got 100)");
  EXPECT_EQ(reason_for(encode(Reply{1, 600, ""})), "status: must be between 200 and 599 (got 600)");
}

}  // namespace
}  // namespace duckduckgoose::wire
