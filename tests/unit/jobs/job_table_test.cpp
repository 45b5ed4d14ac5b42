#include "jobs/job_table.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <vector>

/// Edge cases of the job table that the simulator's single job does not reach.
namespace duckduckgoose::jobs {
namespace {

using namespace std::chrono_literals;
using enum JobVerdict;

class Jobs : public ::testing::Test {
 protected:
  /// Sends a request that arrives without delay. `token` is that of the job's current lease, if
  /// any.
  JobResponse send(JobRequest request, std::optional<Token> token = {}) {
    if (request.name.empty()) request.name = "backup";
    if (request.period == Duration{0}) request.period = 24h;
    if (request.invocation == 0) request.invocation = ++invocations;
    request.clock = table.clock;
    return table.decide(request, {.token = token, .is_certain = true}, is_disabled);
  }
  /// Starts the next scheduled run, and returns the request that has started its first attempt.
  JobRequest start_run(Duration period = 24h) {
    table.advance(period);
    const JobRequest request{
        .period = period, .run = send({.period = period}).run, .token = Token{invocations}};
    EXPECT_EQ(send(request, request.token).verdict, start);
    return request;
  }
  void finish(JobRequest request, std::uint8_t exit_code) {
    request.exit_code = exit_code;
    EXPECT_EQ(send(request, request.token).verdict, finished);
  }
  [[nodiscard]] bool is_failing(std::optional<Token> token = {}, bool is_awaited = false) const {
    return table.jobs.front().is_failing(table.clock, {token, true}, is_awaited);
  }
  [[nodiscard]] RunState state() const {
    return table.jobs.front().state(table.clock, {.is_certain = true});
  }

