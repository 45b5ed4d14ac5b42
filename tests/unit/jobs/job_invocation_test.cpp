#include "jobs/job_invocation.hpp"

#include <gtest/gtest.h>

/// How JobInvocation handles responses that rarely or never occur in the simulator.
namespace duckduckgoose::jobs {
namespace {

using namespace std::chrono_literals;
using Kind = JobInvocation::Kind;

class Invocation : public ::testing::Test {
 protected:
  void begin(Kind kind, Duration period = 24h) {
    invocation = JobInvocation{"backup", period, 6, now, kind};
    take(invocation.on_connected(now));
  }
  void take(const JobInvocation::Effects& it) {
    effects = it;
    if (it.send) request = *it.send;
  }
  void respond(JobResponse response) {
    response.number = request.number;
    response.clock = 1000h;
    take(invocation.on_response(now, response));
  }
  void wait_for(Duration time) { take(invocation.on_timer(now += time)); }
  void get_lease() {
    respond({.verdict = JobVerdict::waiting, .run = 1});
    take(invocation.on_lease(now, Token{1}));
  }
  void run_until_saving() {
    begin(Kind::scheduled);
    get_lease();
    respond({.verdict = JobVerdict::start, .run = 1, .attempt = 1});
    ASSERT_EQ(effects.permit, Token{1});
    take(invocation.on_exit(now, 0));
  }

  Instant now{1h};
  JobInvocation invocation{"backup", 24h, 6, now};
  JobInvocation::Effects effects;
  JobRequest request;  ///< The most recently sent request.
};

TEST_F(Invocation, releases_the_lease_if_the_machine_is_cordoned_before_the_job_starts) {
  begin(Kind::scheduled);
  get_lease();
  EXPECT_FALSE(effects.give_back);
  respond({.verdict = JobVerdict::waiting, .run = 1});
  EXPECT_TRUE(effects.give_back);
}

TEST_F(Invocation, keeps_reporting_its_result_until_the_goose_has_saved_it) {
  run_until_saving();
  respond({.verdict = JobVerdict::unconfirmed});
  EXPECT_FALSE(effects.outcome);
  wait_for(1s);
  ASSERT_TRUE(effects.send);
  respond({.verdict = JobVerdict::finished, .run = 1});
  EXPECT_EQ(effects.outcome, JobVerdict::finished);
}

TEST_F(Invocation, stops_reporting_to_a_goose_that_does_not_support_jobs) {
  run_until_saving();
  respond({.verdict = JobVerdict::refused, .why = "too old"});
  EXPECT_EQ(effects.outcome, JobVerdict::unconfirmed);
}

TEST_F(Invocation, gives_others_a_head_start_of_at_most_5_s_or_a_quarter_of_the_window) {
  for (const auto& [period, head_start] : {std::pair<Duration, Duration>{24h, 5s}, {8s, 1s}}) {
    begin(Kind::scheduled, period);
    respond({.verdict = JobVerdict::waiting, .run = 1, .yields = true});
    EXPECT_FALSE(effects.must_compete);
    wait_for(head_start - 1ms);
    EXPECT_FALSE(effects.must_compete);
    EXPECT_EQ(effects.wake_at, now + 1ms);
    wait_for(1ms);
    EXPECT_TRUE(effects.must_compete);
  }
}

TEST_F(Invocation, that_is_tied_to_a_service_does_not_give_other_machines_a_head_start) {
  begin(Kind::with_service);
  respond({.verdict = JobVerdict::waiting, .run = 1, .yields = true});
  EXPECT_TRUE(effects.must_compete);
}

TEST_F(Invocation, with_the_now_option_starts_a_new_run_instead_of_joining_an_existing_one) {
  begin(Kind::now);
  const std::uint64_t first = request.invocation;
  respond({.verdict = JobVerdict::waiting, .run = 1, .attempt = 1});
  ASSERT_TRUE(effects.send);
  EXPECT_FALSE(effects.must_compete);
  EXPECT_EQ(request.run, 0U);
  EXPECT_NE(request.invocation, first);
  respond({.verdict = JobVerdict::waiting, .run = 2});
  EXPECT_TRUE(effects.must_compete);
}

TEST_F(Invocation, with_the_now_option_gives_up_after_30_s_without_a_response) {
  begin(Kind::now);
  wait_for(JobInvocation::now_timeout);
  EXPECT_EQ(effects.outcome, JobVerdict::unconfirmed);
}

}  // namespace
}  // namespace duckduckgoose::jobs
