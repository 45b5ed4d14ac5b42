#include "checked_service.hpp"

/// When a runner warns, and who can read the warning.
namespace duckduckgoose::runner::testing {
namespace {

TEST(RunnerWarning, quotes_a_command_in_the_log_but_not_in_the_report) {
  Machine it{[](auto& workload) { workload.warn_of_command("CMD", "cannot find s3cret"); }};
  it.run_for(1s);
  EXPECT_THAT(it.log, ::testing::HasSubstr("CMD: cannot find s3cret"));
  EXPECT_THAT(
      it.report.notes,
      ::testing::ElementsAre("CMD: the shell cannot run it as written; see that machine's log"));
}

TEST(RunnerWarning, about_an_unreachable_store_is_not_delayed) {
  CheckedService it{{.has_store = true}};
  it.log.clear();
  it.store.cut_off = {1};
  ASSERT_TRUE(it.cluster.run_until([&] { return it.log.contains("waiting for a response"); }, 20s));
  EXPECT_THAT(it.log, ::testing::ContainsRegex("level=warn[^\n]*waiting for a response"));
}

TEST(RunnerWarning, about_the_service_file_comes_and_goes_with_one_check_a_minute) {
  Machine it;
  it.stop();
  it.run_for(5s);
  int checks = 0;
  it.runner.settings.check_file = [&] {
    return FileProblems{.warning = ++checks <= 3 ? "the file has changed" : ""};
  };
  it.runner.start();
  it.run_for(65s);
  EXPECT_THAT(it.report.notes, ::testing::ElementsAre("the file has changed"));
  EXPECT_THAT(std::exchange(it.log, {}), ::testing::HasSubstr("the file has changed"));
  it.run_for(2min);
  EXPECT_THAT(it.report.notes, ::testing::IsEmpty());
  EXPECT_EQ(it.log, "");
  EXPECT_EQ(checks, 4);
}

TEST(RunnerWarning, about_a_missing_program_is_for_spares_and_ignores_a_brief_absence) {
  Machine it;
  it.stop();
  it.run_for(5s);
  int failing_checks = 1000;
  it.runner.settings.check_file = [&] {
    return FileProblems{.lacks_program = --failing_checks >= 0};
  };
  it.runner.start();
  it.run_for(3s);
  EXPECT_THAT(it.report.trouble, ::testing::HasSubstr("the program in CMD is missing"));
  it.give(7);
  it.run_for(5s);
  EXPECT_EQ(it.report.trouble, "");
  it.revoke();
  failing_checks = 0;
  it.run_for(8s);
  EXPECT_EQ(it.report.trouble, "");
  failing_checks = 1;
  it.until([&] { return failing_checks == 0; });
  it.run_for(3s);
  EXPECT_EQ(it.report.trouble, "");
}

TEST(RunnerWarning, about_a_lost_daemon_ends_with_the_turn) {
  Machine it;
  it.stop();
  it.run_for(5s);
  it.runner.settings.unit_problems = [] { return UnitProblems{.lost_daemon = "it has exited"}; };
  it.runner.start();
  it.give(7);
  it.run_for(5s);
  EXPECT_EQ(it.report.trouble, "it has exited");
  it.revoke();
  it.run_for(5s);
  EXPECT_EQ(it.report.trouble, "");
}

}  // namespace
}  // namespace duckduckgoose::runner::testing
