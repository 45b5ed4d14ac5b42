#include "os/usage.hpp"

#include <fcntl.h>
#include <gtest/gtest.h>

#include <vector>

#include "os/descriptor.hpp"

namespace duckduckgoose::os {
namespace {

TEST(Usage, counts_open_files) {
  const std::uint64_t before = usage().open_files;
  EXPECT_GE(before, 3U);
  std::vector<Descriptor> files;
  for (int i = 0; i < 10; ++i) files.emplace_back(open("/dev/null", O_RDONLY | O_CLOEXEC));
  EXPECT_EQ(usage().open_files, before + files.size());
}

TEST(Usage, counts_memory_once_it_is_written_to) {
  constexpr std::size_t bytes = 64U << 20U;
  const Usage before = usage();
  const std::vector<char> memory(bytes, 'x');
  const Usage after = usage();
  EXPECT_GE(after.resident_bytes, before.resident_bytes + bytes / 2) << memory.back();
  EXPECT_GE(after.virtual_bytes, after.resident_bytes);
}

TEST(Usage, counts_cpu_time) {
  const Duration before = usage().cpu_time;
  while (usage().cpu_time < before + std::chrono::milliseconds{10}) continue;
}

}  // namespace
}  // namespace duckduckgoose::os
