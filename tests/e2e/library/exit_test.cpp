#include <gtest/gtest.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <future>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "duckduckgoose.hpp"

namespace duckduckgoose {
namespace {

/// Like a thread pool, this joins its threads in its destructor.
struct Pool {
  ~Pool() {
    exits.set_value();
    for (std::thread& it : threads) it.join();
    std::fputs("joined", stderr);
  }

  /// Starts a thread, and returns once it is blocked in wait().
  void start_waiting(Election& election) {
    std::promise<pid_t> id;
    auto known = id.get_future();
    threads.emplace_back([&election, id = std::move(id)]() mutable {
      id.set_value(gettid());
      if (election.wait()) std::fputs("a second turn, ", stderr);
    });
    const std::string path = "/proc/self/task/" + std::to_string(known.get()) + "/wchan";
    for (std::string place; !place.contains("poll"); std::this_thread::yield()) {
      std::ifstream{path} >> place;
    }
  }

  std::promise<void> exits;
  std::vector<std::thread> threads;
};

/// Calls exit() while one thread has a turn and two others are waiting. The elections are destroyed
/// before the pool.
[[noreturn]] void exit_in_a_turn() {
  static const ddg_options options = [] {
    ddg_options it{};
    it.where = "memory";
    return it;
  }();
  static std::promise<void> begins;
  static Pool pool;
  static Election mail{"mail", options};
  static Election standby{"mail", options};
  pool.threads.emplace_back([exits = pool.exits.get_future()] {
    while (const auto turn = mail.wait()) {
      begins.set_value();
      exits.wait();
      const bool is_free = Election{"mail", options}.wait_for(std::chrono::seconds{0}).has_value();
      std::fputs(!is_free && turn->goes_on() ? "kept, " : "lost, ", stderr);
    }
  });
  begins.get_future().wait();
  pool.start_waiting(standby);
  pool.start_waiting(standby);
  alarm(50);  // Kills the process if a wait is never interrupted.
  std::exit(0);
}

TEST(Exit, wakes_waiting_threads_without_ending_another_threads_turn) {
  EXPECT_EXIT(exit_in_a_turn(), testing::ExitedWithCode(0), "^kept, joined$");
}

}  // namespace
}  // namespace duckduckgoose
