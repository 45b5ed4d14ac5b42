#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <ctime>

#include "cli/commands/commands.hpp"
#include "cli/doctor/merged_history.hpp"

namespace duckduckgoose::cli {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::minutes;
using testing::ElementsAre;

constexpr NodeId n1{0x9f3c1a7be204d856};
constexpr NodeId n2{0xb1b2c3d4e5f60718};
constexpr NodeId n3{0xc1b2c3d4e5f60718};

const wire::WallTime midnight{std::chrono::sys_days{std::chrono::year{2026} / 11 / 24}};

wire::PastTenure tenure(NodeId goose, std::uint64_t term, wire::WallTime from) {
  return {.goose = {.id = goose, .address = "localhost:" + std::to_string(4000 + term)},
          .term = Term{term},
          .token = Token{1795478400116 + term},
          .from = from,
          .gap_ms = 2,
          .cause = "it had to be",
          .cause_code = "handover"};
}

NodeHistory seen_by(NodeId node, std::vector<wire::PastTenure> tenures) {
  return {node, {.cluster_id = ClusterId{1}, .tenures = std::move(tenures)}};
}

/// Returns a copy of `tenure` that was observed to end after `length`.
wire::PastTenure ended(wire::PastTenure tenure, milliseconds length) {
  tenure.lasted_ms = static_cast<std::uint64_t>(length / milliseconds{1});
  tenure.until = tenure.from + length;
  return tenure;
}

TEST(Merged, lists_each_tenure_once_with_the_times_reported_by_its_goose) {
  const auto early = tenure(n1, 1, midnight);
  auto late = tenure(n2, 2, midnight + hours{3});
  auto late_as_first_saw_it = tenure(n2, 2, midnight + hours{2});
  late_as_first_saw_it.because = "kernel update";
  const auto all =
      merge_tenures({seen_by(n1, {late_as_first_saw_it, early}), seen_by(n2, {late})}, late.token);
  ASSERT_EQ(all.size(), 2U);
  EXPECT_EQ(all[0].from, late.from);
  EXPECT_EQ(all[0].because, "kernel update");
  EXPECT_EQ(all[0].until, std::nullopt);
  EXPECT_EQ(all[1].goose.id, n1);
}

// The clock of n2 is 3 h ahead. n1 was the leader for one second, which n2 also observed.
TEST(Merged, never_computes_the_length_of_a_tenure_from_two_different_clocks) {
  const auto of_goose = ended(tenure(n1, 1, midnight), milliseconds{1000});
  const auto of_other = ended(tenure(n1, 1, midnight + hours{3}), milliseconds{999});
  const auto present = tenure(n2, 2, midnight + hours{3});
  const std::vector both{seen_by(n2, {present, of_other}), seen_by(n1, {of_goose})};
  const auto first = merge_tenures(both, present.token).back();
  EXPECT_EQ(first.lasted_ms, 1000U);
  EXPECT_EQ(first.until, midnight + milliseconds{1000});

  auto by_old_programs = both;
  for (NodeHistory& it : by_old_programs) it.history.tenures.back().lasted_ms.reset();
  EXPECT_EQ(merge_tenures(by_old_programs, present.token).back().lasted_ms, 1000U);
}

TEST(Merged, converts_all_times_to_the_local_clock) {
  wire::History ahead{.cluster_id = ClusterId{1},
                      .tenures = {ended(tenure(n2, 2, midnight + hours{3}), milliseconds{5})},
                      .now = midnight + hours{4}};
  const auto shown = to_local_clock(ahead, midnight + hours{1});
  EXPECT_EQ(shown.tenures.front().from, midnight);
  EXPECT_EQ(shown.tenures.front().until, midnight + milliseconds{5});
  EXPECT_EQ(shown.now, std::nullopt);
  ahead.now = midnight + milliseconds{1500};
  EXPECT_EQ(to_local_clock(ahead, midnight).tenures, ahead.tenures)
      << "expected unchanged times, because the clocks differ by less than 2 s";
}

// n2 was the goose and was partitioned. It learns of its successor only when the partition heals.
TEST(Merged, prefers_observed_downtime_to_estimated_downtime) {
  auto as_cut_off_saw_it = tenure(n1, 2, midnight + hours{1});
  as_cut_off_saw_it.lasted_ms = 1;
  as_cut_off_saw_it.gap_ms = 300;
  as_cut_off_saw_it.mark_estimate("gap_ms");
  auto as_witness_saw_it = tenure(n1, 2, midnight);
  as_witness_saw_it.lasted_ms = 5000;
  as_witness_saw_it.gap_ms = 1200;
  auto of_goose = as_witness_saw_it;
  of_goose.gap_ms = 19000;  // the node had just started
  of_goose.mark_estimate("gap_ms");
  const NodeHistory cut_off = seen_by(n2, {as_cut_off_saw_it});
  const NodeHistory goose = seen_by(n1, {of_goose});
  const auto all =
      merge_tenures({cut_off, goose, seen_by(n3, {as_witness_saw_it})}, of_goose.token);
  EXPECT_EQ(all.front().gap_ms, 1200U);
  EXPECT_EQ(all.front().about, std::nullopt);
  const auto without_witness = merge_tenures({goose}, of_goose.token);
  EXPECT_EQ(without_witness.front().gap_ms, 19000U);
  EXPECT_TRUE(without_witness.front().is_estimate("gap_ms"));
}

TEST(Merged, uses_the_longest_duration_that_any_node_observed) {
  const auto whole = ended(tenure(n1, 1, midnight), hours{1});
  auto part = ended(tenure(n1, 1, midnight), minutes{20});
  part.mark_estimate("until");
  part.mark_estimate("lasted_ms");
  const auto next = tenure(n2, 2, midnight + hours{2});
  const auto all =
      merge_tenures({seen_by(n2, {next, part}), seen_by(n3, {next, whole})}, next.token);
  EXPECT_EQ(all.back().lasted_ms, *whole.lasted_ms);
  EXPECT_EQ(all.back().about, std::nullopt);
  const auto alone = merge_tenures({seen_by(n2, {next, part})}, next.token);
  EXPECT_EQ(alone.back().lasted_ms, *part.lasted_ms);
  EXPECT_TRUE(alone.back().is_estimate("lasted_ms"));
}

TEST(Merged, estimates_the_end_of_a_tenure_from_the_start_of_the_next) {
  const auto early = tenure(n1, 1, midnight);
  const auto late = tenure(n2, 2, midnight + hours{3});
  const auto all = merge_tenures({seen_by(n1, {late, early})}, late.token);
  EXPECT_EQ(all[1].until, late.from - milliseconds{2});
  EXPECT_TRUE(all[1].is_estimate("until"));
}

TEST(Merged, estimates_the_downtime_if_all_nodes_were_down) {
  auto early = tenure(n1, 1, midnight);
  early.until = midnight + hours{1};
  auto late = tenure(n2, 2, midnight + hours{3});
  late.gap_ms.reset();
  const auto all = merge_tenures({seen_by(n1, {late, early}), seen_by(n2, {late})}, late.token);
  EXPECT_EQ(all[0].gap_ms, hours{2} / milliseconds{1});
  EXPECT_TRUE(all[0].is_estimate("gap_ms"));
  EXPECT_EQ(all[1].until, early.until);
}

TEST(Merged, ignores_an_end_of_tenure_seen_only_by_a_partitioned_node) {
  const auto present = tenure(n1, 1, midnight);
  const auto cut_off = ended(present, hours{1});
  const std::vector both{seen_by(n1, {present}), seen_by(n3, {cut_off})};
  EXPECT_EQ(merge_tenures(both, present.token).front().until, std::nullopt);
  EXPECT_EQ(merge_tenures(both, std::nullopt).front().until, cut_off.until)
      << "expected the end that n3 saw to be used, because there is no current goose";
}

TEST(Merged, believes_a_loss_of_quorum_unless_another_node_saw_more_of_the_gap) {
  auto by_goose = tenure(n1, 1, midnight);
  by_goose.gap_ms = 26'000;
  auto by_elector = by_goose;
  by_elector.set_quorum_lost(true);
  const auto merged = [&] {
    return merge_tenures({seen_by(n1, {by_goose}), seen_by(n2, {by_elector})}, {}).at(0);
  };
  EXPECT_EQ(merged().cause, "it had to be; the cluster had lost its quorum");
  by_goose.gap_ms = 1000;
  EXPECT_FALSE(merged().quorum_lost);
}

TEST(HistoryText, shows_a_slow_stop_even_if_one_node_has_a_stale_copy_of_the_turn) {
  const auto stale = tenure(n1, 1, midnight);
  auto whole = ended(stale, minutes{2});
  whole.outages = {{.from = *whole.until - milliseconds{32'000}, .slow_stop = true}};
  const auto next = tenure(n2, 2, *whole.until);
  const auto turns =
      merge_tenures({merge_turns({seen_by(n1, {stale}), seen_by(n2, {next, whole})})}, next.token);
  EXPECT_THAT(history_lines(turns, next.from, Colorizer{false}, 200, true).at(1),
              testing::EndsWith("it had to be; it was slow to stop on localhost:4001 (32 s)"));
}

TEST(HistoryText, shows_how_long_a_service_was_failing_on_its_machine) {
  auto turn = tenure(n1, 1, midnight);
  const auto row = [&turn] {
    return history_lines({turn}, midnight + minutes{5}, Colorizer{false}, 200, true).at(1);
  };
  turn.outages = {{.from = midnight, .until = midnight + minutes{1}, .why = "it crashed"}};
  EXPECT_THAT(row(), testing::EndsWith("to be; it then failed here for 60 s: it crashed"));
  turn.outages.push_back({.from = midnight + minutes{3}, .why = "it hung"});
  turn.outages.push_back({.from = midnight + minutes{4}, .slow_stop = true});
  EXPECT_THAT(row(), testing::EndsWith("to be; it then failed here 2 times, for 3 min: it hung"));
}

TEST(HistoryText, shows_one_row_per_tenure_and_marks_estimates) {
  setenv("TZ", "UTC", 1);  // NOLINT(concurrency-mt-unsafe): there is one thread
  tzset();
  auto old = tenure(n1, 1, midnight - hours{3});
  old.until = midnight;
  old.gap_ms.reset();
  old.because = "kernel update";
  const auto now = tenure(n2, 2, midnight + minutes{7});
  EXPECT_THAT(
      history_lines({now, old}, midnight + hours{3} + minutes{9}, Colorizer{false}),
      ElementsAre("GOOSE           TOKEN          FROM                 FOR  GAP   BECAUSE",
                  "localhost:4002  1795478400118  2026-11-24 00:07:00  3 h  2 ms  it had to be",
                  "localhost:4001  1795478400117  2026-11-23 21:00:00  3 h  -     it had to be: "
                  "kernel update"));
  EXPECT_THAT(history_lines({now}, std::nullopt, Colorizer{false}).back(),
              testing::HasSubstr("00:07:00  -    2 ms"))
      << "expected no duration, because the end of the tenure is unknown";
  auto guess = now;
  guess.lasted_ms = 61'000;
  guess.gap_ms = 19'000;
  for (const char* it : {"from", "lasted_ms", "gap_ms"}) guess.mark_estimate(it);
  EXPECT_THAT(history_lines({guess}, std::nullopt, Colorizer{false}).back(),
              testing::HasSubstr("before 2026-11-24 00:07:00  over 61 s  up to 19 s"));
}

TEST(ParsedHistory, keeps_a_lost_quorum_whose_key_the_previous_release_has_dropped) {
  wire::PastTenure tenure{.goose = {.id = NodeId{1}}, .token = Token{2}, .cause = "b:1 was silent"};
  tenure.set_quorum_lost(true);
  wire::PastTenure saved = tenure;
  saved.quorum_lost = false;
  const auto read = wire::parse_history(
      wire::to_json(wire::History{.cluster_id = ClusterId{7},
                                  .tenures = {saved},
                                  .names = {{{.name = "web", .tenures = {saved}}}}}));
  ASSERT_TRUE(read) << read.error().reason;
  EXPECT_EQ(read->tenures.at(0), tenure);
  EXPECT_EQ(read->names.value().at(0).tenures.at(0), tenure);
}

}  // namespace
}  // namespace duckduckgoose::cli
