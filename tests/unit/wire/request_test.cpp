#include "wire/request.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace duckduckgoose::wire {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;

TEST(InviteRequest, requires_a_valid_address) {
  EXPECT_EQ(to_json(InviteRequest{"localhost:4002"}), R"({"address":"localhost:4002"})");
  EXPECT_EQ(parse_request<InviteRequest>(R"({"address":"localhost:4002"})"),
            InviteRequest{"localhost:4002"});
  EXPECT_EQ(parse_request<InviteRequest>("{}").error().reason, "address: missing required key");
  EXPECT_EQ(parse_request<InviteRequest>("").error().reason,
            "invalid JSON at byte 0: incomplete JSON");
  EXPECT_EQ(parse_request<InviteRequest>(R"({"address":"here"})").error().reason,
            "invalid address \"here\": missing port; expected HOST:PORT, such as localhost:4001");
}

TEST(HandoverRequest, has_an_optional_target_node) {
  for (const std::string_view json : {"", "{}", R"({"to":null})"}) {
    EXPECT_EQ(parse_request<HandoverRequest>(json), HandoverRequest{}) << json;
  }
  const HandoverRequest request{.to = "b1b2c3d4e5f60718"};
  EXPECT_EQ(to_json(request), R"({"to":"b1b2c3d4e5f60718"})");
  EXPECT_EQ(parse_request<HandoverRequest>(to_json(request)), request);
  EXPECT_EQ(parse_request<HandoverRequest>(R"({"to":7})").error().reason, "to: must be a string");
  EXPECT_EQ(parse_request<HandoverRequest>(R"({"to":""})").error().reason,
            "to: must be 1 to 261 printable ASCII characters without spaces (got \"\")");
}

// A caller who sends {"node":"n2"} wants a handover to n2. If the key "node" were ignored, the
// goose might hand over to a different node.
TEST(HandoverRequest, is_rejected_if_the_node_is_given_under_the_wrong_key) {
  for (const char* json :
       {R"({"node":"n2"})", R"({"To" : "n2"})", R"({"node":"n2","because":"x"})"}) {
    EXPECT_EQ(parse_request<HandoverRequest>(json).error().reason,
              R"(the node must be specified with the key "to")");
  }
  for (const char* json :
       {R"({"to":"n2","mood":"good"})", R"({"reason":"x"})", R"({"because":"node"})", "{}"}) {
    EXPECT_TRUE(parse_request<HandoverRequest>(json)) << json;
  }
  EXPECT_FALSE(parse_request<CordonRequest>(R"({"to":"n2"})"));
}

TEST(HandoverRequest, accepts_only_a_short_single_line_reason) {
  const HandoverRequest request{.because = "Kernel \xc3\xa4ndern"};
  EXPECT_EQ(parse_request<HandoverRequest>(to_json(request)), request);
  const auto reason = [](const std::string& because) {
    return parse_request<HandoverRequest>(R"({"because":")" + because + "\"}").error().reason;
  };
  EXPECT_EQ(reason(""), "because: the reason must be 1 to 200 bytes long (got 0)");
  EXPECT_EQ(reason(std::string(201, 'x')),
            "because: the reason must be 1 to 200 bytes long (got 201)");
  for (const char* text : {R"(a\nb)", R"(\u001b[2J)", R"(\u007f)", R"(\u009b2J)"}) {
    EXPECT_THAT(reason(text), HasSubstr("must not contain control characters"));
  }
}

TEST(CordonRequest, has_an_optional_target_node) {
  for (const std::string_view json : {"", "{}", R"({"node":null})"}) {
    EXPECT_EQ(parse_request<CordonRequest>(json), CordonRequest{}) << json;
  }
  const CordonRequest request{.node = "localhost:4002"};
  EXPECT_EQ(to_json(request), R"({"node":"localhost:4002"})");
  EXPECT_EQ(parse_request<CordonRequest>(to_json(request)), request);
  EXPECT_EQ(parse_request<CordonRequest>(R"({"node":""})").error().reason,
            "node: must be 1 to 261 printable ASCII characters without spaces (got \"\")");
}

TEST(DeathRequest, round_trips_and_requires_a_well_formed_proof) {
  const DeathRequest request{.id = NodeId{0x9f3c1a7be204d856}, .starts = 3, .proof = {0xde, 0xad}};
  const std::string zeros(60, '0');
  EXPECT_EQ(to_json(request),
            R"({"id":"9f3c1a7be204d856","starts":3,"proof":"dead)" + zeros + R"("})");
  EXPECT_EQ(parse_request<DeathRequest>(to_json(request)), request);
  const auto reason = [](const std::string& proof) {
    return parse_request<DeathRequest>(R"({"id":"9f3c1a7be204d856","starts":3,"proof":")" + proof +
                                       "\"}")
        .error()
        .reason;
  };
  EXPECT_EQ(reason("dead"), "proof: invalid value \"dead\": expected 64 lowercase hex digits");
  EXPECT_THAT(reason("DEAD" + zeros), EndsWith("expected 64 lowercase hex digits"));
}

TEST(SettingsRequest, contains_only_the_settings_that_are_given) {
  const SettingsRequest request{
      .promise_ms = 500, .voters = 3, .replace_after_ms = {}, .shrink_after_ms = 90'000};
  EXPECT_EQ(to_json(request), R"({"promise_ms":500,"voters":3,"shrink_after_ms":90000})");
  EXPECT_EQ(parse_request<SettingsRequest>(to_json(request)), request);
}

TEST(SettingsRequest, is_rejected_with_an_explanation_if_empty_or_invalid) {
  const auto reason = [](std::string_view json) {
    return parse_request<SettingsRequest>(json).error().reason;
  };
  EXPECT_EQ(
      reason("{}"),
      "no setting specified: expected promise_ms, voters, replace_after_ms or shrink_after_ms");
  EXPECT_EQ(
      reason(R"({"promise":500})"),
      "no setting specified: expected promise_ms, voters, replace_after_ms or shrink_after_ms");
  EXPECT_EQ(reason(R"({"promise_ms":49})"), "promise must be between 50ms and 60s (got 49ms)");
  EXPECT_EQ(reason(R"({"promise_ms":60001})"),
            "promise must be between 50ms and 60s (got 60001ms)");
  EXPECT_EQ(reason(R"({"replace_after_ms":999})"),
            "replace-after must be between 1s and 30d (got 999ms)");
  EXPECT_EQ(reason(R"({"shrink_after_ms":2592000001})"),
            "shrink-after must be between 1s and 30d (got 2592000001ms)");
  EXPECT_EQ(reason(R"({"voters":4})"), "voters must be an odd number between 1 and 63 (got 4)");
  EXPECT_EQ(reason(R"({"voters":65})"), "voters must be an odd number between 1 and 63 (got 65)");
  EXPECT_EQ(reason(R"({"voters":"three"})"), "voters: \"three\" is not a whole number");
  EXPECT_EQ(reason(R"({"voters":"4"})"), "voters must be an odd number between 1 and 63 (got 4)");
  EXPECT_EQ(reason(R"({"voters":true})"), "voters: must be a whole number");
}

// Ansible and other templating tools turn every value into a string.
TEST(SettingsRequest, accepts_numbers_in_quotes) {
  EXPECT_EQ(parse_request<SettingsRequest>(R"({"voters":"3","promise_ms":" 500 "})"),
            (SettingsRequest{.promise_ms = 500, .voters = 3}));
}

}  // namespace
}  // namespace duckduckgoose::wire
