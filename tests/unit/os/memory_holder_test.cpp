#include "os/process/memory_holder.hpp"

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <iterator>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "children.hpp"
#include "os/process/containment.hpp"
#include "os/process/processes.hpp"

namespace duckduckgoose::os {
namespace {

TEST(MemoryHolder, closes_inherited_files_blocks_signals_and_exits_after_its_parent) {
  std::array<int, 2> ready{};
  ASSERT_EQ(pipe(ready.data()), 0);
  const pid_t process = fork();
  if (process == 0) {
    start_memory_holder();
    std::ignore = write(ready[1], "x", 1);
    while (true) pause();
  }
  char byte = 0;
  ASSERT_EQ(read_from_child(ready[0], &byte, 1), 1);
  const std::vector<pid_t> children = children_of(process);
  ASSERT_EQ(children.size(), 1U);
  const pid_t holder = children.front();
  const std::string directory = "/proc/" + std::to_string(holder) + "/";
  EXPECT_TRUE(wait_until([&] {
    const std::filesystem::directory_iterator files{directory + "fd"};
    return std::distance(begin(files), end(files)) == 1;  // to detect the parent's death
  }));
  kill(holder, SIGTERM);
  EXPECT_TRUE(read_pseudo_file(directory + "status").contains("ShdPnd:\t0000000000004000"));

  kill(process, SIGKILL);
  int status = 0;
  EXPECT_EQ(wait_for_child(process, &status), process);
  EXPECT_TRUE(WIFSIGNALED(status));
  EXPECT_TRUE(wait_until([&] {
    const auto now = find_process(holder);
    return !now || now->has_ended;
  }));
  close(ready[0]);
  close(ready[1]);
}

// If the keeper is unresponsive, the node kills all of its own children except the memory holder.
TEST(MemoryHolder, is_spared_when_the_workload_is_killed) {
  const pid_t process = fork();
  if (process == 0) {
    start_memory_holder();
    const auto chosen = Containment::choose(ContainLevel::sweep, "memory-holder");
    const bool are_dead = chosen && chosen->kill_all(getpid(), 0, std::chrono::seconds{1});
    const std::vector<pid_t> left = children_of(getpid());
    const auto holder = left.empty() ? std::nullopt : find_process(left.front());
    _exit(are_dead && holder && !holder->has_ended ? 0 : 1);
  }
  int status = 0;
  EXPECT_EQ(wait_for_child(process, &status), process);
  EXPECT_TRUE(WIFEXITED(status) && WEXITSTATUS(status) == 0);
}

}  // namespace
}  // namespace duckduckgoose::os
