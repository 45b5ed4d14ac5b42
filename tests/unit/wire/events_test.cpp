#include "wire/events.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace duckduckgoose::wire {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr NodeId old_goose{0x9f3c1a7be204d856};
constexpr NodeId new_goose{0xb1b2c3d4e5f60718};

MemberStatus voter(NodeId id, bool is_connected) {
  return {.id = id, .address = "localhost:4001", .voter = true, .connected = is_connected};
}

/// The status of a duck that is following `old_goose`.
NameStatus duck() {
  NameStatus status;
  status.id = new_goose;
  status.starts = 3;
  status.sequence = 19;
  status.term = Term{7};
  status.token = Token{1795478400123};
  status.goose = GooseStatus{.id = old_goose, .address = "localhost:4001", .heard_ms = 12};
  status.members = {voter(old_goose, true), voter(new_goose, true)};
  status.cause = "localhost:4001 founded the cluster";
  status.cause_code = "founded";
  return status;
}

TEST(Events, state_event_contains_the_full_status) {
  EXPECT_EQ(state_event(duck()), "event: state\nid: 3-19\ndata: " + to_json(duck()) + "\n\n");
}

TEST(Events, are_not_emitted_if_only_elapsed_times_have_changed) {
  NameStatus later = duck();
  later.goose->heard_ms = 40;
  later.since_ms = 2;
  EXPECT_EQ(events_between(duck(), later, {}), "");
}

TEST(Events, report_a_new_goose_in_the_documented_format) {
  NameStatus later = duck();
  later.sequence = 20;
  later.term = Term{8};
  later.token = Token{1795478400124};
  later.goose = GooseStatus{.id = new_goose, .address = "localhost:4002"};
  later.mode = Mode::goose;
  later.cause = "localhost:4001 handed over to localhost:4002";
  later.cause_code = "handover";
  later.since = parse_time("2026-11-24T00:07:00.001Z").value();
  History history;
  history.tenures = {{.goose = {.id = new_goose}, .token = *later.token, .gap_ms = 3},
                     {.goose = {.id = old_goose}, .token = *duck().token}};
  EXPECT_EQ(events_between(duck(), later, history),
            "event: goose\nid: 3-20\ndata: "
            R"({"mode":"goose","term":8,"token":1795478400124,)"
            R"("goose":{"id":"b1b2c3d4e5f60718","address":"localhost:4002"},)"
            R"("previous":{"id":"9f3c1a7be204d856","token":1795478400123},"gap_ms":3,)"
            R"("cause":"localhost:4001 handed over to localhost:4002","cause_code":"handover",)"
            R"("at":"2026-11-24T00:07:00.001Z","sequence":20})"
            "\n\n");
  history.tenures.front().mark_estimate("gap_ms");
  EXPECT_THAT(events_between(duck(), later, history), ::testing::Not(HasSubstr("gap_ms")));
}

TEST(Events, report_that_there_is_no_goose) {
  NameStatus later = duck();
  later.goose.reset();
  later.token.reset();
  later.cause = "no contact";
  const std::string events = events_between(duck(), later, {});
  EXPECT_THAT(events, StartsWith("event: no_goose\nid: 3-19\ndata: {\"mode\":\"duck\",\"term\":7"));
  EXPECT_THAT(events, HasSubstr(R"("cause":"no contact")"));
}

TEST(Events, report_changes_of_membership_connections_and_health) {
  NameStatus later = duck();
  const NodeId third{0x11};
  later.members = {voter(third, true), voter(new_goose, false)};
  later.members[1].voter = false;
  later.Status::healthy = false;
  EXPECT_EQ(events_between(duck(), later, {}),
            "event: members\nid: 3-19\ndata: "
            R"({"added":["0000000000000011"],"removed":["9f3c1a7be204d856"],"promoted":[],)"
            R"("demoted":["b1b2c3d4e5f60718"]})"
            "\n\nevent: link\nid: 3-19\ndata: "
            R"({"id":"b1b2c3d4e5f60718","connected":false})"
            "\n\nevent: health\nid: 3-19\ndata: "
            R"({"healthy":false})"
            "\n\n");
}

TEST(EventsOfNames, are_emitted_only_when_the_active_machine_or_the_token_changes) {
  NameStatus before;
  before.name = "mail";
  before.goose = GooseStatus{.id = old_goose, .address = "localhost:4001", .heard_ms = 12};
  before.token = Token{1795478400124001};
  EXPECT_EQ(state_event(before), "event: state\ndata: " + to_json(before) + "\n\n");
  NameStatus after = before;
  after.goose->heard_ms = 40;
  EXPECT_EQ(events_between(before, after, {}), "");
  after.token = Token{1795478400124002};  // a new grant to the same machine
  EXPECT_EQ(events_between(before, after, {}), "event: goose\ndata: " + to_json(after) + "\n\n");
  after.goose.reset();
  EXPECT_EQ(events_between(before, after, {}), "event: no_goose\ndata: " + to_json(after) + "\n\n");
  EXPECT_EQ(events_between(after, after, {}), "");
}

}  // namespace
}  // namespace duckduckgoose::wire
