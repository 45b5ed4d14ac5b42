#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <stdexcept>
#include <string>

#include "trust/secret.hpp"

namespace duckduckgoose::trust {
namespace {

using testing::HasSubstr;

/// Gives each test its own temporary directory.
class SecretFileTest : public testing::Test {
 protected:
  SecretFileTest() {
    std::string pattern = testing::TempDir() + "secret-XXXXXX";
    directory_ = mkdtemp(pattern.data());
  }
  ~SecretFileTest() override { std::filesystem::remove_all(directory_); }

  /// Writes a file with these permissions and returns its path.
  [[nodiscard]] std::string put(const std::string& text, mode_t mode = 0600) const {
    std::ofstream{path()} << text;
    EXPECT_EQ(chmod(path().c_str(), mode), 0);
    return path();
  }
  [[nodiscard]] std::string path() const { return directory_ + "/secret"; }

  std::string directory_;
};

TEST_F(SecretFileTest, in_utf16_is_rejected_with_the_command_that_converts_it) {
  std::string text = "\xff\xfe";
  for (const char it : Secret::generate().text()) text += {it, '\0'};
  const auto read = read_secret_file(put(text));
  ASSERT_FALSE(read);
  EXPECT_THAT(read.error(), HasSubstr(path() + " is encoded in UTF-16; convert it with `iconv "));
}

TEST_F(SecretFileTest, is_created_with_mode_0600_along_with_its_directories) {
  const std::string deep = directory_ + "/etc/duckduckgoose/secret";
  const auto made = make_secret_file(deep);
  ASSERT_TRUE(made) << made.error();
  struct stat found{};
  ASSERT_EQ(stat(deep.c_str(), &found), 0);
  EXPECT_EQ(found.st_mode & 0777U, 0600U);
  const auto read = read_secret_file(deep);
  ASSERT_TRUE(read) << read.error();
  EXPECT_EQ(read->secrets.first(), *made);
  EXPECT_FALSE(read->is_widely_readable);
}

TEST_F(SecretFileTest, is_never_overwritten) {
  const auto made = make_secret_file(path());
  ASSERT_TRUE(made) << made.error();
  EXPECT_EQ(make_secret_file(path()).error(),
            path() +
                " already exists and was not overwritten; all machines in a cluster need the same "
                "secret, so copy this file to the other machines");
  EXPECT_EQ(read_secret_file(path())->secrets.first(), *made);
}

TEST_F(SecretFileTest, world_readable_file_is_accepted_but_flagged_as_widely_readable) {
  const auto read = read_secret_file(put(Secret::generate().text(), 0444));
  ASSERT_TRUE(read) << read.error();
  EXPECT_TRUE(read->is_widely_readable);
}

TEST_F(SecretFileTest, file_owned_by_another_user_is_accepted_but_flagged_as_widely_readable) {
  if (geteuid() != 0) GTEST_SKIP() << "only root can change a file's owner";
  constexpr uid_t nobody = 65534;
  const std::string path = put(Secret::generate().text());
  ASSERT_EQ(chown(path.c_str(), nobody, nobody), 0);
  const auto read = read_secret_file(path);
  ASSERT_TRUE(read) << read.error();
  EXPECT_TRUE(read->is_widely_readable);
}

// Kubernetes makes root the file's owner and lets the pod's group read it.
TEST_F(SecretFileTest, group_readable_file_is_not_flagged_if_the_user_needs_group_access) {
  if (geteuid() != 0) GTEST_SKIP() << "only root can become another user";
  constexpr uid_t nobody = 65534;
  const auto is_risky = [&](mode_t mode) {
    const std::string file = put(Secret::generate().text(), mode);
    EXPECT_EQ(chmod(directory_.c_str(), 0755), 0);
    EXPECT_EQ(seteuid(nobody), 0);  // the effective group is still root's
    const auto read = read_secret_file(file);
    EXPECT_EQ(seteuid(0), 0);
    return read ? read->is_widely_readable : throw std::runtime_error{read.error()};
  };
  EXPECT_FALSE(is_risky(0440));
  EXPECT_TRUE(is_risky(0444));
  EXPECT_TRUE(read_secret_file(put(Secret::generate().text(), 0440))->is_widely_readable)
      << "expected mode 0440 to be flagged for root, which does not need group access";
}

TEST_F(SecretFileTest, is_rejected_if_others_can_write_to_it) {
  for (const mode_t mode : {0620U, 0602U}) {
    const auto read = read_secret_file(put(Secret::generate().text(), mode));
    ASSERT_FALSE(read);
    EXPECT_THAT(read.error(), HasSubstr("run: chmod go-w " + path()));
  }
}

TEST_F(SecretFileTest, error_explains_a_missing_empty_oversized_or_non_regular_file) {
  EXPECT_EQ(read_secret_file(path()).error(),
            "cannot read the secret file " + path() +
                ": No such file or directory; copy the file from another machine in the cluster, "
                "or generate the cluster's first secret with `duckduckgoose secret " +
                path() + "`");
  EXPECT_EQ(read_secret_file(put("")).error(),
            "the secret file " + path() + " does not contain a secret");
  EXPECT_THAT(read_secret_file(put("missing /etc/the secret")).error(),
              HasSubstr("cannot read the secret file /etc/the secret: No such file"));
  EXPECT_THAT(read_secret_file(directory_).error(), HasSubstr("not a regular file"));
  EXPECT_THAT(read_secret_file(put(Secret::generate().text() + std::string(70'000, '\n'))).error(),
              HasSubstr("larger than 64 KiB"));
  const std::string pipe = directory_ + "/pipe";
  ASSERT_EQ(mkfifo(pipe.c_str(), 0600), 0);
  EXPECT_THAT(read_secret_file(pipe).error(), HasSubstr("not a regular file"));
}

}  // namespace
}  // namespace duckduckgoose::trust
