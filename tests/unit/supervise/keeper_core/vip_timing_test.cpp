#include "supervise/keeper_core/vip_timing.hpp"

#include <gtest/gtest.h>

#include <chrono>

namespace duckduckgoose::keeper {
namespace {

using namespace std::chrono_literals;

TEST(Address, renewal_threshold_depends_on_the_promise_and_lifetime_on_the_lease) {
  EXPECT_EQ(lease_needed_to_renew(1s, false), 800ms);
  EXPECT_EQ(lease_needed_to_renew(60s, false), 2250ms);
  EXPECT_EQ(address_lifetime(800ms, false), 1s);
  EXPECT_EQ(address_lifetime(9900ms, false), 8s);
}

// The next goose waits for address_linger() after the lease has expired.
TEST(Address, expires_before_the_next_goose_takes_it_if_unguarded) {
  for (Duration promise = 100ms; promise <= 60s; promise += 100ms) {
    for (Duration left = lease_needed_to_renew(promise, false); left <= promise; left += 10ms) {
      EXPECT_LE(address_lifetime(left, false) + kernel_lag, left + address_linger(promise));
    }
  }
  EXPECT_EQ(address_linger(1s), 1450ms);
  EXPECT_EQ(address_linger(3s), 0s);
}

// The kernel's clock can run 8% slow, and can tick as coarsely as every 10 ms.
TEST(Address, is_blocked_before_the_lease_expires_if_guarded) {
  for (Duration promise = 50ms; promise <= 10min; promise += 10ms) {
    ASSERT_LE(address_open_time(promise) * 108 / 100 + 10ms, lease_needed_to_renew(promise, true))
        << promise.count();
  }
}

}  // namespace
}  // namespace duckduckgoose::keeper
