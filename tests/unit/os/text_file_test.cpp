#include "os/text_file.hpp"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <cerrno>
#include <filesystem>
#include <fstream>

#include "../node/folder.hpp"

namespace duckduckgoose::os {
namespace {

TEST(TextFile, is_truncated_to_whole_lines_at_the_size_limit) {
  const node::testing::Folder directory;
  const std::string path = directory.path("file");
  std::ofstream{path} << "one\ntwo\nthree";
  EXPECT_EQ(read_or_empty(path, 13), "one\ntwo\nthree");
  EXPECT_FALSE(read_text_file(path, 13)->is_truncated);
  EXPECT_EQ(read_or_empty(path, 12), "one\ntwo\n");
  EXPECT_TRUE(read_text_file(path, 12)->is_truncated);
  std::filesystem::resize_file(path, std::uintmax_t{1} << 40U);
  EXPECT_EQ(read_or_empty(path, settings_bytes_max), "one\ntwo\n");
}

TEST(TextFile, rejects_pipes_and_devices) {
  const node::testing::Folder directory;
  const std::string path = directory.path("pipe");
  EXPECT_EQ(read_text_file(path, 10).error(), ENOENT);
  ASSERT_EQ(mkfifo(path.c_str(), S_IRWXU), 0);
  EXPECT_EQ(read_text_file(path, 10).error(), 0);
  EXPECT_EQ(read_text_file("/dev/zero", 10).error(), 0);
}

}  // namespace
}  // namespace duckduckgoose::os
