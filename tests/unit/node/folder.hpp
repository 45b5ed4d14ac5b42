#pragma once

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <string>

namespace duckduckgoose::node::testing {

/// A temporary directory on the real file system, removed by the destructor.
class Folder {
 public:
  Folder() {
    std::string pattern = std::filesystem::temp_directory_path() / "duckduckgoose-test-XXXXXX";
    EXPECT_NE(mkdtemp(pattern.data()), nullptr);
    root_ = pattern;
  }
  ~Folder() { std::filesystem::remove_all(root_); }
  Folder(const Folder&) = delete;
  Folder& operator=(const Folder&) = delete;
  [[nodiscard]] std::string path(const std::string& name) const { return root_ + "/" + name; }

 private:
  std::string root_;
};

}  // namespace duckduckgoose::node::testing
