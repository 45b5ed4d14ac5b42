#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "health/findings.hpp"
#include "results_example.hpp"

namespace duckduckgoose::cli {
namespace {

TEST(StrandedService, gets_the_advice_to_restart_its_runner_only_if_that_started_the_program) {
  const auto finding_for = [](const std::string& kind) {
    ProbeResults results = test::three_nodes();
    results.nodes[0].diagnostics.runners = {{.name = "web",
                                             .state = names::ServiceState::failing,
                                             .fingerprints = {kind},
                                             .stranded = true}};
    return diagnose(results).at(0).what;
  };
  EXPECT_THAT(finding_for("kind=command"),
              testing::HasSubstr("systemctl restart duckduckgoose@web"));
  EXPECT_THAT(finding_for("kind=hold"), testing::EndsWith("restart its program"));
}

}  // namespace
}  // namespace duckduckgoose::cli
