#include "net/resolver.hpp"

#include <gtest/gtest.h>

#include <latch>
#include <memory>
#include <optional>
#include <thread>
#include <vector>

namespace duckduckgoose::net {
namespace {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;

/// A name server that does not answer until the test ends.
std::latch* over = nullptr;
LookupResult ask_the_dead(const std::string&) {
  over->wait();
  return std::unexpected{LookupError{"too late"}};
}

/// On destruction, unblocks all hanging lookups and waits until their threads stop using the latch.
class DeadNameServer {
 public:
  DeadNameServer() { over = &latch_; }
  ~DeadNameServer() {
    latch_.count_down();
    while (blocking_lookup("all done", 10s, all_done).error().reason != "all done") {
    }
  }
  DeadNameServer(const DeadNameServer&) = delete;
  DeadNameServer& operator=(const DeadNameServer&) = delete;

 private:
  static LookupResult all_done(const std::string&) {
    return std::unexpected{LookupError{lookups_in_flight() == 1 ? "all done" : "not yet"}};
  }
  std::latch latch_{1};
};

TEST(Resolver, resolves_localhost_and_fails_for_a_nonexistent_host) {
  const LookupResult found = blocking_lookup("localhost", 10s);
  ASSERT_TRUE(found) << found.error().reason;
  for (const auto& address : *found) EXPECT_TRUE(address.is_loopback());
  EXPECT_FALSE(blocking_lookup("no-such-name.invalid", 10s));
}

TEST(Resolver, delivers_the_result_asynchronously_on_the_loop) {
  Loop loop;
  std::optional<LookupResult> found;
  const PendingLookup lookup{loop, "127.0.0.1", 10s, [&](LookupResult result) {
                               found = std::move(result);
                               loop.stop();
                             }};
  EXPECT_FALSE(found);
  loop.run();
  ASSERT_TRUE(found && *found);
  EXPECT_EQ((*found)->front().to_string(), "127.0.0.1");
}

TEST(Resolver, times_out_on_a_dead_name_server_without_delaying_other_names) {
  const DeadNameServer dead;  // does not answer before the end of the test
  Loop loop;
  std::optional<LookupResult> given_up;
  std::optional<LookupResult> found;
  const auto stop_after_both = [&] {
    if (given_up && found) loop.stop();
  };
  const PendingLookup hanging{loop, "hanging", 50ms,
                              [&](LookupResult result) {
                                given_up = std::move(result);
                                stop_after_both();
                              },
                              ask_the_dead};
  const PendingLookup quick{loop, "127.0.0.1", 10s, [&](LookupResult result) {
                              found = std::move(result);
                              stop_after_both();
                            }};
  loop.run();
  EXPECT_TRUE(*found);
  EXPECT_EQ(given_up->error().reason, "DNS lookup timed out after 50 ms");
  EXPECT_EQ(blocking_lookup("hanging", 1ms, ask_the_dead).error().reason,
            "DNS lookup timed out after 1 ms");
}

TEST(Resolver, destroying_a_lookup_cancels_its_callback) {
  const DeadNameServer dead;
  Loop loop;
  {
    const PendingLookup hanging{loop, "hanging", 10s, [](const LookupResult&) { FAIL(); },
                                ask_the_dead};
    const PendingLookup quick{loop, "127.0.0.1", 10s, [](const LookupResult&) { FAIL(); }};
  }
  loop.wake_at(Loop::now() + 20ms, [&] { loop.stop(); });
  loop.run();
}

TEST(Resolver, limits_the_number_of_concurrent_lookups) {
  const DeadNameServer dead;
  Loop loop;
  std::vector<std::unique_ptr<PendingLookup>> hanging;
  for (std::size_t i = 0; i < lookups_max; ++i) {
    hanging.push_back(std::make_unique<PendingLookup>(
        loop, "hanging" + std::to_string(i), 10s, [](const LookupResult&) { FAIL(); },
        ask_the_dead));
  }
  std::optional<LookupResult> refused;
  const PendingLookup one_more{loop, "127.0.0.2", 10s, [&](LookupResult result) {
                                 refused = std::move(result);
                                 loop.stop();
                               }};
  loop.run();
  ASSERT_TRUE(refused);
  EXPECT_EQ(refused->error().reason, "too many DNS lookups are already pending");
}

// Otherwise repeated lookups of one name with a dead DNS server would use up the threads that other
// names need.
TEST(Resolver, coalesces_concurrent_lookups_of_the_same_name) {
  std::optional<DeadNameServer> dead{std::in_place};
  Loop loop;
  std::vector<std::string> order;
  const auto note = [&](const LookupResult& result) {
    order.push_back(result.error().reason);
    if (order.size() == 3) loop.stop();
    dead.reset();
  };
  const PendingLookup early{loop, "hanging", 20ms, note, ask_the_dead};
  const PendingLookup late{loop, "hanging", 10s, note, ask_the_dead};
  const PendingLookup later{loop, "hanging", 10s, note, ask_the_dead};
  EXPECT_EQ(lookups_in_flight(), 1U);
  loop.run();
  EXPECT_EQ(order,
            (std::vector<std::string>{"DNS lookup timed out after 20 ms", "too late", "too late"}));
}

/// A name server that answers after its caller has given up.
LookupResult ask_the_slow(const std::string& host) {
  over->wait();
  return known_addresses(host);
}
LookupResult ask_the_silent(const std::string&) {
  return std::unexpected{LookupError{"nothing kept"}};
}

// Otherwise a name with a slow DNS server could never be resolved.
TEST(Resolver, caches_a_result_for_the_next_caller_if_the_first_caller_gave_up) {
  {
    const DeadNameServer slow;
    EXPECT_TRUE(blocking_lookup("::1", 1ms, ask_the_slow).error().is_timeout);
    Loop loop;
    {
      const PendingLookup given_up{loop, "127.0.0.1", 10s, [](const LookupResult&) { FAIL(); },
                                   ask_the_slow};
    }
  }
  // The latch has been destroyed, so another query to this name server would crash.
  const auto kept = blocking_lookup("127.0.0.1", 10s, ask_the_slow);
  ASSERT_TRUE(kept);
  EXPECT_EQ(kept->front().to_string(), "127.0.0.1");
  EXPECT_EQ(blocking_lookup("127.0.0.1", 10s, ask_the_silent).error().reason, "nothing kept");
}

// A node bootstraps a cluster only after two rounds in which it has resolved all host names. The
// cache keeps a slow DNS server from delaying every round.
TEST(Resolver, caches_the_result_of_a_slow_lookup) {
  static int asked = 0;
  const LookupFn ask_slowly = [](const std::string&) -> LookupResult {
    ++asked;
    const Instant began = Loop::now();
    while (Loop::now() - began < slow_threshold) std::this_thread::sleep_for(slow_threshold);
    return known_addresses("127.0.0.1");
  };
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(blocking_lookup("slow", 10s, ask_slowly));
  EXPECT_EQ(asked, 1);
}

}  // namespace
}  // namespace duckduckgoose::net
