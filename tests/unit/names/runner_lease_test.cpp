#include "names/runner_lease.hpp"

#include "holder_cases.hpp"

namespace duckduckgoose::names {
namespace {

struct OfRunner final : Holder {
  RunnerLease runner;
  RunnerRequest request(Instant now) override { return runner.request(now); }
  void on_response(const RunnerResponse& told) override { runner.on_response(told); }
  void stopped() override { runner.set_state(ClaimState::waits); }
  std::optional<Instant> until() override { return runner.until(); }
  bool must_end() override { return runner.must_end(); }
};

TEST(RunnerLease, passes_the_shared_cases_for_lease_holders) {
  for (const Case& it : cases) {
    OfRunner holder;
    play(it, holder);
  }
}

}  // namespace
}  // namespace duckduckgoose::names
