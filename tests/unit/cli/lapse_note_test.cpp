#include <gmock/gmock.h>

#include "cli/client/status_text.hpp"
#include "health/findings.hpp"
#include "results_example.hpp"

namespace duckduckgoose::cli {
namespace {

TEST(LapseNote, names_the_machine_and_the_time_and_gives_advice_until_it_is_followed) {
  const wire::WallTime night{std::chrono::days{20'000}};
  ProbeResults results = test::three_nodes();
  results.nodes[0].diagnostics.lapses = {{"dns", Token{1}, night - std::chrono::hours{1}},
                                         {"web", Token{2}, night, 4100, 3000},
                                         {"mail", Token{3}, night, 4100, 3000}};
  const std::string facts = "a:4001 had to stop mail, web at " + local_time_text(night) +
                            " because the lease was not renewed in time (no renewal for 4.1 s), "
                            "after 1 earlier service stop in 24 h";
  EXPECT_EQ(collect_notes(results).at(0).what,
            facts +
                "; to ride out such disturbances, run `duckduckgoose set promise 3s`, but a "
                "failover then takes 6.0 s instead of 2.0 s");
  results.nodes[0].status->promise_ms = 3000;
  EXPECT_EQ(collect_notes(results).at(0).what,
            facts + "; the current election timeout should be long enough");
  results.nodes[0].diagnostics.lapses.back().needed_promise_ms.reset();
  EXPECT_EQ(collect_notes(results).at(0).what,
            facts + "; no election timeout would have been long enough");
}

}  // namespace
}  // namespace duckduckgoose::cli
