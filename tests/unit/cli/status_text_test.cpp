#include "cli/client/status_text.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/client/client.hpp"

namespace duckduckgoose::cli {
namespace {

using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;

constexpr NodeId first{0x9f3c1a7be204d856};
constexpr NodeId second{0xb1b2c3d4e5f60718};
constexpr NodeId third{0xc1b2c3d4e5f60718};

const Colorizer plain{false};

wire::MemberStatus member(NodeId id, std::string address, wire::Mode mode,
                          std::optional<std::uint64_t> heard_ms) {
  return {.id = id,
          .address = std::move(address),
          .voter = true,
          .mode = mode,
          .connected = true,
          .heard_ms = heard_ms,
          .version = "0.1.0"};
}

/// The status of a goose with three voters.
wire::Status example() {
  wire::Status status;
  status.mode = wire::Mode::goose;
  status.role = wire::NodeRole::leader;
  status.id = first;
  status.address = "localhost:4001";
  status.term = Term{7};
  status.token = Token{1795478400123};
  status.lease_ms = 740;
  status.lease_slack_ms = 702;
  status.goose = wire::GooseStatus{
      .id = first, .address = "localhost:4001", .since = std::nullopt, .heard_ms = 0};
  status.members = {member(first, "localhost:4001", wire::Mode::goose, 0),
                    member(second, "localhost:4002", wire::Mode::duck, 12),
                    member(third, "localhost:4003", wire::Mode::duck, 9)};
  status.voters = 3;
  status.voters_connected = 3;
  status.tolerates = 1;
  status.observers = 0;
  status.cause = "localhost:4002 was stopped by its operator and handed over to localhost:4001";
  status.cause_code = "handover";
  status.since_ms = 48211;
  return status;
}

TEST(StatusText, shows_a_summary_line_the_election_cause_and_one_row_per_member) {
  EXPECT_THAT(
      status_lines(example(), plain),
      ElementsAre(
          "GOOSE  localhost:4001  term 7  token 1795478400123  for 48 s  lease 740 ms (lowest in "
          "the last hour: 702 ms)   cluster default  3 of 3 voters, survives 1 failure",
          "because localhost:4002 was stopped by its operator and handed over",
          "  NODE            ID        ROLE   VOTER  HEARD  VERSION",
          "* localhost:4001  9f3c1a7b  goose  yes    -      0.1.0",
          "  localhost:4002  b1b2c3d4  duck   yes    12 ms  0.1.0",
          "  localhost:4003  c1b2c3d4  duck   yes    9 ms   0.1.0"));
}

TEST(StatusText, does_not_shorten_the_election_cause_after_a_failover) {
  wire::Status status = example();
  status.cause = "no contact with the goose b:4001 for 1 s: it cannot connect to localhost:4001";
  status.cause_code = "promise_ran_out";
  EXPECT_EQ(status_lines(status, plain).at(1), "because " + status.cause);
}

TEST(StatusText, of_a_duck_names_the_goose) {
  wire::Status status = example();
  status.mode = wire::Mode::duck;
  status.role = wire::NodeRole::follower;
  status.id = second;
  status.address = "localhost:4002";
  status.goose->heard_ms = 12;
  EXPECT_EQ(status_lines(status, plain).front(),
            "DUCK   localhost:4002  term 7  goose localhost:4001  for 48 s  heard 12 ms ago   "
            "cluster default  3 of 3 voters, survives 1 failure");
}

TEST(StatusText, explains_why_there_is_no_goose) {
  wire::Status status = example();
  status.mode = wire::Mode::duck;
  status.role = wire::NodeRole::restarting;
  status.goose.reset();
  status.tolerates = 0;
  status.cause = "2 of 3 voters unreachable: localhost:4002 (refused)";
  const auto lines = status_lines(status, plain);
  EXPECT_THAT(lines[0], HasSubstr("term 7  no goose  for 48 s  restarting"));
  EXPECT_THAT(lines[0], HasSubstr("cannot survive a failure"));
  EXPECT_EQ(lines[1], "because 2 of 3 voters unreachable: localhost:4002 (refused)");
}

TEST(StatusText, shows_when_a_disconnected_member_was_last_heard_from) {
  wire::Status status = example();
  status.members[1].connected = false;
  status.members[1].heard_ms = 35000;
  status.members[2].connected = false;
  status.members[2].heard_ms.reset();
  status.members[2].version.reset();
  const auto lines = status_lines(status, plain);
  EXPECT_THAT(lines[4], HasSubstr("35 s ago"));
  EXPECT_THAT(lines[5], HasSubstr("never"));
}

TEST(StatusText, shows_the_key_column_only_if_a_member_lacks_the_current_secret) {
  wire::Status status = example();
  for (wire::MemberStatus& it : status.members) it.key = wire::KeyStatus::current;
  EXPECT_EQ(status_lines(status, plain)[2],
            "  NODE            ID        ROLE   VOTER  HEARD  VERSION");
  status.members[1].key = wire::KeyStatus::old;
  status.members[2].key = wire::KeyStatus::none;
  const auto lines = status_lines(status, plain);
  EXPECT_THAT(lines[2], EndsWith("VERSION  KEY"));
  EXPECT_THAT(lines[3], EndsWith("0.1.0    current"));
  EXPECT_THAT(lines[4], EndsWith("0.1.0    old"));
  EXPECT_THAT(lines[5], EndsWith("0.1.0    none"));
}

TEST(StatusText, shows_which_workload_settings_each_node_lacks) {
  wire::Status status = example();
  status.members[1].lacks = {{"command", "vip=10.0.0.5"}};
  const auto lines = status_lines(status, plain);
  EXPECT_THAT(lines[2], EndsWith("VERSION  LACKS"));
  EXPECT_THAT(lines[3], EndsWith("0.1.0    -"));
  EXPECT_THAT(lines[4], EndsWith("0.1.0    a command, --vip 10.0.0.5"));
}

TEST(StatusText, warns_of_a_missing_workload_and_of_a_host_with_most_votes) {
  wire::Status status = example();
  status.undone = {{"command", "vip=10.0.0.5", "on_duck"}};
  status.fatal_host = wire::CriticalHost{"10.0.0.4", 2};
  const auto lines = status_lines(status, plain);
  EXPECT_EQ(lines[2],
            "the workload is not running: the goose, localhost:4001, was started without a "
            "command, --vip 10.0.0.5, --on-duck, which other nodes are configured with");
  EXPECT_EQ(lines[3], "10.0.0.4 has 2 of 3 votes: if it fails, the cluster loses quorum");
  status.fatal_host->better_voters = 1;
  EXPECT_THAT(
      status_lines(status, plain)[3],
      EndsWith("quorum; to survive the failure of any one host, run `duckduckgoose set voters 1`"));
  status.goose.reset();
  EXPECT_THAT(status_lines(status, plain)[2], HasSubstr("NODE"))
      << "expected the table header instead of a warning, because there is no goose";
}

TEST(StatusText, strips_control_characters_from_a_malicious_node) {
  wire::Status status = example();
  status.cluster = "a\nGOOSE b:1\x1b[2J";
  status.goose->address = "c:1\n";
  status.mode = wire::Mode::duck;
  status.members[1].address = "d\n:1";
  status.members[1].cordoned = true;
  for (const std::string& line : status_lines(status, plain)) {
    EXPECT_EQ(line.find_first_of("\n\x1b"), std::string::npos) << line;
  }
}

TEST(StatusText, says_how_many_observers_are_omitted) {
  wire::Status status = example();
  status.members[2].voter = false;
  status.observers = 1;
  const std::size_t all = status_lines(status, plain).size();
  status.observers = 1000;
  const auto lines = status_lines(status, plain);
  EXPECT_EQ(lines.size(), all + 1);
  EXPECT_EQ(lines.back(),
            "  and 999 more observers; run `duckduckgoose members` for the full list");
}

TEST(StatusText, of_an_observer_omits_the_number_of_observers) {
  wire::Status status = example();
  status.role = wire::NodeRole::observer;
  status.observers = 1;
  const auto lines = status_lines(status, plain);
  EXPECT_THAT(lines.front(), Not(HasSubstr("observers")));
  EXPECT_THAT(lines.front(), Not(HasSubstr("1 observer")));
  EXPECT_THAT(lines.back(), HasSubstr("`duckduckgoose members` for the full list"));
}

TEST(StatusText, lists_cordoned_nodes_with_the_uncordon_command) {
  wire::Status status = example();
  status.members[1].cordoned = true;
  const auto lines = status_lines(status, plain);
  EXPECT_EQ(lines.back(),
            "  localhost:4002 is cordoned and cannot become the goose until you run `duckduckgoose "
            "uncordon localhost:4002`");
}

TEST(StatusText, of_a_joining_node_is_a_single_line) {
  wire::Status status;
  status.id = first;
  status.address = "localhost:4001";
  status.role = wire::NodeRole::joining;
  EXPECT_THAT(status_lines(status, plain),
              ElementsAre("DUCK   localhost:4001  no goose  joining   cluster default"));
}

TEST(StatusText, is_identical_with_and_without_colour_apart_from_escape_codes) {
  std::string coloured;
  for (const std::string& line : status_lines(example(), Colorizer{true})) coloured += line + "\n";
  EXPECT_THAT(coloured, HasSubstr("\x1b["));
  std::string bare;
  for (std::size_t i = 0; i < coloured.size(); ++i) {
    if (coloured[i] == '\x1b')
      i = coloured.find('m', i);
    else
      bare += coloured[i];
  }
  std::string expected;
  for (const std::string& line : status_lines(example(), plain)) expected += line + "\n";
  EXPECT_EQ(bare, expected);
}

TEST(NodeMeant, is_resolved_by_id_prefix_or_address) {
  auto members = example().members;
  members[2].id = NodeId{0xb1b2ffffe5f60718};
  EXPECT_EQ(resolve_node("9f3c1a7be204d856", members), first);
  EXPECT_EQ(resolve_node("9f3c", members), first);
  EXPECT_EQ(resolve_node("localhost:4002", members), second);
  EXPECT_EQ(resolve_node("b1b2c", members), second);
  EXPECT_EQ(resolve_node("0000000000000001", {}), NodeId{1})
      << "expected a full ID to resolve even if the node is no longer a member";
  EXPECT_FALSE(resolve_node("b", members))
      << "expected no match, because a word this short might be a host name, not an ID prefix";
  const std::vector<wire::MemberStatus> hosts{{.id = first, .address = "b1b2:4001"},
                                              {.id = second, .address = "c:4001"},
                                              {.id = NodeId{3}, .address = "c:4002"}};
  EXPECT_EQ(resolve_node("c", hosts), second);
  EXPECT_EQ(resolve_node("b1b2", hosts), first)
      << "expected a host name to take precedence over another node's ID prefix";

  const auto unknown = resolve_node("f", members);
  ASSERT_FALSE(unknown);
  EXPECT_EQ(unknown.error().exit_code, exit_code::no);
  EXPECT_THAT(unknown.error().message, HasSubstr("localhost:4001 (9f3c1a7b)"));
  const auto several = resolve_node("b1b2", members);
  ASSERT_FALSE(several);
  EXPECT_EQ(several.error().exit_code, exit_code::usage);
  EXPECT_THAT(several.error().message, HasSubstr("localhost:4003"));
}

TEST(Terminal, output_has_no_control_sequences_except_colours) {
  testing::internal::CaptureStdout();
  print_line("\x1b[1;32mgoose\x1b[0m \x1b]0;title\x07 \x1b[2J \xc2\x9b 2J \r\x7f ä");
  EXPECT_EQ(testing::internal::GetCapturedStdout(),
            "\x1b[1;32mgoose\x1b[0m ?]0;title? ?[2J ? 2J ?? ä\n");
}

}  // namespace
}  // namespace duckduckgoose::cli
