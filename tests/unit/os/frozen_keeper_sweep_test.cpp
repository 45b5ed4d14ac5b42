#include <gtest/gtest.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <functional>

#include "children.hpp"
#include "containment_helpers.hpp"
#include "os/platform.hpp"
#include "os/process/containment.hpp"

namespace duckduckgoose::os {
namespace {

pid_t fork_idle_child() {
  const pid_t child = fork();
  if (child != 0) return child;
  while (true) pause();
}

pid_t fork_zombie() {
  const pid_t child = fork();
  if (child == 0) _exit(0);
  wait_until([child] { return find_process(child)->has_ended; });
  return child;
}

/// Terminates and reaps `child`. True if it had already been sent SIGKILL, which takes precedence.
bool was_killed(pid_t child) {
  if (child > 0) kill(child, SIGTERM);
  return exit_code_of_child(child) == exit_code::signalled + SIGKILL;
}

/// The test plays a frozen keeper. It traces its node, so that it can act in the middle of a sweep
/// without depending on timing.
class FrozenKeeperSweep : public testing::Test {
 protected:
  void SetUp() override {
    adopt_orphans();
    const pid_t probe = fork();
    if (probe == 0) _exit(has_pidfd() && ptrace(PTRACE_TRACEME, 0, nullptr, nullptr) == 0 ? 0 : 1);
    if (exit_code_of_child(probe) != 0) GTEST_SKIP() << "requires ptrace(2) and pidfd_open(2)";
  }
  void TearDown() override { EXPECT_TRUE(containment_.kill_all(getpid(), 0, child_timeout)); }

  /// Forks the node, and leaves it stopped just before it calls `sweep`.
  void start_node(const std::function<bool()>& sweep) {
    node_ = fork();
    if (node_ == 0) {
      ptrace(PTRACE_TRACEME, 0, nullptr, nullptr);
      raise(SIGSTOP);
      _exit(sweep() ? 0 : 1);
    }
    wait_for_child(node_);
    constexpr long options = PTRACE_O_TRACESYSGOOD | PTRACE_O_EXITKILL;
    EXPECT_EQ(ptrace(PTRACE_SETOPTIONS, node_, nullptr, options), 0);
  }

  /// Stops the node when it is about to open `process`. False if the node exits first.
  [[nodiscard]] bool run_node_until_it_inspects(pid_t process) const {
    int status = 0;
    while (ptrace(PTRACE_SYSCALL, node_, nullptr, nullptr) == 0 &&
           wait_for_child(node_, &status) > 0 && WIFSTOPPED(status)) {
      __ptrace_syscall_info call{};
      ptrace(PTRACE_GET_SYSCALL_INFO, node_, sizeof call, &call);
      const bool is_opening =
          call.op == PTRACE_SYSCALL_INFO_ENTRY && call.entry.nr == SYS_pidfd_open;
      if (is_opening && static_cast<pid_t>(call.entry.args[0]) == process) return true;
    }
    return false;
  }

  /// Lets the node finish, and returns the result of its sweep.
  [[nodiscard]] bool finish_sweep() const {
    EXPECT_EQ(ptrace(PTRACE_DETACH, node_, nullptr, nullptr), 0);
    return exit_code_of_child(node_) == 0;
  }

  Containment containment_ = Containment::choose(ContainLevel::sweep, run_id()).value();
  pid_t node_ = 0;
};

TEST_F(FrozenKeeperSweep, is_not_empty_if_a_child_appears_in_the_meantime) {
  const pid_t zombie = fork_zombie();
  start_node([this] { return containment_.kill(getppid(), getpid()); });
  ASSERT_TRUE(run_node_until_it_inspects(zombie));
  fork_idle_child();
  EXPECT_TRUE(finish_sweep());
}

// The killed children remain as zombies, so the list of children does not change.
TEST_F(FrozenKeeperSweep, kills_every_live_child_and_reports_that_it_found_some) {
  const pid_t older = fork_idle_child();
  const pid_t newer = fork_idle_child();
  start_node([this] { return containment_.kill(getppid(), getpid()); });
  EXPECT_TRUE(finish_sweep());
  EXPECT_TRUE(was_killed(older));
  EXPECT_TRUE(was_killed(newer));
}

TEST_F(FrozenKeeperSweep, is_repeated_even_if_the_first_one_is_empty) {
  const pid_t zombie = fork_zombie();
  start_node([this] { return containment_.kill_all_as_child(child_timeout); });
  ASSERT_TRUE(run_node_until_it_inspects(zombie));
  EXPECT_TRUE(run_node_until_it_inspects(zombie)) << "expected a second sweep";
}

// To the node, such a process looks the same as an unrelated one that has reused a child's PID.
TEST_F(FrozenKeeperSweep, spares_a_listed_process_that_now_has_another_parent) {
  const pid_t keeper = fork();
  if (keeper == 0) {
    fork_idle_child();
    while (true) pause();
  }
  ASSERT_TRUE(wait_until([keeper] { return !children_of(keeper).empty(); }));
  const pid_t listed = children_of(keeper).front();
  start_node([&] { return containment_.kill(keeper, getpid()); });
  ASSERT_TRUE(run_node_until_it_inspects(listed));
  kill(keeper, SIGKILL);
  wait_for_child(keeper);
  static_cast<void>(finish_sweep());
  EXPECT_FALSE(was_killed(listed));
}

}  // namespace
}  // namespace duckduckgoose::os
