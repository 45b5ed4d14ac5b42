#include "wire/runner_protocol.hpp"

#include <gtest/gtest.h>

namespace duckduckgoose::wire {
namespace {

std::string why_refused(std::string_view text) {
  const auto line = decode_runner_message(text);
  return line ? "accepted" : line.error().reason;
}

TEST(Line, is_rejected_with_an_explanation_if_invalid) {
  EXPECT_EQ(why_refused(""), "invalid JSON at byte 0: incomplete JSON");
  EXPECT_EQ(why_refused("[]"), "a line must be an object");
  EXPECT_EQ(why_refused("{}"), "type: missing required key");
  EXPECT_EQ(why_refused(std::string(line_bytes_max + 1, ' ')),
            "JSON is too large: 4097 bytes (limit 4096)");
  EXPECT_EQ(why_refused(R"({"type":"ask","number":1,"is":"flies"})"),
            "is: unknown value \"flies\"");
  EXPECT_EQ(why_refused(R"({"type":"ask","number":1,"is":"runs","token":5})"),
            "a runner that holds the lease must send token, cluster_id and left_us");
  const auto hello = [](std::string_view protocol, std::string_view name,
                        std::string_view priority) {
    std::string text = R"({"type":"runner","version":"1","run":"630dcd2966c4336691125448bbb25b4f")";
    text.append(R"(,"protocol":)").append(protocol).append(R"(,"name":")").append(name);
    return why_refused(text.append(R"(","priority":)").append(priority).append("}"));
  };
  EXPECT_EQ(hello("[1,1]", "mail", "255"), "accepted");
  EXPECT_EQ(hello("[2,1]", "mail", "100"), "invalid protocol version range 2 to 1");
  EXPECT_TRUE(hello("[1,1]", "-mail", "100").starts_with("invalid service name \"-mail\": "));
  EXPECT_EQ(hello("[1,1]", "mail", "0"), "priority: must be between 1 and 255 (got 0)");
}

TEST(Line, limits_the_text_of_a_problem) {
  EXPECT_EQ(why_refused(encode_line(names::Problem{std::string(200, 'x')})), "accepted");
  EXPECT_EQ(why_refused(encode_line(names::Problem{std::string(201, 'x')})),
            "text: must be at most 200 bytes long");
}

TEST(Line, omits_report_notes_that_do_not_fit) {
  const std::string note(line_bytes_max / 3, 'x');
  const std::string text = encode_line(names::Report{.trouble = "ill", .notes = {4, note}});
  const auto line = decode_runner_message(std::string_view{text}.substr(0, text.size() - 1));
  ASSERT_TRUE(line) << line.error().reason;
  const std::vector<std::string> notes{note, note, "some warnings are only in the runner's log"};
  EXPECT_EQ(std::get<names::Report>(*line), (names::Report{.trouble = "ill", .notes = notes}));
}

TEST(Line, has_room_for_64_full_length_ipv6_addresses) {
  const std::vector<std::string> vips(64, "2001:1db8:1111:2222:3333:4444:255.255.255.255");
  const names::RunnerHello hello{.version = std::string(64, '1'),
                                 .name = std::string(64, 'n'),
                                 .hook = true,
                                 .has_vip = true,
                                 .delay = std::chrono::minutes{10},
                                 .notices = true,
                                 .vips = vips};
  EXPECT_LE(encode_line(hello).size(), line_bytes_max);
  names::Report report{.fingerprints = {64, "vip=2001:1db8:1111:2222:3333:4444:5555:6666"},
                       .units = {"nginx.service"}};
  for (int i = 0; i < 200; ++i) report.trouble += "a problem ";
  const std::string text = encode_line(report);
  const auto line = decode_runner_message(std::string_view{text}.substr(0, text.size() - 1));
  ASSERT_TRUE(line) << line.error().reason;
  const auto& shortened = std::get<names::Report>(*line);
  EXPECT_EQ(shortened.fingerprints, report.fingerprints);
  EXPECT_EQ(shortened.units, report.units);
  EXPECT_TRUE(shortened.trouble.starts_with("a problem a problem"));
}

TEST(RunnerReport, writes_and_reads_the_fingerprints_under_the_released_key) {
  const names::Report report{.fingerprints = {"kind=unit"}};
  const std::string text = encode_line(report);
  EXPECT_TRUE(text.contains(R"("job":["kind=unit"])")) << text;
  const auto line = decode_runner_message(std::string_view{text}.substr(0, text.size() - 1));
  EXPECT_EQ(std::get<names::Report>(line.value()), report);
}

// An older node ignores the `last_resort` key. The state `over` keeps such a node from giving the
// service to this machine.
TEST(Line, encodes_a_last_resort_request_with_state_over_for_older_nodes) {
  const names::RunnerRequest request{
      .number = 1, .link = names::CarrierState::down, .last_resort = true};
  const std::string text =
      R"({"type":"ask","number":1,"is":"over","link":"down","last_resort":true})";
  EXPECT_EQ(encode_line(request), text + "\n");
  EXPECT_EQ(decode_runner_message(text), RunnerMessage{request});
}

TEST(Line, treats_an_unknown_link_state_as_up) {
  const auto line =
      decode_runner_message(R"({"type":"ask","number":1,"is":"waits","link":"slow"})");
  EXPECT_EQ(line, RunnerMessage{names::RunnerRequest{.number = 1}});
}

TEST(Line, is_accepted_even_if_its_type_is_unknown) {
  EXPECT_EQ(decode_runner_message(R"({"type":"sing"})"), RunnerMessage{UnknownMessage{"sing"}});
  EXPECT_EQ(decode_node_message(R"({"type":"ask"})"), NodeMessage{UnknownMessage{"ask"}});
}

// If the decoder kept `left_us` without a lease, the line would not survive a decode and encode
// round trip.
TEST(Line, ignores_left_us_if_the_runner_holds_no_lease) {
  const auto line = decode_runner_message(R"({"type":"ask","number":1,"is":"waits","left_us":5})");
  EXPECT_EQ(line, RunnerMessage{names::RunnerRequest{.number = 1}});
}

TEST(Line, is_rejected_if_it_has_a_token_without_durations_and_a_cluster_id) {
  const auto line = decode_node_message(R"({"type":"answer","number":1,"token":5})");
  ASSERT_FALSE(line);
  EXPECT_EQ(line.error().reason,
            "token, lasts_us, promise_us and cluster_id must be all present or all absent");
}

TEST(Line, is_rejected_if_the_cluster_name_is_invalid) {
  const std::string text =
      R"({"type":"node","protocol":[1,1],"version":"1","id":"9f3c1a7be204d856")";
  EXPECT_TRUE(decode_node_message(text + R"(,"cluster":"prod"})"));
  EXPECT_FALSE(decode_node_message(text + R"(,"cluster":""})"));
}

}  // namespace
}  // namespace duckduckgoose::wire
