#include "net/fair_scheduler.hpp"

#include <gtest/gtest.h>

#include <string>

#include "net/loop_impl.hpp"

namespace duckduckgoose::net::test {
namespace {

using enum FairScheduler::Priority;

TEST(FairScheduler, runs_peer_steps_first_and_finishes_a_handshake_before_starting_another) {
  Loop loop;
  FairScheduler& scheduler = loop.impl().scheduler;
  std::string order;
  for (const char name : {'a', 'b'}) {
    scheduler.add(new_handshake, [&, name] {
      order += name;
      scheduler.add(in_progress, [&, name] { order += static_cast<char>(name - 'a' + 'A'); });
    });
  }
  scheduler.add(peer, [&] { order += '1'; });
  scheduler.add(new_handshake, [&] { loop.stop(); });
  loop.run();
  EXPECT_EQ(order, "1aAbB")
      << "expected the peer step (1), then both steps of handshake a, then both of handshake b";
}

TEST(FairScheduler, queued_handshakes_do_not_starve_requests) {
  Loop loop;
  FairScheduler& scheduler = loop.impl().scheduler;
  int before = 0;
  std::function<void()> handshake = [&] {
    const Instant begin = Loop::now();
    while (Loop::now() < begin + FairScheduler::time_budget) continue;
    if (++before < 100) scheduler.add(peer, handshake);
  };
  scheduler.add(peer, handshake);
  for (int i = 0; i < 100; ++i) scheduler.add(new_handshake, handshake);
  scheduler.add(request, [&] { loop.stop(); });
  loop.run();
  EXPECT_LT(before, 3);
}

// Thousands of steps might be queued when the goose needs to renew its lease.
TEST(FairScheduler, queued_steps_do_not_starve_timers) {
  Loop loop;
  constexpr int steps = 20;
  int left = steps;
  int turns = 0;
  std::function<void()> other_work = [&] {
    ++turns;
    loop.wake_at(Loop::now(), other_work);
  };
  other_work();
  const auto long_step = [&] {
    const Instant begin = Loop::now();
    while (Loop::now() < begin + FairScheduler::time_budget) continue;
    if (--left == 0) loop.stop();
  };
  for (int i = 0; i < steps; ++i) loop.impl().scheduler.add(new_handshake, long_step);
  loop.run();
  EXPECT_GE(turns, steps / 2);
}

}  // namespace
}  // namespace duckduckgoose::net::test
