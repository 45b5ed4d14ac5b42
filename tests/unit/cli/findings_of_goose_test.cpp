#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "health/findings.hpp"
#include "results_example.hpp"

/// Tests for the rules as the goose applies them.
namespace duckduckgoose::cli {
namespace {

using testing::ElementsAre;

/// What the goose b has collected, if c has given it this error.
ProbeResults seen_by_goose(QueryError kind, const std::string& error) {
  ProbeResults results = test::three_nodes();
  results.seed = test::b;
  results.is_from_goose = true;
  test::silence(results.nodes[2], kind, error);
  return results;
}

/// Formats each finding as "CODE: WHAT [HOSTS] COMMAND".
std::vector<std::string> lines_of_goose(const ProbeResults& results) {
  std::vector<std::string> lines;
  for (const wire::Finding& it : diagnose(results)) {
    lines.push_back(it.code + ": " + it.what + " [" + abbreviate_list(it.on) + "] " +
                    it.command.value_or(""));
  }
  return lines;
}

TEST(FindingsOfGoose, never_refer_to_this_machine_or_the_local_node) {
  using enum QueryError;
  for (const QueryError kind :
       {refused, silent, unresolved, stuck, secret_mismatch, bad_response}) {
    EXPECT_THAT(lines_of_goose(seen_by_goose(kind, "failed")),
                ElementsAre(testing::Not(testing::ContainsRegex("this machine|local"))));
  }
}

TEST(FindingsOfGoose, say_where_to_start_a_stopped_node) {
  EXPECT_THAT(
      lines_of_goose(seen_by_goose(QueryError::refused, "refused the connection")),
      ElementsAre("unreachable: c:4001 refused the connection [c] systemctl start duckduckgoose"));
}

TEST(FindingsOfGoose, have_a_node_with_another_secret_fetch_the_right_one) {
  ProbeResults results = seen_by_goose(QueryError::secret_mismatch, "failed");
  EXPECT_THAT(
      lines_of_goose(results),
      ElementsAre(testing::EndsWith("[c] scp -p b:/etc/duckduckgoose/secret /etc/duckduckgoose/")));
  results.nodes[2] = test::answer(test::c, "c:4001");
  results.nodes[1].status->secure = false;
  EXPECT_THAT(
      lines_of_goose(results),
      ElementsAre(testing::EndsWith("[b] scp -p a:/etc/duckduckgoose/secret /etc/duckduckgoose/")));
}

TEST(FindingsOfGoose, name_an_old_copy_although_the_goose_cannot_query_it) {
  ProbeResults results = seen_by_goose(QueryError::bad_response, "is not connected to the goose");
  results.nodes[1].status->members[2].trouble_code = wire::old_copy_code;
  EXPECT_THAT(lines_of_goose(results), ElementsAre(testing::StartsWith("old_copy: c:4001 ")));
  results.nodes[2].error_kind = QueryError::refused;
  EXPECT_THAT(lines_of_goose(results), ElementsAre(testing::StartsWith("unreachable: c:4001 ")));
}

TEST(FindingsOfGoose, do_not_compare_the_workload_of_an_unchecked_node) {
  ProbeResults results = test::three_nodes();
  results.nodes[2].status->fingerprints.reset();
  results.nodes[2].is_unchecked = true;
  EXPECT_THAT(lines_of_goose(results), ElementsAre(testing::StartsWith("unchecked: c:4001 ")));
}

TEST(FindingsOfGoose, grow_linearly_if_many_services_share_an_address) {
  ProbeResults results = test::three_nodes();
  for (int number = 100; number < 300; ++number) {
    const bool is_active = number >= 298;
    results.nodes[number % 2 == 0 ? 0 : 2].diagnostics.runners.push_back(
        {.name = "s" + std::to_string(number),
         .state = is_active ? names::ServiceState::running : names::ServiceState::aside,
         .fingerprints = {"vip=10.0.0.7"}});
  }
  const std::vector<std::string> lines = lines_of_goose(results);
  EXPECT_THAT(lines.front(), testing::ContainsRegex("^name_twice: .* s298 .* s299;"));
  EXPECT_GE(lines.size(), 200U);
  EXPECT_LT(lines.size(), 1000U);
}

}  // namespace
}  // namespace duckduckgoose::cli
