#include "os/open_files.hpp"

#include <gtest/gtest.h>
#include <sys/resource.h>

namespace duckduckgoose::os {
namespace {

TEST(OpenFiles, limit_is_raised_up_to_the_hard_limit_and_never_lowered) {
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit few{.rlim_cur = 64, .rlim_max = before.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &few), 0);
  EXPECT_EQ(open_files_max(), 64U);
  raise_open_files_max(100);
  EXPECT_EQ(open_files_max(), 100U);
  raise_open_files_max(80);
  EXPECT_EQ(open_files_max(), 100U);
  raise_open_files_max(before.rlim_max + 1);
  EXPECT_EQ(open_files_max(), before.rlim_max);
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &before), 0);
}

}  // namespace
}  // namespace duckduckgoose::os
