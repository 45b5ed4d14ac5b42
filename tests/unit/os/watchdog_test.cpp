#include "os/process/watchdog_thread.hpp"

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <string>
#include <tuple>
#include <vector>

#include "children.hpp"
#include "os/clock.hpp"

// A thread of an earlier test might still be exiting when a test here forks. By default, the thread
// sanitizer would then kill the child as soon as it starts a thread.
extern "C" const char* __tsan_default_options() { return "die_after_fork=0"; }

namespace duckduckgoose::os {
namespace {

using namespace std::chrono_literals;

Program sleeper() { return {.argv = {"sleep", "1000"}, .environment = environment_with({})}; }

Containment contained(const std::string& name) {
  return Containment::choose(ContainLevel::sweep, "backstop-" + name + std::to_string(getpid()))
      .value();
}

/// Waits for a child to exit, and returns its exit code as a shell would report it.
int ended(pid_t child) {
  int status = 0;
  EXPECT_EQ(wait_for_child(child, &status), child);
  return exit_code_of(status);
}

TEST(WatchdogThread, kills_the_contained_processes_at_the_deadline) {
  const Containment containment = contained("time");
  WatchdogThread watchdog{containment};
  const pid_t child = containment.start(sleeper()).value();
  const Instant last = now() + 30ms;
  watchdog.arm(last);
  EXPECT_EQ(ended(child), exit_code::signalled + SIGKILL);
  EXPECT_GE(now(), last);
  EXPECT_TRUE(watchdog.has_killed());
}

TEST(WatchdogThread, deadline_can_be_postponed_or_cancelled) {
  const Containment first = contained("first");
  const Containment second = contained("second");
  WatchdogThread idle{first};
  WatchdogThread watchdog{second};
  const pid_t spared = first.start(sleeper()).value();
  const pid_t child = second.start(sleeper()).value();
  const Instant soon = now() + 1s;  // leaves time for the next lines even on a slow machine
  const Instant last = soon + 100ms;
  idle.arm(soon);
  idle.disarm();
  watchdog.arm(soon);
  watchdog.arm(last);
  EXPECT_EQ(ended(child), exit_code::signalled + SIGKILL);
  EXPECT_GE(now(), last);
  EXPECT_EQ(waitpid(spared, nullptr, WNOHANG), 0);
  EXPECT_FALSE(idle.has_killed());
  EXPECT_TRUE(first.kill_all(getpid(), 0, 10s));
}

// kill() does not block, so the caller can do other work while the processes are being killed.
TEST(WatchdogThread, kills_the_processes_on_request_and_reports_when_all_are_dead) {
  const Containment containment = contained("at-once");
  WatchdogThread watchdog{containment};
  const pid_t child = containment.start(sleeper()).value();
  EXPECT_FALSE(watchdog.kill())
      << "expected the first kill() to return without waiting until all processes are dead";
  EXPECT_EQ(ended(child), exit_code::signalled + SIGKILL);
  ASSERT_TRUE(wait_until([&] { return watchdog.kill(); }));
  watchdog.arm(now() + 1h);
  EXPECT_TRUE(watchdog.has_killed())
      << "expected has_killed() to stay true after arm(), because only disarm() resets it";
  watchdog.disarm();
  EXPECT_FALSE(watchdog.has_killed());
}

/// Forks a keeper that has two children: a daemon and a hung node.
struct Blocked {
  Blocked() {
    int ends[2] = {-1, -1};
    EXPECT_EQ(pipe(ends), 0);
    keeper = fork();
    if (keeper == 0) be_keeper(ends[1]);
    close(ends[1]);
    EXPECT_EQ(read_from_child(ends[0], pids, sizeof pids), static_cast<ssize_t>(sizeof pids));
    close(ends[0]);
  }

  [[noreturn]] static void be_keeper(int tell) {
    adopt_orphans();
    const Containment containment = contained("keeper");
    int armed[2] = {-1, -1};
    EXPECT_EQ(pipe(armed), 0);
    pid_t pids[2] = {fork(), 0};
    if (pids[0] == 0) {
      WatchdogThread watchdog{containment};
      watchdog.arm(now() + 1h);
      std::ignore = write(armed[1], "!", 1);
      while (true) pause();
    }
    char mark = 0;
    EXPECT_EQ(read_from_child(armed[0], &mark, 1), 1);
    // The kernel would kill a direct child with its parent, but not that child's own children.
    const pid_t daemon = containment
                             .start({.argv = {"setsid", "--fork", "sleep", "1000"},
                                     .environment = environment_with({})})
                             .value();
    wait_for_child(daemon);
    for (const pid_t it : children_of(getpid())) {
      if (it != pids[0]) pids[1] = it;
    }
    std::ignore = write(tell, pids, sizeof pids);
    while (true) pause();
  }

  pid_t keeper = 0;
  pid_t pids[2] = {0, 0};  ///< The ids of the node and the daemon.
};

// A node that is blocked on disk I/O does not notice that its keeper has died.
TEST(WatchdogThread, kills_the_contained_processes_when_the_keeper_dies) {
  adopt_orphans();
  const Blocked blocked;
  ASSERT_NE(blocked.pids[1], 0);
  kill(blocked.keeper, SIGKILL);
  EXPECT_EQ(ended(blocked.keeper), exit_code::signalled + SIGKILL);
  EXPECT_EQ(ended(blocked.pids[1]), exit_code::signalled + SIGKILL);
  kill(blocked.pids[0], SIGKILL);
  EXPECT_EQ(ended(blocked.pids[0]), exit_code::signalled + SIGKILL);
}

}  // namespace
}  // namespace duckduckgoose::os
