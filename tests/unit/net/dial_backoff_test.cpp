#include "net/dial_backoff.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

namespace duckduckgoose::net {
namespace {

TEST(DialBackoff, delay_doubles_up_to_a_maximum_and_jitter_shortens_it_by_at_most_half) {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    DialBackoff redial{seed};
    Duration bound = DialBackoff::backoff_min;
    for (int attempt = 0; attempt < 12; ++attempt) {
      const Duration wait = redial.next();
      EXPECT_LE(wait, bound);
      EXPECT_GE(wait, bound / 2);
      bound = std::min(2 * bound, DialBackoff::backoff_max);
    }
  }
}

TEST(DialBackoff, reset_restores_the_initial_wait) {
  DialBackoff redial{7};
  for (int attempt = 0; attempt < 12; ++attempt) static_cast<void>(redial.next());
  redial.reset();
  EXPECT_LE(redial.next(), DialBackoff::backoff_min);
  redial.reset(8 * DialBackoff::backoff_min);
  EXPECT_GE(redial.next(), 4 * DialBackoff::backoff_min);
}

TEST(DialBackoff, jitter_depends_on_the_seed) {
  std::set<Duration> waits;
  for (std::uint64_t seed = 0; seed < 100; ++seed) waits.insert(DialBackoff{seed}.next());
  EXPECT_GT(waits.size(), 90U);
}

}  // namespace
}  // namespace duckduckgoose::net
