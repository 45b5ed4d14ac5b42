// The main function of every GoogleTest program. It reports skipped tests as skips.py does.

#include <algorithm>
#include <cstdlib>
#include <iostream>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace {

constexpr int nothing_has_run = 77;

class SkipReporter : public testing::EmptyTestEventListener {
  void OnTestEnd(const testing::TestInfo& test) override {
    const testing::TestResult& result = *test.result();
    if (!result.Skipped()) return;
    std::string reason = result.GetTestPartResult(result.total_part_count() - 1).message();
    std::ranges::replace(reason, '\n', ' ');
    std::cout << "\nSKIPPED " << test.test_suite_name() << '.' << test.name() << ": " << reason
              << std::endl;
  }
};

}  // namespace

int main(int argc, char** argv) {
  testing::InitGoogleMock(&argc, argv);
  testing::UnitTest& tests = *testing::UnitTest::GetInstance();
  tests.listeners().Append(new SkipReporter);  // GoogleTest owns its listeners.
  const int exit_code = RUN_ALL_TESTS();
  if (exit_code != 0 || tests.successful_test_count() > 0) return exit_code;
  // If a test program has fewer tests than shards, some shards have nothing to run.
  if (tests.test_to_run_count() == 0 && std::getenv("GTEST_TOTAL_SHARDS") != nullptr) {
    std::cout << "\nEMPTY SHARD\n";
    return nothing_has_run;
  }
  return tests.skipped_test_count() > 0 ? nothing_has_run : 0;
}
