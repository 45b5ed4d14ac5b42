#pragma once

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <unistd.h>

#include <string>
#include <thread>

#include "children.hpp"
#include "os/descriptor.hpp"

namespace duckduckgoose::os {

/// The shell inherits this thread's network namespace.
inline void shell(const std::string& script) {
  const pid_t child = fork();
  if (child == 0) _exit(execlp("sh", "sh", "-c", script.c_str(), nullptr));
  int status = -1;
  wait_for_child(child, &status);
  ASSERT_EQ(status, 0) << script;
}

/// All tests share one namespace, because the sockets for sending frames stay open.
inline void in_network_namespace(void (*test)()) {
  static Descriptor shared;
  bool is_possible = false;
  std::thread{[&is_possible, test] {
    if (!shared.is_open() && unshare(CLONE_NEWNET) == 0)  // only for this thread
      shared = Descriptor{open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC)};
    is_possible = shared.is_open() && setns(shared.get(), CLONE_NEWNET) == 0;
    if (is_possible) test();
  }}.join();
  if (!is_possible) GTEST_SKIP() << "only root can create a network namespace";
}

}  // namespace duckduckgoose::os
