#include "names/runner_lease.hpp"

#include "holder_cases.hpp"

namespace duckduckgoose::names {
namespace {

struct OfRunner final : Holder {
  RunnerLease runner;
  RunnerRequest ask(Instant now) override { return runner.ask(now); }
  void read(const RunnerResponse& told) override { runner.read(told); }
  void stopped() override { runner.is(ClaimState::waits); }
  std::optional<Instant> until() override { return runner.until(); }
  bool must_end() override { return runner.must_end(); }
};

TEST(RunnerLease, keeps_the_rules_of_a_holder) {
  for (const Case& it : cases) {
    OfRunner holder;
    play(it, holder);
  }
}

}  // namespace
}  // namespace duckduckgoose::names
