#include "os/process/process_tree.hpp"

#include <gmock/gmock.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <array>
#include <future>
#include <latch>
#include <thread>
#include <vector>

#include "children.hpp"
#include "os/process/containment.hpp"
#include "os/process/processes.hpp"

namespace duckduckgoose::os {
namespace {

class Descendants : public testing::Test {
 protected:
  void SetUp() override {
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    kill_descendants();  // Earlier tests in this process can leave children behind.
  }
  void TearDown() override {
    kill_descendants();
    prctl(PR_SET_CHILD_SUBREAPER, 0);
    finished_.count_down();
  }

  /// Repeats the kill, because this process adopts the children of those that it has killed.
  static void kill_descendants() {
    do {
      kill_children();
    } while (wait_for_child(-1) > 0);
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
  struct Family {
    pid_t parent = 0;
    pid_t child = 0;
  };
  /// Starts a process named "parent", whose second thread starts a process named "child".
  Family start_family() {
    std::array<int, 2> ends{};
    EXPECT_EQ(pipe(ends.data()), 0);
    Family family{.parent = fork()};
    if (family.parent == 0) {
      prctl(PR_SET_NAME, "child");
      const pid_t child = start_child_in_thread();
      prctl(PR_SET_NAME, "parent");
      _exit(write(ends[1], &child, sizeof child) > 0 ? pause() : 1);
    }
    close(ends[1]);
    EXPECT_GT(read_from_child(ends[0], &family.child, sizeof family.child), 0);
    close(ends[0]);
    return family;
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
  // ThreadSanitizer adds a thread of its own.
  const std::size_t threads = threads_of(getpid()).size() - 1;
  EXPECT_THAT(with_descendants({getpid()}, {.processes = 10, .other_threads = threads - 1}),
              testing::ElementsAre(getpid()));
  EXPECT_THAT(with_descendants({getpid()}, {.processes = 10, .other_threads = threads}),
              testing::ElementsAre(getpid(), child));
}

TEST_F(Descendants, of_all_processes_share_one_limit_on_threads) {
  const Family first = start_family();
  const Family second = start_family();
  const WalkLimits limits{.processes = 10, .other_threads = threads_of(first.parent).size() - 1};
  EXPECT_THAT(with_descendants({first.parent, second.parent}, limits), testing::SizeIs(3));
}

TEST_F(Descendants, of_other_threads_are_not_named_because_that_would_delay_a_failover) {
  EXPECT_EQ(process_names({start_family().parent}), "parent");
}

TEST_F(Descendants, of_other_threads_are_tracked_only_on_request) {
  const Family family = start_family();
  ProcessSet tracked;
  tracked.add_trees({family.parent}, false);
  EXPECT_TRUE(tracked.contains(family.parent));
  EXPECT_FALSE(tracked.contains(family.child));
  tracked.add_trees({family.parent}, true);
  EXPECT_TRUE(tracked.contains(family.child));
}

TEST_F(Descendants, of_other_threads_are_killed_with_their_program) {
  const Family family = start_family();
  ASSERT_GT(family.parent, 0);
  Containment::kill_tree(family.parent);
  EXPECT_TRUE(wait_until([&] { return !is_alive(family.child); }));
}

}  // namespace
}  // namespace duckduckgoose::os
