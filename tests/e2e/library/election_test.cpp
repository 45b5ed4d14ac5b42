#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "duckduckgoose.hpp"
#include "fake_node.hpp"
#include "os/descriptor.hpp"
#include "rules.h"

/// Tells ThreadSanitizer to let a forked child start threads.
// NOLINTNEXTLINE(bugprone-reserved-identifier, readability-identifier-naming)
extern "C" const char* __tsan_default_options() { return "die_after_fork=0"; }

namespace duckduckgoose {
namespace {

using namespace std::literals;

constexpr auto limit = 50s;  ///< Only a failing test waits this long.

ddg_options in_memory() {
  ddg_options options{};
  options.where = "memory";
  return options;
}

TEST(Options, struct_keeps_its_size_for_abi_compatibility) {
  EXPECT_EQ(sizeof(ddg_options), 56)
      << "expected the same size, because already compiled programs depend on it";
}

TEST(Election, rejects_invalid_names_and_options) {
  const auto error_of = [](const char* name, const ddg_options& options) {
    errno = 0;
    EXPECT_EQ(ddg_join(name, &options), nullptr);
    return errno;
  };
  for (const char* name : {"", "a b", ".a", "a/b"}) EXPECT_EQ(error_of(name, in_memory()), EINVAL);
  EXPECT_EQ(error_of(std::string(65, 'a').c_str(), in_memory()), EINVAL);
  for (const char* where : {"", "0", "65536", "a", "-1", " 1"}) {
    ddg_options options{};
    options.where = where;
    EXPECT_EQ(error_of("mail", options), EINVAL) << where;
  }
  ddg_options options = in_memory();
  options.reserved[0] = 1;
  EXPECT_EQ(error_of("mail", options), EINVAL);
  EXPECT_THROW(Election{"a b"}, std::system_error);
}

TEST(Election, why_reports_that_no_node_is_listening_on_the_socket) {
  ddg_options options{};
  options.where = "/nowhere.sock";
  Election mail{"mail", options};
  EXPECT_EQ(mail.why(),
            "no node is listening on /nowhere.sock; this program needs a local node in the same "
            "cluster as the other replicas, or a sidecar with --library-socket");
  EXPECT_FALSE(mail.wait_for(1ms));
}

TEST(Election, why_suggests_waiting_again_if_the_node_has_not_responded_yet) {
  FakeNode node{1000};
  Election mail{"mail", node.options()};
  EXPECT_TRUE(mail.why().contains("wait again with a non-zero timeout")) << mail.why();
}

TEST(Election, explains_why_a_name_or_option_is_invalid) {
  const auto error_of = [](const std::string& name, const ddg_options& options) {
    try {
      return Election{name, options}.why();
    } catch (const std::system_error& error) {
      return std::string{error.what()};
    }
  };
  for (const std::string& name : {"jobs:mail"s, "mail\0two"s}) {
    EXPECT_TRUE(error_of(name, in_memory()).contains("1 to 64 letters")) << name;
  }
  ddg_options options{};
  for (const char* where : {"localhost:4001", "4294971297"}) {
    options.where = where;
    EXPECT_TRUE(error_of("mail", options).contains("without a host")) << where;
  }
  options = in_memory();
  options.priority = 256;
  EXPECT_TRUE(error_of("mail", options).contains("priority"));
}

// The fake node can stand in for a `run --warm` runner, because both use the same protocol.
TEST(Election, reads_the_name_and_socket_from_the_runners_environment) {
  FakeNode node{1000};
  ddg_options options = node.options();
  setenv("DUCK_LINE", options.where, 1);
  setenv("DUCK_NAME", "mail", 1);
  options.where = nullptr;
  {
    Election mail{"mail", options};
    EXPECT_TRUE(mail.wait_for(limit));
  }
  ddg_election* const its = ddg_join(nullptr, &options);
  std::uint64_t token = 0;
  EXPECT_EQ(ddg_wait(its, -1, &token), 1);
  ddg_leave(its);
  unsetenv("DUCK_LINE");
  unsetenv("DUCK_NAME");
}

TEST(Election, does_not_use_the_runner_of_another_service_and_names_both) {
  const FakeNode runner{1000};
  setenv("DUCK_LINE", runner.options().where, 1);
  setenv("DUCK_NAME", "mail", 1);
  setenv("DUCK_PORT", "/nowhere.sock", 1);
  const Election scheduler{"scheduler"};
  for (const char* it : {"DUCK_LINE", "DUCK_NAME", "DUCK_PORT"}) unsetenv(it);
  EXPECT_TRUE(scheduler.why().contains("service scheduler, but its runner is for service mail"))
      << scheduler.why();
}

TEST(Election, wait_does_not_return_a_second_turn_while_one_is_in_progress) {
  Election mail{"mail", in_memory()};
  const auto turn = mail.wait_for(limit);
  ASSERT_TRUE(turn);
  EXPECT_TRUE(turn->goes_on());
  EXPECT_FALSE(mail.wait()) << "expected no second turn while the first is in progress";
}

TEST(Election, wake_interrupts_the_current_or_next_wait) {
  Election mail{"mail", in_memory()};
  Election other{"mail", in_memory()};
  other.wake();
  EXPECT_FALSE(other.wait());
  std::jthread waker{[&other] { other.wake(); }};
  EXPECT_FALSE(other.wait());
}

TEST(Election, simulated_lease_loss_ends_the_turn_immediately) {
  Election a{"mail", in_memory()};
  Election b{"mail", in_memory()};
  auto turn = a.wait_for(limit);
  ddg_memory_lose("mail");
  EXPECT_FALSE(turn->goes_on());
  EXPECT_EQ(turn->left(), 0ms);
  const auto next = b.wait_for(limit);
  ASSERT_TRUE(next) << "expected b to get a turn, even though a has not ended its turn";
  EXPECT_GT(next->token(), turn->token());
}

TEST(Election, fd_becomes_readable_when_a_turn_begins_or_ends) {
  Election a{"mail", in_memory()};
  pollfd change{.fd = a.fd(), .events = POLLIN, .revents = 0};
  EXPECT_EQ(poll(&change, 1, -1), 1);
  const auto turn = a.wait_for(0ms);
  ASSERT_TRUE(turn);
  EXPECT_EQ(poll(&change, 1, 0), 0);
  ddg_memory_move("mail");
  EXPECT_EQ(poll(&change, 1, -1), 1);
  EXPECT_FALSE(turn->goes_on());
}

TEST(Election, destructor_does_not_end_a_turn_in_progress) {
  auto mail = std::make_unique<Election>("mail", in_memory());
  Election other{"mail", in_memory()};
  auto turn = mail->wait_for(limit);
  mail.reset();
  ASSERT_FALSE(other.wait_for(0ms));
  EXPECT_TRUE(turn->goes_on());
  turn.reset();
  EXPECT_TRUE(other.wait_for(0ms));
}

TEST(Election, wait_in_a_forked_child_times_out_and_explains_why) {
  Election mail{"mail", in_memory()};  // a turn is available, but only to the parent
  const pid_t child = fork();
  if (child == 0) {
    const auto begin = std::chrono::steady_clock::now();
    pollfd change{.fd = mail.fd(), .events = POLLIN, .revents = 0};
    const bool is_quiet = poll(&change, 1, 0) == 0 && !mail.wait_for(20ms);
    const bool has_waited = std::chrono::steady_clock::now() - begin >= 15ms;
    _exit(is_quiet && has_waited && mail.why().contains("after fork()") ? 0 : 1);
  }
  int status = -1;
  waitpid(child, &status, 0);
  EXPECT_EQ(status, 0);
  pollfd change{.fd = mail.fd(), .events = POLLIN, .revents = 0};
  EXPECT_EQ(poll(&change, 1, 0), 1)
      << "expected the parent's fd to stay readable after the child's wait";
}

/// A turn in which other threads sleep.
struct Sleep : testing::Test {
  /// Returns once the new thread is blocked. The result is that of sleep_for().
  std::future<bool> sleeper() {
    std::promise<pid_t> started;
    auto thread = started.get_future();
    auto result = std::async(std::launch::async, [this, started = std::move(started)]() mutable {
      started.set_value(gettid());
      return turn->sleep_for(2 * limit);
    });
    const std::string wchan = "/proc/self/task/" + std::to_string(thread.get()) + "/wchan";
    std::string place;
    while (!place.contains("poll") && result.wait_for(1ms) == std::future_status::timeout) {
      std::ifstream{wchan} >> place;
    }
    return result;
  }
  static std::optional<bool> result_of(std::future<bool>& sleep) {
    if (sleep.wait_for(limit) == std::future_status::timeout) return std::nullopt;
    return sleep.get();
  }
  bool sleeps_in_full() {
    const auto begin = std::chrono::steady_clock::now();
    return turn->sleep_for(20ms) && std::chrono::steady_clock::now() - begin >= 15ms;
  }