  JobTable table;
  std::uint64_t invocations = 0;
  bool is_disabled = false;
};

TEST_F(Jobs, window_for_joining_a_run_is_half_the_period_and_at_most_an_hour) {
  for (const auto& [period, window] : {std::pair<Duration, Duration>{1min, 30s}, {24h, 1h}}) {
    table = {};
    const std::uint64_t run = send({.period = period}).run;
    table.advance(window);
    EXPECT_EQ(send({.period = period}).run, run);
    table.advance(1ms);
    EXPECT_EQ(send({.period = period, .age = 1ms}).run, run)
        << "expected the invocation to join the run, because it began within the window";
    EXPECT_GT(send({.period = period}).run, run);
  }
}

TEST_F(Jobs, machine_that_joined_a_lost_run_is_not_mistaken_for_a_retry_of_the_next) {
  static_cast<void>(send({}));
  table.advance(24h);
  const JobTable stale_copy = table;
  const JobRequest after_lost_run{.after = send({}).run, .previous = table.clock};
  table = stale_copy;
  table.advance(24h);
  const std::uint64_t next = send({}).run;
  EXPECT_EQ(send(after_lost_run).run, next);
}

TEST_F(Jobs, resending_a_retry_request_creates_only_one_run) {
  const JobRequest retry{.invocation = 99, .after = send({}).run, .previous = table.clock};
  EXPECT_EQ(send(retry).run, retry.after + 1);
  EXPECT_EQ(send(retry).run, retry.after + 1);
}

TEST_F(Jobs, delayed_request_does_not_create_a_run) {
  const JobRequest late{.name = "backup", .period = 24h, .clock = table.clock - 2s};
  EXPECT_EQ(table.decide(late, {}).verdict, stale);
  EXPECT_TRUE(table.jobs.empty());
}

TEST_F(Jobs, full_table_refuses_new_jobs_but_accepts_existing_ones) {
  for (std::size_t i = 0; i < jobs_max; ++i)
    ASSERT_EQ(send({.name = "job" + std::to_string(i)}).verdict, waiting);
  EXPECT_EQ(send({.name = "other"}).verdict, refused);
  table.advance(24h);
  EXPECT_EQ(send({.name = "job0"}).verdict, waiting);
  table.advance(retention_min);
  EXPECT_EQ(send({.name = "other"}).verdict, waiting)
      << "expected the new job to be accepted, because the unused jobs have expired";
}

TEST_F(Jobs, job_with_a_long_period_is_kept_for_three_periods) {
  static_cast<void>(send({.period = std::chrono::days{30}}));
  EXPECT_FALSE(table.jobs.front().is_unused(table.clock + std::chrono::days{90}));
  EXPECT_TRUE(table.jobs.front().is_unused(table.clock + std::chrono::days{91}));
}

TEST_F(Jobs, forgotten_job_does_not_reuse_run_numbers) {
  const std::uint64_t run = send({}).run;
  table.advance(retention_min + 1h);
  const std::uint64_t next = send({.after = run}).run;
  EXPECT_EQ(send({.after = run}).run, next)
      << "expected the second machine to join the run that the first one created";
}

TEST_F(Jobs, hourly_job_is_failing_from_one_failed_run_until_a_run_succeeds) {
  finish(start_run(1h), 1);
  EXPECT_TRUE(is_failing());
  const JobRequest next = start_run(1h);
  EXPECT_TRUE(is_failing(next.token));
  finish(next, 0);
  EXPECT_FALSE(is_failing());
}

TEST_F(Jobs, frequent_job_is_failing_only_after_two_failed_runs_in_a_row) {
  for (const std::uint8_t exit_code : std::array<std::uint8_t, 3>{1, 0, 1}) {
    finish(start_run(59min), exit_code);
    EXPECT_FALSE(is_failing());
  }
  for (int i = 0; i < 3; ++i) {
    finish(start_run(59min), 1);
    EXPECT_TRUE(is_failing());
  }
  EXPECT_EQ(table.jobs.front().failures, failures_max);
}

TEST_F(Jobs, interrupted_run_counts_once_no_further_attempt_can_follow) {
  const JobRequest attempt = start_run();
  EXPECT_FALSE(is_failing()) << "a late machine can still join the run";
  table.advance(2h);
  EXPECT_FALSE(is_failing(attempt.token));
  EXPECT_FALSE(is_failing({}, true));
  EXPECT_TRUE(is_failing());
}

TEST_F(Jobs, run_counts_immediately_after_its_third_interruption) {
  JobRequest attempt = start_run();
  for (const Token token : {Token{100}, Token{101}}) {
    attempt.token = token;
    ASSERT_EQ(send(attempt, token).verdict, start);
  }
  EXPECT_FALSE(is_failing(attempt.token));
  EXPECT_TRUE(is_failing({}, true));
}

TEST_F(Jobs, missed_run_counts_unless_its_service_was_disabled) {
  for (const bool it : {true, true, false}) {
    is_disabled = it;
    static_cast<void>(send({.service = "db"}));
    EXPECT_FALSE(is_failing());
    EXPECT_FALSE(table.jobs.front().is_failing(table.clock + 24h, {}, false))
        << "a new goose has not yet heard from the invocations";
    table.advance(24h);
    EXPECT_EQ(is_failing(), !it);
  }
}

TEST_F(Jobs, missed_run_does_not_count_if_its_record_does_not_say_whether_it_is_excused) {
  static_cast<void>(send({}));
  table.advance(2h);
  ASSERT_TRUE(is_failing());
  table.jobs.front().excused.reset();
  EXPECT_FALSE(is_failing());
  table.advance(22h);
  static_cast<void>(send({}));
  EXPECT_FALSE(is_failing());
}

TEST_F(Jobs, run_without_a_program_has_failed_unless_another_machine_starts_it) {
  finish(start_run(), 0);
  EXPECT_EQ(send({.start_error = 127}).verdict, finished);
  EXPECT_EQ(state(), RunState::succeeded);
  table.advance(24h);
  const JobRequest attempt{.run = send({.start_error = 127}).run, .token = Token{100}};
  EXPECT_EQ(state(), RunState::failed);
  EXPECT_FALSE(is_failing());
  EXPECT_TRUE(table.jobs.front().is_failing(table.clock + 2h, {.is_certain = true}, false));
  ASSERT_EQ(send(attempt, attempt.token).verdict, start);
  static_cast<void>(send({.start_error = 127}, attempt.token));
  EXPECT_EQ(table.jobs.front().start_error, std::nullopt);
}

TEST_F(Jobs, superseded_attempt_counts_as_a_success_but_does_not_finish_the_run) {
  const std::uint64_t run = send({}).run;
  ASSERT_EQ(send({.run = run, .token = Token{1}}, Token{1}).verdict, start);
  ASSERT_EQ(send({.run = run, .token = Token{2}}, Token{2}).attempt, 2);
  EXPECT_NE(send({.run = run, .token = Token{1}, .exit_code = 0}, Token{2}).why, "");
  EXPECT_EQ(send({.run = run}, Token{2}).verdict, running);
  EXPECT_EQ(table.jobs.front().succeeded, table.clock);
}

TEST_F(Jobs, repeated_report_of_a_success_changes_nothing) {
  const std::uint64_t run = send({}).run;
  ASSERT_EQ(send({.run = run, .token = Token{1}}, Token{1}).verdict, start);
  ASSERT_EQ(send({.run = run, .token = Token{2}}, Token{2}).verdict, start);
  for (const Token token : {Token{1}, Token{2}}) {
    table.advance(1min);
    static_cast<void>(send({.age = 1min, .run = run, .token = token, .exit_code = 0}));
    EXPECT_EQ(table.jobs.front().succeeded, table.clock);
    const std::vector<JobRecord> before = table.jobs;
    table.advance(2s);
    static_cast<void>(send({.age = 1min + 2s, .run = run, .token = token, .exit_code = 0}));
    EXPECT_EQ(table.jobs, before);
  }
}

TEST_F(Jobs, one_fast_clock_makes_the_next_run_due_but_does_not_expire_the_job) {
  const std::uint64_t run = send({}).run;
  table.advance(std::chrono::days{60});
  table.limit_clock_lead(std::chrono::days{60});
  EXPECT_FALSE(table.jobs.front().is_unused(table.clock));
  EXPECT_GT(send({.age = 1h}).run, run);
}

TEST_F(Jobs, one_slow_clock_does_not_delay_the_next_run) {
  const std::uint64_t run = send({}).run;
  table.advance(24h);
  table.limit_clock_lead(std::chrono::days{60});
  EXPECT_GT(send({}).run, run);
}

TEST_F(Jobs, second_invocation_by_one_machine_within_the_window_is_flagged_as_early) {
  const JobResponse first = send({});
  table.advance(10min);
  EXPECT_TRUE(send({.after = first.run, .previous = first.clock}).early);
}

TEST_F(Jobs, regular_schedule_is_not_flagged_as_early_even_across_daylight_saving_changes) {
  struct Schedule {
    Duration period;
    std::vector<Duration> gaps;
  };
  // If a job is due in the hour that daylight saving time skips, Debian's cron runs it at the end
  // of that hour.
  for (const Schedule& it :
       {Schedule{24h, {24h, 23h, 24h, 25h, 23h + 30min, 23h + 30min, 72h}},
        Schedule{2h, {2h, 3h, 2h, 1h + 30min, 1h + 30min}}, Schedule{1h, {1h, 1h, 2h}}}) {
    table = {};
    std::array<JobResponse, 3> machines{};
    for (const Duration gap : it.gaps) {
      table.advance(gap - 30s);
      std::ranges::rotate(machines, machines.begin() + 1);  // another machine is first
      for (JobResponse& last : machines) {
        table.advance(10s);
        last = send({.period = it.period, .after = last.run, .previous = last.clock});
        EXPECT_FALSE(last.early);
      }
      EXPECT_EQ(machines.front().run, machines.back().run);
    }
  }
}

TEST_F(Jobs, only_one_machine_reports_each_skipped_run) {
  ASSERT_EQ(send({.run = send({}).run, .token = Token{1}}, Token{1}).verdict, start);
  for (const std::uint64_t first : {1U, 2U}) {
    table.advance(24h);
    EXPECT_FALSE(send({.now = true, .node = NodeId{3}}, Token{1}).quiet);
    EXPECT_FALSE(send({.node = NodeId{first}}, Token{1}).quiet);
    const JobResponse other = send({.node = NodeId{3}}, Token{1});
    EXPECT_TRUE(other.verdict == skipped && other.quiet);
    EXPECT_FALSE(send({.node = NodeId{first}}, Token{1}).quiet)
        << "expected the first machine to still report the skip, in case a response was lost";
  }
}

TEST_F(Jobs, notes_stay_with_the_attempt_that_reported_them) {
  const std::uint64_t run = send({}).run;
  ASSERT_EQ(send({.run = run, .token = Token{2}}, Token{2}).verdict, start);
  const JobRequest result{.run = run, .token = Token{2}, .exit_code = 0};
  JobRequest notes = result;
  notes.killed = "gzip";
  notes.service_down = true;
  const JobRequest earlier{.run = run, .token = Token{1}, .exit_code = 0, .killed = "tar"};
  for (const JobRequest& it : {result, earlier, notes, result}) send(it);
  EXPECT_EQ(table.jobs.front().killed, "gzip");
  EXPECT_TRUE(table.jobs.front().service_down);
  table.advance(24h);
  ASSERT_GT(send({}).run, run);
  send(notes);
  EXPECT_EQ(table.jobs.front().killed, "");
  EXPECT_FALSE(table.jobs.front().service_down);
}

TEST_F(Jobs, next_run_waits_while_the_last_attempt_is_in_doubt) {
  const std::uint64_t run = send({}).run;
  ASSERT_EQ(send({.run = run, .token = Token{1}}, Token{1}).verdict, start);
  table.advance(24h);
  const JobRequest next{.name = "backup", .period = 24h, .clock = table.clock};
  EXPECT_EQ(table.decide(next, {.token = Token{1}}).verdict, unconfirmed);
  EXPECT_GT(send({}).run, run);
}

}  // namespace
}  // namespace duckduckgoose::jobs
