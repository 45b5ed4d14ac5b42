#pragma once

// Helpers shared by the tests of Containment.

#include <gtest/gtest.h>
#include <unistd.h>

#include <string>

#include "children.hpp"
#include "os/process/containment.hpp"

namespace duckduckgoose::os {

inline int exit_code_of_child(pid_t process) {
  int status = 0;
  EXPECT_GT(wait_for_child(process, &status), 0);
  return exit_code_of(status);
}

inline std::string run_id() { return "containment-test-" + std::to_string(getpid()); }

}  // namespace duckduckgoose::os