  std::optional<Election> mail{std::in_place, "mail", in_memory()};
  std::optional<Turn> turn = mail->wait_for(limit);
};

TEST_F(Sleep, lasts_for_the_given_time_while_the_turn_goes_on) {
  EXPECT_TRUE(sleeps_in_full());
  EXPECT_TRUE(turn->sleep_for(-1ms)) << "expected a negative time to count as 0";
}

TEST_F(Sleep, ends_with_the_turn_in_every_thread_and_leaves_the_fd_readable) {
  std::array sleeps{sleeper(), sleeper()};
  ddg_memory_move("mail");
  for (auto& it : sleeps) EXPECT_EQ(result_of(it), false);
  EXPECT_FALSE(turn->sleep_for(std::chrono::milliseconds::max()));
  pollfd change{.fd = mail->fd(), .events = POLLIN, .revents = 0};
  EXPECT_EQ(poll(&change, 1, 0), 1);
}

TEST_F(Sleep, ends_in_every_thread_on_a_wake_up_that_stays_pending_for_the_next_wait) {
  std::array sleeps{sleeper(), sleeper()};
  mail->wake();
  for (auto& it : sleeps) EXPECT_EQ(result_of(it), true);
  EXPECT_TRUE(sleeps_in_full()) << "expected one wake-up to shorten only one pause";
  turn.reset();
  EXPECT_FALSE(mail->wait_for(limit));
  EXPECT_TRUE(mail->wait_for(limit));
}

TEST_F(Sleep, ends_on_an_earlier_wake_up_unless_a_wait_has_consumed_it) {
  mail->wake();
  auto sleep = sleeper();
  EXPECT_EQ(result_of(sleep), true);
  mail->wake();
  EXPECT_FALSE(mail->wait_for(0ms));
  EXPECT_TRUE(sleeps_in_full());
}

TEST_F(Sleep, ends_when_the_election_is_destroyed) {
  auto sleep = sleeper();
  mail.reset();
  EXPECT_EQ(result_of(sleep), true);
}

/// A turn of 9901 s that is never renewed, so the test's own running time is negligible.
struct LongTurn : testing::Test {
  static ddg_options killing(ddg_options options) {
    options.no_kill = 0;
    return options;
  }
  FakeNode node{0, 10'101s};
  Election mail{"mail", killing(node.options())};
  std::optional<Turn> turn = mail.wait_for(limit);
};

TEST_F(LongTurn, expires_on_time_even_if_chrony_slows_the_system_clock) {
  EXPECT_LE(timer_left(), 9'901 * 92 / 100)
      << "expected the kill timer to fire in time even on a clock that runs 8% slow";
  clocks_pass(9'000, 9'000 * 92 / 100, 0);
  EXPECT_TRUE(turn->goes_on());
  clocks_pass(902, 902 * 92 / 100, 0);
  EXPECT_FALSE(turn->goes_on());
}

TEST_F(LongTurn, does_not_expire_early_if_chrony_speeds_up_the_system_clock) {
  clocks_pass(9'500, 9'500 * 108 / 100, 0);
  EXPECT_TRUE(turn->goes_on());
}

TEST_F(LongTurn, expires_while_the_machine_is_suspended) {
  clocks_pass(0, 0, 9'902);
  EXPECT_FALSE(turn->goes_on());
}

/// Like LongTurn, but with a takeover delay, and with an explanation before the kill.
struct LongTurnWithDelay : testing::Test {
  static ddg_options delaying(ddg_options options) {
    options.takeover_delay_ms = 300'000;
    options.explain_kill = 1;
    return LongTurn::killing(options);
  }
  /// The thread sleeps for minutes during the lease, and for seconds after it.
  static bool until_thread_sleeps(bool for_minutes) {
    const auto end = std::chrono::steady_clock::now() + limit;
    while ((thread_pause_ms() > 60'000) != for_minutes) {
      if (std::chrono::steady_clock::now() > end) return false;
      std::this_thread::sleep_for(1ms);
    }
    return true;
  }
  /// Advances the clocks beyond the lease. Returns whether the thread has gone back to sleep.
  bool skip(std::chrono::milliseconds time) {
    if (!until_thread_sleeps(true)) return false;
    clocks_pass(time / 1s, time / 1s, 0);
    mail.wake();
    return until_thread_sleeps(false);
  }

  FakeNode node{0, 10'101s};
  Election mail{"mail", delaying(node.options())};
  std::optional<Turn> turn = mail.wait_for(limit);
};

TEST_F(LongTurnWithDelay, rearms_the_kill_timer_halfway_to_the_end_of_the_delay) {
  ASSERT_TRUE(skip(turn->left() - 2s));  // Less than 3 s remain.
  const int pause_ms = thread_pause_ms();
  // On a busy machine, the deadline might have passed already.
  EXPECT_TRUE(pause_ms <= 1501 || turn->left() == 0ms) << pause_ms;
}

TEST_F(LongTurnWithDelay, does_not_wait_for_a_full_pipe_to_explain_the_kill) {
  std::array<int, 2> ends{};
  ASSERT_EQ(pipe(ends.data()), 0);
  const Descriptor out{ends[0]};
  const Descriptor into{ends[1]};
  const std::string filler(static_cast<std::size_t>(fcntl(into.get(), F_GETPIPE_SZ)), 'x');
  ASSERT_EQ(write(into.get(), filler.data(), filler.size()), std::ssize(filler));
  const Descriptor original{dup(STDERR_FILENO)};
  dup2(into.get(), STDERR_FILENO);
  EXPECT_TRUE(skip(turn->left() + 2s));
  dup2(original.get(), STDERR_FILENO);
}

// Threads wait, wake, join, query and fork concurrently while turns begin and end.
TEST(Election, is_thread_safe_and_fork_safe) {
  constexpr int turns = 50;
  FakeNode node{3};
  Election mail{"mail", node.options()};
  std::atomic<int> working = 0;
  std::atomic<int> done = 0;
  std::atomic<std::uint64_t> last = 0;
  const auto await_next = [&done](int turn) {
    while (done <= turn) std::this_thread::yield();
  };
  std::vector<std::jthread> threads;
  for (int i = 0; i < 3; ++i) {
    threads.emplace_back([&] {
      while (done < turns) {
        const auto turn = mail.wait_for(100ms);
        if (!turn) continue;
        EXPECT_EQ(++working, 1);
        EXPECT_GT(turn->token(), last.exchange(turn->token()));
        while (turn->goes_on()) std::this_thread::yield();
        EXPECT_FALSE(turn->goes_on());
        --working;
        ++done;
      }
    });
  }
  threads.emplace_back([&] {
    for (int turn = 0; turn < turns; ++turn) {
      await_next(turn);
      mail.wake();
      EXPECT_LT(mail.why().size(), 100U);
      Election other{"other", node.options()};
      Election test{"test", in_memory()};
    }
  });
  for (int turn = 0; turn < turns; ++turn) {
    await_next(turn);
    const pid_t child = fork();
    if (child == 0) {
      const bool has_turn = mail.wait().has_value();
      Election own{"test", in_memory()};
      _exit(!has_turn && own.wait_for(limit) ? 0 : 1);
    }
    int status = -1;
    waitpid(child, &status, 0);
    EXPECT_EQ(status, 0);
  }
}

}  // namespace
}  // namespace duckduckgoose
