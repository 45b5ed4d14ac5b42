#include "cli/doctor/status_all.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <set>

#include "health/findings.hpp"
#include "os/exit_code.hpp"
#include "results_example.hpp"

namespace duckduckgoose::cli {
namespace {

using testing::Contains;
using testing::Each;
using testing::HasSubstr;
using testing::Not;
using testing::ResultOf;
using testing::StartsWith;

constexpr std::uint64_t now_ms = 1'795'478'448'000;
const PageFormat page{.unix_ms = now_ms};

std::vector<std::string> lines_for(const ProbeResults& results) {
  return status_all_lines(results, diagnose(results), page);
}

/// The lines between the first two blank lines.
std::vector<std::string> findings_among(const std::vector<std::string>& lines) {
  const auto begin = std::ranges::find(lines, "") + 1;
  return {begin, std::find(begin, lines.end(), "")};
}

TEST(StatusAllText, begins_with_the_goose_and_why_it_was_elected) {
  const auto lines = lines_for(test::three_nodes());
  ASSERT_EQ(lines.size(), 10U);
  EXPECT_THAT(lines[0], StartsWith("GOOSE  b:4001  since 20"));
  EXPECT_THAT(lines[0], HasSubstr(" (48 s ago)"));
  EXPECT_EQ(lines[1], "because a:4001 handed over to b:4001");
  EXPECT_EQ(lines[2], "3 of 3 voters, survives 1 failure; goose recognised by 3 of 3 nodes");
  EXPECT_EQ(lines[4], "nothing is wrong");
  EXPECT_EQ(lines[6], "  NODE    ROLE   ITS GOOSE  VERSION");
  EXPECT_EQ(lines[7], "* a:4001  duck   b:4001     0.2.0");
  EXPECT_EQ(lines[8], "  b:4001  goose  b:4001     0.2.0");
}

// Node a has lost its connection to the goose, b, and the CLI cannot query b either.
TEST(StatusAllText, reports_the_lowest_fault_tolerance_of_any_node_with_a_quorum) {
  ProbeResults results = test::three_nodes();
  test::silence(results.nodes[1], QueryError::silent, "does not answer");
  wire::Status& cut = *results.nodes[0].status;
  cut.goose.reset();
  cut.voters_connected = 2;
  cut.tolerates = 0;
  EXPECT_EQ(lines_for(results)[2],
            "2 of 3 voters, cannot survive a failure; goose recognised by 1 of 3 nodes");
  cut.voters_connected = 1;
  EXPECT_EQ(lines_for(results)[2],
            "3 of 3 voters, survives 1 failure; goose recognised by 1 of 3 nodes")
      << "expected node a's view to be ignored, because a has no quorum";
}

TEST(StatusAllText, does_not_rely_on_a_voter_whose_disk_hangs) {
  ProbeResults results = test::three_nodes();
  results.nodes[2].diagnostics.pending_write_ms = 59'999;
  EXPECT_THAT(lines_for(results)[2], HasSubstr("survives 1 failure"));
  results.nodes[2].diagnostics.pending_write_ms = 60'000;
  EXPECT_THAT(lines_for(results)[2], StartsWith("3 of 3 voters, cannot survive a failure"));
  results.nodes[1].status->members[2].voter = false;
  EXPECT_THAT(lines_for(results)[2], HasSubstr("survives 1 failure"));
  results.nodes[0].diagnostics.pending_write_ms = 60'000;
  results.nodes[1].diagnostics.pending_write_ms = 60'000;
  EXPECT_THAT(lines_for(results)[2], HasSubstr("cannot survive a failure"));
}

TEST(StatusAllText, says_how_to_test_a_spare_on_which_the_service_has_failed) {
  ProbeResults results = test::three_nodes();
  const wire::RunnerStatus spare{
      .name = "mail", .state = names::ServiceState::waiting, .fingerprints = {"kind=command"}};
  results.nodes[0].diagnostics.runners = results.nodes[2].diagnostics.runners = {spare};
  wire::RunnerStatus& failed = results.nodes[2].diagnostics.runners[0];
  failed.why = "it failed";
  EXPECT_EQ(collect_notes(results).at(0).what,
            "c:4001 reports for service mail: it failed; to test this spare, run `duckduckgoose "
            "handover --name mail --to c:4001`");
  failed.state = names::ServiceState::aside;
  failed.unready = true;
  EXPECT_EQ(collect_notes(results).at(0).what, "c:4001 reports for service mail: it failed");
}

TEST(StatusAllText, has_a_finding_only_if_every_spare_failed_during_a_planned_move) {
  ProbeResults results = test::three_nodes();
  const auto codes_with = [&results](std::optional<Token> on_b, std::optional<Token> on_c) {
    const wire::RunnerStatus spare{.name = "mail",
                                   .state = names::ServiceState::waiting,
                                   .why = "it failed",
                                   .fingerprints = {"kind=command"}};
    for (ProbedNode& it : results.nodes) it.diagnostics.runners = {spare};
    wire::RunnerStatus& active = results.nodes[0].diagnostics.runners[0];
    active.state = names::ServiceState::running;
    active.left_token = Token{4};
    active.returned_token = Token{7};
    results.nodes[1].diagnostics.runners[0].failed_token = on_b;
    results.nodes[2].diagnostics.runners[0].failed_token = on_c;
    std::vector<std::string> codes;
    for (const wire::Finding& it : diagnose(results)) codes.push_back(it.code);
    for (const wire::Finding& it : collect_notes(results)) codes.push_back(it.code);
    return std::set<std::string>{codes.begin(), codes.end()};
  };
  EXPECT_THAT(codes_with(Token{5}, Token{6}), testing::ElementsAre("name_unhealthy"));
  for (const std::optional<Token> it : {std::optional<Token>{}, {Token{3}}, {Token{8}}})
    EXPECT_THAT(codes_with(Token{5}, it), testing::ElementsAre("settings"));
}

TEST(StatusAllText, reports_holds_on_a_name_only_if_the_cluster_does_not_know_it) {
  ProbeResults results = test::three_nodes();
  results.nodes[1].diagnostics.unknown_holds = {"mail"};
  EXPECT_EQ(diagnose(results).at(0).code, "name_unknown");
  results.nodes[0].diagnostics.runners = {{.name = "mail", .state = names::ServiceState::running}};
  EXPECT_TRUE(diagnose(results).empty());
}

TEST(StatusAllText, lists_failed_and_missed_jobs_before_other_notes) {
  ProbeResults results = test::three_nodes();
  results.nodes[0].diagnostics.notes = {{.what = "a risk"}};
  results.jobs = std::vector<wire::JobStatus>{
      {.name = "archive", .exit_code = 0, .killed = "gpg-agent"},
      {.name = "audit", .state = jobs::RunState::interrupted},
      {.name = "backup", .state = jobs::RunState::failed, .exit_code = 1}};
  std::vector<std::string> codes;
  for (const wire::Finding& it : collect_notes(results)) codes.push_back(it.code);
  EXPECT_THAT(codes, testing::ElementsAre("job_failed", "job_missed", "settings", "job_in_doubt"));
}

TEST(StatusAllText, reports_a_failing_job_as_a_finding_instead_of_a_note) {
  using enum jobs::RunState;
  ProbeResults results = test::three_nodes();
  results.jobs = std::vector<wire::JobStatus>{
      {.name = "audit", .state = running, .attempts = 1, .failing = true},
      {.name = "backup", .state = failed, .attempts = 1, .exit_code = 1, .failing = true}};
  EXPECT_TRUE(collect_notes(results).empty());
  const auto findings = diagnose(results);
  ASSERT_EQ(findings.size(), 2U);
  EXPECT_THAT(findings[0].what, testing::HasSubstr("audit has not succeeded since a failed run"));
  EXPECT_THAT(findings[1].what, testing::ContainsRegex("exit code 1.*`--now`.*Remove a job"));
}

TEST(StatusAllText, summarises_goose_changes_in_the_last_24_hours) {
  ProbeResults results = test::three_nodes();
  const wire::WallTime now{std::chrono::milliseconds{now_ms}};
  const auto began = [&](std::chrono::hours ago, std::uint64_t gap_ms) {
    return wire::PastTenure{.goose = {.id = test::a, .address = "a:4001"},
                            .from = now - ago,
                            .gap_ms = gap_ms,
                            .cause = "",
                            .cause_code = ""};
  };
  using std::chrono::hours;
  results.tenures = {began(hours{2}, 300), began(hours{23}, 1200), began(hours{25}, 9000)};
  EXPECT_EQ(lines_for(results)[3],
            "2 goose changes in 24 h, 1.5 s without a goose; see `duckduckgoose history`");
  results.tenures[1].mark_estimate("gap_ms");
  EXPECT_THAT(lines_for(results)[3], HasSubstr(", up to 1.5 s without a goose"));
  results.tenures.erase(results.tenures.begin(), results.tenures.begin() + 2);
  EXPECT_EQ(lines_for(results)[3], "no goose changes in the last 24 h");
  results.tenures.assign(100, began(hours{2}, 300));
  EXPECT_THAT(lines_for(results)[3], HasSubstr("at least 100 goose changes in 24 h; see"));
}

TEST(StatusAllText, shows_each_finding_with_the_command_that_fixes_it) {
  ProbeResults results = test::three_nodes();
  test::silence(results.nodes[2], QueryError::refused, "refused the connection");
  const auto lines = lines_for(results);
  EXPECT_THAT(findings_among(lines),
              testing::ElementsAre("1. c:4001 refused the connection",
                                   "   on c, run: systemctl start duckduckgoose"));
  EXPECT_EQ(lines.back(), "  c:4001  refused the connection");
}

TEST(StatusAllText, has_at_most_ten_lines_about_findings) {
  const ProbeResults results = test::three_nodes();
  const std::string long_sentence(79, 'x');
  for (const std::size_t count : {6U, 30U}) {
    for (const std::string& what : {std::string{"trouble"}, "trouble " + long_sentence}) {
      const std::vector<wire::Finding> findings(count, {.what = what, .command = "mend"});
      const auto lines = findings_among(status_all_lines(results, findings, page));
      EXPECT_LE(lines.size(), 10U);
      EXPECT_GE(lines.size(), 7U);
      EXPECT_THAT(lines.back(), StartsWith("and "));
    }
  }
}

TEST(StatusAllText, never_truncates_a_list_to_omit_a_single_finding_or_note) {
  ProbeResults results = test::three_nodes();
  std::vector<wire::Finding> findings;
  for (int i = 0; i < 8; ++i) {
    findings.push_back({.what = "trouble " + std::string(79, 'x'), .command = "mend"});
    results.nodes[0].diagnostics.notes.push_back({std::nullopt, "risk " + std::to_string(i)});
    EXPECT_THAT(status_all_lines(results, findings, page), Each(Not(StartsWith("and 1 more"))));
  }
}

TEST(StatusAllText, fits_in_80_columns) {
  ProbeResults results = test::three_nodes();
  std::string words;
  for (int i = 0; i < 99; ++i) words += "word ";
  results.nodes[1].status->cause = results.nodes[0].status->vip_trouble.emplace(words);
  test::silence(results.nodes[2], QueryError::bad_response, words);
  const auto lines = lines_for(results);
  EXPECT_THAT(lines, Each(ResultOf(display_width, testing::Le(80U))));
  EXPECT_THAT(findings_among(lines), Contains(testing::EndsWith(" ...")));
}

TEST(StatusAllText, truncates_a_large_cluster_but_keeps_the_goose_and_failed_nodes) {
  ProbeResults results = test::three_nodes();
  for (std::uint64_t i = 1; i <= 200; ++i) {
    results.nodes.push_back(test::answer(NodeId{i}, "n" + std::to_string(i) + ":4001"));
  }
  test::silence(results.nodes.back(), QueryError::refused, "refused the connection");
  const auto lines = lines_for(results);
  EXPECT_LE(lines.size(), 24U) << "expected the output to fit in a 24-line terminal";
  EXPECT_THAT(lines, Contains(StartsWith("  b:4001")));
  EXPECT_THAT(lines, Contains(StartsWith("* a:4001")));
  EXPECT_THAT(lines, Contains("  n200:4001  refused the connection"));
  EXPECT_THAT(lines.back(), StartsWith("  and 194 more; "));
}

// A malicious node must not be able to inject lines or hide other output.
TEST(StatusAllText, strips_control_characters_from_node_responses) {
  ProbeResults results = test::three_nodes();
  results.nodes[1].status->cause = "it\n1. lies\x1b[8m";
  results.nodes[0].status->version = "\x1b[2J";
  results.nodes[0].status->vip_trouble = "\x1b[1A\r";
  test::silence(results.nodes[2], QueryError::bad_response, "said \"\n\x9b\"");
  EXPECT_THAT(lines_for(results), Each(Not(testing::ContainsRegex("[\n\r\x1b]"))));
}

TEST(StatusAllText, headline_and_exit_code_distinguish_no_goose_from_no_response) {
  ProbeResults results = test::three_nodes();
  for (ProbedNode& it : results.nodes) {
    it.status->goose.reset();
    it.status->mode = wire::Mode::duck;
  }
  EXPECT_THAT(lines_for(results).front(), StartsWith("NO GOOSE  since "));
  EXPECT_EQ(status_all_exit_code(results, {}), exit_code::try_again);
  for (ProbedNode& it : results.nodes) test::silence(it, QueryError::refused, "refused");
  EXPECT_EQ(lines_for(results).front(), "NO ANSWER  from any of 3 nodes");
  EXPECT_EQ(status_all_exit_code(results, {}), exit_code::no_node);
}

TEST(StatusAllText, exit_code_is_nonzero_if_there_are_findings) {
  const ProbeResults results = test::three_nodes();
  EXPECT_EQ(status_all_exit_code(results, {}), exit_code::success);
  EXPECT_EQ(status_all_exit_code(results, {{.code = "other_version"}}), exit_code::no);
}

TEST(StatusAllText, json_is_one_line_and_embeds_the_raw_responses) {
  ProbeResults results = test::three_nodes();
  results.nodes.erase(results.nodes.begin());
  results.seed = test::b;
  test::silence(results.nodes[1], QueryError::refused, "refused");
  results.nodes[0].body = "{\n}\n";
  EXPECT_EQ(status_all_json(results, diagnose(results)),
            R"({"goose":{"id":"b1b2c3d4e5f60718","address":"b:4001"},"findings":[{"code":)"
            R"("unreachable","nodes":["c:4001"],"what":"c:4001 refused","on":["c"],"command":)"
            R"("systemctl start duckduckgoose"}],"notes":[],"nodes":[{"address":"b:4001",)"
            R"("status":{ }},{"address":"c:4001","error":"refused"}]})");
}

}  // namespace
}  // namespace duckduckgoose::cli
