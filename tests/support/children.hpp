#pragma once

// Waits for the child processes of a unit test, with a time limit. A wait that times out fails the
// test at the caller's line and kills the test's children.

#include <gtest/gtest.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstddef>
#include <filesystem>
#include <fstream>
#include <source_location>
#include <thread>

namespace duckduckgoose {

/// The longest wait for a child. It is generous, because the tests must pass on a busy machine.
inline constexpr std::chrono::seconds child_timeout{60};

/// Kills the children of this process without reaping them. ctest would otherwise keep waiting for
/// them to close the test's output.
inline void kill_children() {
  for (const auto& thread : std::filesystem::directory_iterator{"/proc/self/task"}) {
    std::ifstream children{thread.path() / "children"};
    for (pid_t child = 0; children >> child;) kill(child, SIGKILL);
  }
}

/// Polls until `is_true` returns true. Returns false after a timeout.
template <class Condition>
bool wait_until(const Condition& is_true,
                std::source_location caller = std::source_location::current()) {
  const auto deadline = std::chrono::steady_clock::now() + child_timeout;
  while (!is_true()) {
    if (std::chrono::steady_clock::now() > deadline) {
      ADD_FAILURE_AT(caller.file_name(), static_cast<int>(caller.line()))
          << "timed out after " << child_timeout.count() << " s waiting for a child process";
      kill_children();
      return false;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds{1});
  }
  return true;
}

/// Like waitpid(2) without options, but returns 0 after a timeout.
inline pid_t wait_for_child(pid_t child, int* status = nullptr,
                            std::source_location caller = std::source_location::current()) {
  pid_t ended = 0;
  wait_until([&] { return (ended = waitpid(child, status, WNOHANG)) != 0; }, caller);
  return ended;
}

/// Waits until all children have exited, and reaps them.
inline void reap_children(std::source_location caller = std::source_location::current()) {
  while (wait_for_child(-1, nullptr, caller) > 0) continue;
}

/// Like read(2), but returns -1 after a timeout.
inline ssize_t read_from_child(int fd, void* into, std::size_t size,
                               std::source_location caller = std::source_location::current()) {
  pollfd readable{.fd = fd, .events = POLLIN, .revents = 0};
  // Block in poll(2), so that the caller continues as soon as the child has written.
  constexpr int poll_ms = 100;
  const bool is_ready = wait_until([&] { return poll(&readable, 1, poll_ms) > 0; }, caller);
  return is_ready ? read(fd, into, size) : -1;
}

}  // namespace duckduckgoose
