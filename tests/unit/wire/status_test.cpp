#include "wire/status.hpp"

#include <gtest/gtest.h>

namespace duckduckgoose::wire {
namespace {

constexpr NodeId first{0x9f3c1a7be204d856};
constexpr NodeId second{0xb1b2c3d4e5f60718};

/// The status of a goose with three voters.
Status example() {
  return {
      .mode = Mode::goose,
      .peers = {"localhost:4002", "localhost:4003"},
      .id = first,
      .cluster = "default",
      .cluster_id = ClusterId{0x5b0e4c1d77aa9e20},
      .address = "localhost:4001",
      .role = NodeRole::leader,
      .term = Term{7},
      .token = Token{1795478400123},
      .lease_ms = 740,
      .lease_slack_ms = 702,
      .goose =
          GooseStatus{first, "localhost:4001", parse_time("2026-11-24T00:06:11.123Z").value(), 0},
      .members = {{first, "localhost:4001", true, Mode::goose, true, 0, "0.1.0",
                   KeyStatus::current},
                  {second,
                   "localhost:4002",
                   true,
                   Mode::duck,
                   true,
                   12,
                   "0.1.0",
                   {},
                   {},
                   {},
                   true,
                   {{"command"}}}},
      .voters = 3,
      .voters_connected = 3,
      .tolerates = 1,
      .tolerates_hosts = 0,
      .fatal_host = CriticalHost{"db1", 2, 3},
      .observers = 0,
      .config = ConfigVersion{Term{7}, 4},
      .cause = "localhost:4002 was stopped by its operator and handed over to localhost:4001",
      .cause_code = "handover",
      .since = parse_time("2026-11-24T00:06:11.123Z").value(),
      .since_ms = 48211,
      .sequence = 19,
      .healthy = true,
      .draining = false,
      .guarded = true,
      .containment = "cgroup",
      .fingerprints = {{"command=3f2a", "vip=10.0.0.5"}},
      .has_vip = true,
      .frees_vip = false,
      .vip_trouble = "another machine has it too",
      .undone = {{"command"}},
      .insecure = false,
      .secure = true,
      .promise_ms = 1000,
      .protocol = {1, 1},
      .version = "0.1.0",
      .started = parse_time("2026-11-23T23:58:02.004Z").value(),
      .starts = 3,
  };
}

const std::string example_json =
    R"({"mode":"goose","peers":["localhost:4002","localhost:4003"],"id":"9f3c1a7be204d856",)"
    R"("cluster":"default","cluster_id":"5b0e4c1d77aa9e20","address":"localhost:4001",)"
    R"("role":"leader","term":7,"token":1795478400123,"lease_ms":740,"lease_slack_ms":702,)"
    R"("goose":{"id":"9f3c1a7be204d856","address":"localhost:4001",)"
    R"("since":"2026-11-24T00:06:11.123Z","heard_ms":0},"members":[{"id":"9f3c1a7be204d856",)"
    R"("address":"localhost:4001","voter":true,"mode":"goose","connected":true,"heard_ms":0,)"
    R"("version":"0.1.0","key":"current"},{"id":"b1b2c3d4e5f60718","address":"localhost:4002",)"
    R"("voter":true,"mode":"duck","connected":true,"heard_ms":12,"version":"0.1.0",)"
    R"("cordoned":true,"lacks":["command"]}],"voters":3,)"
    R"("voters_connected":3,"tolerates":1,"tolerates_hosts":0,)"
    R"("fatal_host":{"host":"db1","votes":2,"better_voters":3},)"
    R"("observers":0,"config":{"term":7,"version":4},)"
    R"("cause":"localhost:4002 was stopped by its operator and handed over to localhost:4001",)"
    R"("cause_code":"handover","since":"2026-11-24T00:06:11.123Z","since_ms":48211,)"
    R"("sequence":19,"healthy":true,"draining":false,"guarded":true,"containment":"cgroup",)"
    R"("job":["command=3f2a","vip=10.0.0.5"],)"
    R"("has_vip":true,"frees_vip":false,"vip_trouble":"another machine has it too",)"
    R"("undone":["command"],)"
    R"("insecure":false,"secure":true,"promise_ms":1000,)"
    R"("protocol":{"min":1,"max":1},)"
    R"("version":"0.1.0","started":"2026-11-23T23:58:02.004Z","starts":3})";

TEST(Status, has_the_documented_keys_in_order) { EXPECT_EQ(to_json(example()), example_json); }

TEST(Status, round_trips_through_json) {
  EXPECT_EQ(parse_status(to_json(example())), example());
  EXPECT_EQ(parse_status(to_json(Status{.id = first})), (Status{.id = first}));
}

TEST(Status, omits_unknown_values_and_writes_a_missing_goose_as_null) {
  EXPECT_EQ(to_json(Status{.id = first, .address = "localhost:4001"}),
            R"({"mode":"duck","peers":[],"id":"9f3c1a7be204d856","cluster":"default",)"
            R"("address":"localhost:4001","goose":null,"members":[],"cause":"","cause_code":"",)"
            R"("sequence":0,"healthy":true,"draining":false,"guarded":false,"insecure":false,)"
            R"("protocol":{"min":1,"max":2},"version":"","starts":0})");
}

TEST(Status, puts_the_hold_and_confirm_results_last) {
  Status status = example();
  status.held_for_ms = 250;
  status.confirmed = true;
  const std::string json = to_json(status);
  EXPECT_TRUE(json.ends_with(R"("starts":3,"held_for_ms":250,"confirmed":true})")) << json;
  EXPECT_EQ(parse_status(json), status);
}

TEST(Status, writes_and_reads_its_diagnostics_under_the_released_keys) {
  Status status = example();
  status.diagnostics = Diagnostics{.names = {"mail", "web"}, .troubled_services = {"web"}};
  const std::string json = to_json(status);
  EXPECT_TRUE(json.contains(R"("starts":3,"figures":{)")) << json;
  EXPECT_TRUE(json.contains(R"("names":["mail","web"],"ill_names":["web"])")) << json;
  EXPECT_EQ(parse_status(json), status);
}

TEST(RunnerUpdate, writes_and_reads_the_fingerprints_under_the_released_key) {
  const RunnerUpdate update{.runners = {{.name = "mail", .fingerprints = {"kind=unit"}}}};
  const std::string json = to_json(update);
  EXPECT_TRUE(json.contains(R"("job":["kind=unit"])")) << json;
  EXPECT_EQ(parse_runner_update(json), update);
}

TEST(Status, keeps_its_cause_parts) {
  const Status status{.id = first, .cause_parts = {{.summary = "in short", .own = "other words"}}};
  EXPECT_EQ(parse_status(to_json(status))->cause_parts, status.cause_parts);
}

TEST(Status, ignores_unknown_keys_and_enum_values_from_a_newer_version) {
  std::string json = example_json;
  const auto replace = [&](std::string_view from, std::string_view to) {
    json.replace(json.find(from), from.size(), to);
  };
  replace("\"leader\"", "\"archangel\"");
  replace("\"heard_ms\":12", "\"heard_ms\":12,\"mood\":[0.5]");
  replace("\"mode\":\"duck\"", "\"mode\":\"swan\"");
  const auto status = parse_status(json);
  ASSERT_TRUE(status) << status.error().reason;
  EXPECT_EQ(status->role, std::nullopt);
  EXPECT_EQ(status->members.at(1).mode, std::nullopt);
  EXPECT_EQ(status->members.at(1).heard_ms, 12U);
}

TEST(Status, with_an_unknown_mode_is_rejected) {
  std::string json = example_json;
  json.replace(json.find("\"goose\""), 7, "\"swan\"");
  EXPECT_EQ(parse_status(json).error().reason, "mode: unknown value \"swan\"");
}

TEST(Status, parse_errors_include_the_json_path) {
  const auto reason = [](std::string_view from, std::string_view to) {
    std::string json = example_json;
    json.replace(json.find(from), from.size(), to);
    const auto status = parse_status(json);
    return status ? "accepted" : status.error().reason;
  };
  EXPECT_EQ(reason("\"sequence\"", "\"sequenze\""), "sequence: missing required key");
  EXPECT_EQ(reason("\"heard_ms\":12", "\"heard_ms\":-12"),
            "members[1].heard_ms: must not be negative (got -12)");
  EXPECT_EQ(reason("[\"localhost:4002\"", "[4002"), "peers[0]: must be a string");
  EXPECT_EQ(reason("\"version\":4", "\"version\":4.5"),
            "config.version: must be a whole number below 2^53, without an exponent");
  EXPECT_EQ(reason("2026-11-23T23", "2026-11-23 23"),
            "started: invalid timestamp \"2026-11-23 23:58:02.004Z\": expected the format "
            "2026-11-24T00:06:11.123Z");
  EXPECT_EQ(reason("\"healthy\":true", "\"healthy\":1"), "healthy: must be true or false");
  EXPECT_EQ(parse_status("").error().reason, "invalid JSON at byte 0: incomplete JSON");
}

TEST(Status, modes_and_roles_have_string_names) {
  EXPECT_EQ(enum_name(Mode::goose), "goose");
  EXPECT_EQ(enum_name(Mode::duck), "duck");
  EXPECT_EQ(enum_name(NodeRole::pre_candidate), "pre_candidate");
  EXPECT_EQ(enum_name(NodeRole::removed), "removed");
}

TEST(Members, are_paginated) {
  const MembersPage page{.members = example().members, .next = second};
  const std::string json = to_json(page);
  EXPECT_TRUE(json.starts_with(R"({"members":[{"id":"9f3c1a7be204d856",)")) << json;
  EXPECT_TRUE(json.ends_with(R"(],"next":"b1b2c3d4e5f60718"})")) << json;
  EXPECT_EQ(parse_members(json), page);
  EXPECT_EQ(to_json(MembersPage{}), R"({"members":[]})");
}

TEST(Members, leave_out_unknown_values) {
  const MembersPage page{.members = {{.id = second, .address = "localhost:4002"}}};
  EXPECT_EQ(to_json(page),
            R"({"members":[{"id":"b1b2c3d4e5f60718","address":"localhost:4002","voter":false,)"
            R"("connected":false}]})");
  EXPECT_EQ(parse_members(to_json(page)), page);
}

TEST(Members, report_a_secret_mismatch_with_a_trouble_code) {
  const MemberStatus member{
      .id = NodeId{1}, .trouble = "any words", .trouble_code = "other_secret"};
  const std::string json = to_json(MembersPage{.members = {member}});
  EXPECT_TRUE(json.contains(R"("trouble":"any words","trouble_code":"other_secret")")) << json;
  EXPECT_EQ(parse_members(json)->members.at(0).trouble_code, other_secret_code);
}

TEST(Done, reports_whether_the_change_has_taken_effect) {
  const ChangeResponse done{.in_force = false, .detail = "localhost:4002 is still silent"};
  EXPECT_EQ(to_json(done), R"({"in_force":false,"detail":"localhost:4002 is still silent"})");
  EXPECT_EQ(parse_change_response(to_json(done)), done);
}

TEST(Problem, follows_rfc_9457) {
  const Problem problem{.type = "no_quorum",
                        .title = "No majority answered",
                        .status = 503,
                        .detail = "1 of 3 voters answered within 1.0 s"};
  EXPECT_EQ(to_json(problem), R"({"type":"no_quorum","title":"No majority answered","status":503,)"
                              R"("detail":"1 of 3 voters answered within 1.0 s"})");
  EXPECT_EQ(parse_problem(to_json(problem)), problem);
}

TEST(Problem, escapes_special_characters_and_replaces_invalid_utf8) {
  const Problem problem{.detail = "\"\\\n\x01\xff"};
  EXPECT_EQ(to_json(problem), R"({"type":"","title":"","status":0,"detail":"\"\\\n\u0001)"
                              "\xef\xbf\xbd\"}");
}

}  // namespace
}  // namespace duckduckgoose::wire
