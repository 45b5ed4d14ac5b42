#include "net/loop.hpp"

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <csignal>
#include <ctime>
#include <string>
#include <thread>
#include <vector>

namespace duckduckgoose::net {
namespace {

using std::chrono_literals::operator""h;
using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;

Instant read(clockid_t clock) {
  timespec time{};
  EXPECT_EQ(clock_gettime(clock, &time), 0);
  return Instant{std::chrono::seconds{time.tv_sec} +
                 std::chrono::floor<Duration>(std::chrono::nanoseconds{time.tv_nsec})};
}

// An NTP daemon that slews the wall clock changes the rate of CLOCK_BOOTTIME, but not of the clock
// behind Loop::now().
TEST(Loop, now_is_the_raw_monotonic_clock_plus_time_suspended) {
  Duration suspended = Duration::min();
  for (int i = 0; i < 10; ++i) {
    const Instant boot = read(CLOCK_BOOTTIME);
    suspended = std::max(suspended, boot - read(CLOCK_MONOTONIC));
  }
  const Instant before = read(CLOCK_MONOTONIC_RAW);
  const Instant now = Loop::now();
  EXPECT_GE(now - before, suspended - 2ms);
  EXPECT_LE(now - read(CLOCK_MONOTONIC_RAW), suspended + 2ms);
}

TEST(Loop, unix_ms_is_the_wall_clock_in_milliseconds) {
  EXPECT_NEAR(static_cast<double>(Loop::unix_ms()), static_cast<double>(std::time(nullptr)) * 1e3,
              2e3);
}

TEST(Loop, fires_timers_in_deadline_order_and_never_early) {
  Loop loop;
  std::string order;
  const Instant begin = Loop::now();
  loop.wake_at(begin + 30ms, [&] {
    order += 'c';
    EXPECT_GE(Loop::now(), begin + 30ms);
    loop.stop();
  });
  loop.wake_at(begin + 10ms, [&] {
    order += 'a';
    EXPECT_GE(Loop::now(), begin + 10ms);
  });
  loop.wake_at(begin + 20ms, [&] { order += 'b'; });
  loop.run();
  EXPECT_EQ(order, "abc");
}

TEST(Loop, fires_an_overdue_timer_asynchronously) {
  Loop loop;
  bool inside = true;
  loop.wake_at(Instant::min(), [&] {
    EXPECT_FALSE(inside);
    loop.stop();
  });
  inside = false;
  loop.run();
}

TEST(Loop, fires_timers_with_the_same_deadline_in_creation_order) {
  Loop loop;
  std::string order;
  const Instant at = Loop::now() + 5ms;
  loop.wake_at(at, [&] { order += '1'; });
  loop.wake_at(at, [&] {
    order += '2';
    loop.stop();
  });
  loop.run();
  EXPECT_EQ(order, "12");
}

TEST(Loop, does_not_run_cancelled_timers) {
  Loop loop;
  const TimerId first = loop.wake_at(Loop::now() + 1ms, [] { FAIL(); });
  TimerId third;
  loop.wake_at(Loop::now() + 5ms, [&] { loop.cancel(third); });
  third = loop.wake_at(Loop::now() + 6ms, [] { FAIL(); });
  loop.wake_at(Loop::now() + 10ms, [&] { loop.stop(); });
  loop.cancel(first);
  loop.cancel(TimerId{});
  loop.run();
  loop.cancel(first);
}

TEST(Loop, callback_can_rearm_its_timer) {
  Loop loop;
  int times = 0;
  std::function<void()> again = [&] {
    if (++times == 5) return loop.stop();
    loop.wake_at(Loop::now(), again);
  };
  loop.wake_at(Loop::now(), again);
  loop.run();
  EXPECT_EQ(times, 5);
}

// A timer that keeps rearming itself with zero delay must not hold up posted functions.
TEST(Loop, timers_do_not_starve_posted_functions) {
  Loop loop;
  std::function<void()> again = [&] { loop.wake_at(Loop::now(), again); };
  again();
  loop.wake_at(Loop::now(), [&] { loop.post([&] { loop.stop(); }); });
  loop.run();
}

TEST(Loop, runs_functions_posted_from_other_threads) {
  Loop loop;
  int sum = 0;
  std::vector<std::jthread> threads;
  for (int i = 0; i < 4; ++i) {
    threads.emplace_back([&] {
      for (int n = 0; n < 100; ++n) {
        loop.post([&] {
          if (++sum == 400) loop.stop();
        });
      }
    });
  }
  loop.run();
  EXPECT_EQ(sum, 400);
}

TEST(Loop, can_be_run_again_after_being_stopped) {
  Loop loop;
  loop.post([&] { loop.stop(); });
  loop.run();
  bool again = false;
  loop.post([&] {
    again = true;
    loop.stop();
  });
  loop.run();
  EXPECT_TRUE(again);
}

TEST(Loop, measures_how_late_timers_fire) {
  Loop loop;
  const Instant begin = Loop::now();
  loop.wake_at(begin + 10ms, [&] { loop.stop(); });
  while (Loop::now() < begin + 60ms) continue;
  loop.run();
  EXPECT_GE(loop.delays().sum(), 50ms);
  EXPECT_EQ(loop.recent_delays().sum(), loop.delays().sum());
  const Duration before = loop.delays().sum();
  loop.wake_at(Instant::min(), [&] { loop.stop(); });
  loop.run();
  EXPECT_LT(loop.delays().sum(), before + 1h)
      << "expected a timer set in the past to count as late only from when it was set";
}

TEST(Loop, delivers_each_signal_to_the_handler) {
  Loop loop;
  std::vector<int> signals;
  loop.on_signal([&](int signal) {
    signals.push_back(signal);
    if (signals.size() == 1) std::raise(SIGINT);
    if (signals.size() == 2) loop.stop();
  });
  loop.post([] { std::raise(SIGTERM); });
  loop.run();
  EXPECT_EQ(signals, (std::vector{SIGTERM, SIGINT}));
}

TEST(Loop, sleeps_while_there_is_nothing_to_do) {
  Loop loop;
  loop.wake_at(Loop::now() + 200ms, [&] { loop.stop(); });
  rusage before{};
  getrusage(RUSAGE_THREAD, &before);
  loop.run();
  rusage after{};
  getrusage(RUSAGE_THREAD, &after);
  EXPECT_LT(after.ru_nvcsw - before.ru_nvcsw, 20)
      << "expected few wake-ups (voluntary context switches) while the loop was idle";
}

TEST(Loop, does_not_wake_up_for_a_timer_that_has_been_postponed) {
  Loop loop;
  const Instant begin = Loop::now();
  Timer timer = loop.timer_at(begin + 1ms, [] {});
  timer = loop.timer_at(begin + 1h, [] {});
  const std::jthread stopper{[&loop] {
    std::this_thread::sleep_for(20ms);
    loop.stop();
  }};
  loop.run();
  EXPECT_EQ(loop.delays().counts(), wire::Histogram{}.counts());
}

}  // namespace
}  // namespace duckduckgoose::net
