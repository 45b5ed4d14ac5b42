#include <gtest/gtest.h>

#include "core/chaos.hpp"

namespace duckduckgoose::sim {
namespace {

std::string trace_of(std::uint64_t seed) {
  Chaos run{seed};
  std::string text;
  run.log_to(&text);
  const ChaosResult result = run.run();
  return text + std::to_string(result.digest);
}

// The same seed produces a byte-identical trace (I8 in docs/internals/testing.md).
TEST(Determinism, gives_the_same_trace_for_the_same_seed) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    const std::string first = trace_of(seed);
    EXPECT_GT(first.size(), 10'000U);
    EXPECT_EQ(first, trace_of(seed)) << "seed " << seed;
  }
}

TEST(Determinism, is_not_affected_by_logging) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    std::string text;
    Chaos watched{seed};
    watched.log_to(&text);
    EXPECT_EQ(watched.run().digest, Chaos{seed}.run().digest) << "seed " << seed;
  }
}

TEST(Determinism, gives_different_traces_for_different_seeds) {
  EXPECT_NE(trace_of(1), trace_of(2));
}

// The Raft core and the world are both value types, so a copy behaves like the original.
TEST(Determinism, holds_for_a_copied_world) {
  World world{7};
  std::vector<PlaceIndex> voters;
  for (const char* const name : {"n1", "n2", "n3"}) voters.push_back(world.add_place(name, {}));
  world.found(voters, std::chrono::milliseconds{200}, {});
  for (const PlaceIndex voter : voters) world.start(voter);
  world.faults.lost = 200;
  world.run_for(std::chrono::seconds{3});
  World copy = world;
  world.run_for(std::chrono::seconds{3});
  copy.run_for(std::chrono::seconds{3});
  EXPECT_EQ(world.digest(), copy.digest());
}

}  // namespace
}  // namespace duckduckgoose::sim
