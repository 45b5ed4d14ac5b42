#include <gmock/gmock.h>

#include "machine.hpp"

/// What a runner says when DUCK_GRACE does not fit into its lease. Machine's election timeout is 2
/// s.
namespace duckduckgoose::runner::testing {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

std::size_t grace_warnings(const Machine& it) {
  std::size_t count = 0;
  for (std::size_t at = 0; (at = it.log.find("DUCK_GRACE", at)) != std::string::npos; ++at) ++count;
  return count;
}

TEST(Grace, is_reported_once_if_it_is_cut_and_the_service_still_starts) {
  Machine it{[](auto& workload) { workload.grace = 5s; }};
  it.give(7);
  it.until_runs();
  it.run_for(1min);
  EXPECT_THAT(it.report.notes, ElementsAre(AllOf(HasSubstr("is 5s"), HasSubstr("limited to 1s"),
                                                 HasSubstr("set DUCK_TAKEOVER_DELAY"))));
  EXPECT_EQ(grace_warnings(it), 1U) << it.log;
  EXPECT_EQ(it.report.state, names::ServiceState::running);
  EXPECT_EQ(it.trouble, "") << "expected only a note, because trouble fails `status --all`";
}

// A spare assumes the default election timeout of 1 s, into which this grace period does not fit.
TEST(Grace, is_not_reported_if_it_fits) {
  Machine it{[](auto& workload) { workload.grace = 1s; }};
  it.run_for(5s);
  it.give(7);
  it.until_runs();
  it.run_for(5s);
  EXPECT_THAT(it.report.notes, IsEmpty());
  EXPECT_EQ(grace_warnings(it), 0U) << it.log;
}

// The keeper shortens the grace period immediately, but lengthens it only for the next turn.
TEST(Grace, note_appears_with_a_shorter_election_timeout_and_stays_until_the_next_turn) {
  Machine it{[](auto& workload) { workload.grace = 1s; }};
  it.give(7);
  it.until_runs();
  it.told.promise = 1s;
  it.until([&] { return !it.report.notes.empty(); });
  EXPECT_EQ(grace_warnings(it), 1U);
  it.told.promise = 2s;
  it.run_for(5s);
  EXPECT_THAT(it.report.notes, ElementsAre(HasSubstr("stays limited to 500ms until")));
  it.revoke();
  it.until([&] { return it.report.notes.empty(); });
  it.told.end = false;
  it.give(8);
  it.until_runs();
  it.run_for(5s);
  EXPECT_THAT(it.report.notes, IsEmpty());
}

TEST(Grace, is_reported_with_a_takeover_delay_only_if_that_is_too_short) {
  for (const Duration delay : {2s, 5s}) {
    Machine it{[&](auto& workload) {
      workload.grace = 5s;
      workload.takeover_delay = delay;
    }};
    it.give(7);
    it.until_runs();
    it.run_for(5s);
    if (delay == 5s) {
      EXPECT_THAT(it.report.notes, IsEmpty());
    } else {
      EXPECT_THAT(it.report.notes, ElementsAre(AllOf(HasSubstr("DUCK_TAKEOVER_DELAY adds only 2s"),
                                                     Not(HasSubstr("set DUCK_TAKEOVER_DELAY")))));
    }
  }
}

TEST(Grace, is_reported_despite_a_takeover_delay_if_the_command_uses_the_library) {
  Machine it{[](auto& workload) {
    workload.grace = 5s;
    workload.takeover_delay = 5s;
  }};
  it.runner.kill_both();
  it.runner.settings.uses_library = true;
  it.runner.start();
  it.give(7);
  it.until_runs();
  it.run_for(5s);
  EXPECT_THAT(it.report.notes, ElementsAre(HasSubstr("DUCK_TAKEOVER_DELAY does not help")));
}

}  // namespace
}  // namespace duckduckgoose::runner::testing
