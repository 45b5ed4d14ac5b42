#include "os/process/process_tree.hpp"

#include <gmock/gmock.h>
#include <unistd.h>

#include <future>
#include <latch>
#include <thread>
#include <vector>

#include "children.hpp"

namespace duckduckgoose::os {
namespace {

class Descendants : public testing::Test {
 protected:
  void TearDown() override {
    kill_children();
    reap_children();
    finished_.count_down();
  }

  static pid_t start_child() {
    const pid_t child = fork();
    if (child == 0) _exit(pause());
    return child;
  }
  /// The thread keeps running, because the main thread would otherwise adopt its child.
  pid_t start_child_in_thread() {
    std::packaged_task<pid_t()> task{start_child};
    auto child = task.get_future();
    threads_.emplace_back([this, start = std::move(task)]() mutable {
      start();
      finished_.wait();
    });
    return child.get();
  }
  void start_idle_threads(int count) {
    for (int i = 0; i < count; ++i) threads_.emplace_back([this] { finished_.wait(); });
  }

 private:
  std::latch finished_{1};
  std::vector<std::jthread> threads_;
};

TEST_F(Descendants, include_the_children_of_every_thread) {
  const pid_t first = start_child_in_thread();
  const pid_t second = start_child_in_thread();
  const pid_t third = start_child();
  EXPECT_THAT(with_descendants({getpid()}, {.processes = 10}),
              testing::UnorderedElementsAre(getpid(), first, second, third));
}

TEST_F(Descendants, of_the_main_thread_come_first) {
  const pid_t child = start_child();
  start_child_in_thread();
  EXPECT_THAT(with_descendants({getpid()}, {.processes = 2}),
              testing::ElementsAre(getpid(), child));
}

TEST_F(Descendants, are_sought_in_a_limited_number_of_threads) {
  start_idle_threads(8);
  const pid_t child = start_child_in_thread();
  EXPECT_THAT(with_descendants({getpid()}, {.processes = 10, .other_threads = 8}),
              testing::ElementsAre(getpid()));
  EXPECT_THAT(with_descendants({getpid()}, {.processes = 10, .other_threads = 9}),
              testing::ElementsAre(getpid(), child));
}

}  // namespace
}  // namespace duckduckgoose::os
