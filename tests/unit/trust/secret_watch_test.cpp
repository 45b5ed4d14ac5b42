#include "trust/secret_watch.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <semaphore>

namespace duckduckgoose::trust {
namespace {

using testing::HasSubstr;

TEST(SecretChanges, ignore_a_partially_written_file) {
  const auto of = [](const std::string& text) { return *Secrets::parse(text); };
  const std::string old = Secret::generate().text() + "\n";
  const std::string both = Secret::generate().text() + "\n" + old;
  const std::string half = both.substr(0, old.size());
  SecretDebouncer looks{of(old)};
  EXPECT_FALSE(looks.add(of(half)));
  EXPECT_FALSE(looks.add(of(both)));
  EXPECT_EQ(looks.add(of(both)), of(both));
  EXPECT_FALSE(looks.add(of(both)));
}

class SecretWatchTest : public testing::Test {
 protected:
  SecretWatchTest() {
    std::string pattern = testing::TempDir() + "watch-XXXXXX";
    directory_ = mkdtemp(pattern.data());
    path_ = directory_ + "/secret";
  }
  ~SecretWatchTest() override { std::filesystem::remove_all(directory_); }

  void put(const std::string& text) const {
    std::ofstream{path_ + ".new"} << text;
    std::filesystem::permissions(path_ + ".new", std::filesystem::perms::owner_read);
    std::filesystem::rename(path_ + ".new", path_);
  }

  std::expected<Secrets, std::string> next(SecretWatch& watch) {
    news_.acquire();  // bounded by the test's timeout
    return watch.take().value_or(std::unexpected{"there is no news"});
  }

  std::string directory_;
  std::string path_;
  std::counting_semaphore<> news_{0};
};

TEST_F(SecretWatchTest, reports_each_change_to_the_secret_file_once) {
  const Secret first = Secret::generate();
  const Secret second = Secret::generate();
  put(first.text());
  SecretWatch watch{path_, read_secret_file(path_)->secrets, [this] { news_.release(); }};
  put(first.text() + "\n# the same\n");
  put(second.text() + "\n" + first.text());
  EXPECT_EQ(next(watch)->all(), (std::vector{second, first}));
  put("");
  EXPECT_THAT(next(watch).error(), HasSubstr("does not contain a secret"));
  std::filesystem::remove(path_);
  EXPECT_THAT(next(watch).error(), HasSubstr("No such file"));
  put(first.text());
  EXPECT_EQ(next(watch)->all(), std::vector{first});
}

}  // namespace
}  // namespace duckduckgoose::trust
