#include "os/memory.hpp"

#include <gtest/gtest.h>

#include <string>

#include "os/process/processes.hpp"

namespace duckduckgoose::os {
namespace {

long locked_kb() {
  const std::string status = read_pseudo_file("/proc/self/status");
  return std::stol(status.substr(status.find("VmLck:") + 6));
}

// With sanitizers mlock(2) does nothing.
TEST(Memory, locks_the_code_in_memory_if_the_limit_allows) {
  const auto kept = lock_memory(true);
  if (!kept) GTEST_SKIP() << kept.error();
  if (locked_kb() == 0) GTEST_SKIP() << "mlock(2) has no effect here";
  EXPECT_GT(locked_kb(), 1000);
}

}  // namespace
}  // namespace duckduckgoose::os
