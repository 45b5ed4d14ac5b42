#include "net/local.hpp"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

namespace duckduckgoose::net::test {
namespace {

LocalConnection::Listener deaf() {
  return {.on_line = [](std::string_view) {}, .on_end = [] {}};
}

/// A folder of its own for each test.
class Local : public testing::Test {
 protected:
  Local() {
    std::string name = testing::TempDir() + "local.XXXXXX";
    directory_ = mkdtemp(name.data());
  }
  ~Local() override { std::filesystem::remove_all(directory_); }

  /// Accepts lines, and keeps the last one in `accepted_`.
  [[nodiscard]] std::unique_ptr<LocalServer> serve(const LocalConnection::Listener& listener) {
    auto server = LocalServer::listen(loop_, path(), [this, listener](auto line) {
      accepted_ = std::move(line);
      accepted_->listen(listener);
    });
    EXPECT_TRUE(server) << server.error();
    return server ? std::move(*server) : nullptr;
  }
  [[nodiscard]] std::string path() const { return directory_ + "/run/4001.sock"; }

  std::string directory_;
  Loop loop_;
  std::unique_ptr<LocalConnection> accepted_;
};

TEST_F(Local, lines_come_whole_and_in_order_and_then_the_end) {
  std::vector<std::string> heard;
  const auto server = serve({.on_line = [&](std::string_view line) { heard.emplace_back(line); },
                             .on_end = [this] { loop_.stop(); }});
  {
    const auto line = LocalConnection::connect(loop_, path(), deaf());
    ASSERT_NE(line, nullptr);
    constexpr uid_t nobody = 65534;  // The kernel gives this id to users that are not mapped.
    if (getuid() != nobody) {
      EXPECT_EQ(line->user(), getuid());
      EXPECT_EQ(owner_of(path()), getuid());
    }
    using std::filesystem::perms;
    EXPECT_EQ(std::filesystem::status(path()).permissions() & perms::others_write,
              perms::others_write);
    EXPECT_TRUE(line->send("one\ntw"));
    EXPECT_TRUE(line->send("o\n\n" + std::string(LocalConnection::line_bytes_max, 'x') + "\n"));
  }
  loop_.run();
  EXPECT_EQ(heard, (std::vector<std::string>{"one", "two", "",
                                             std::string(LocalConnection::line_bytes_max, 'x')}));
}

TEST_F(Local, a_line_that_is_too_long_ends_the_connection) {
  int lines = 0;
  const auto server = serve({.on_line = [&](std::string_view) { ++lines; }, .on_end = [] {}});
  const auto line = LocalConnection::connect(
      loop_, path(), {.on_line = [](std::string_view) {}, .on_end = [this] { loop_.stop(); }});
  ASSERT_NE(line, nullptr);
  EXPECT_TRUE(line->send(std::string(LocalConnection::line_bytes_max + 1, 'x')));
  loop_.run();
  EXPECT_EQ(lines, 0);
  EXPECT_FALSE(line->send("to nobody\n"));
}

// A stopped process must not block the other one.
TEST_F(Local, a_side_that_does_not_read_loses_the_connection) {
  bool has_ended = false;
  const auto server = serve(deaf());
  const auto line = LocalConnection::connect(loop_, path(),
                                             {.on_line = [](std::string_view) {},
                                              .on_end =
                                                  [&] {
                                                    has_ended = true;
                                                    loop_.stop();
                                                  }});
  ASSERT_NE(line, nullptr);
  constexpr int many = 100'000;
  int sent = 0;
  while (sent < many && line->send("line\n")) ++sent;
  EXPECT_GT(sent, 0);
  EXPECT_LT(sent, many);
  EXPECT_FALSE(has_ended);
  loop_.run();
  EXPECT_TRUE(has_ended);
}

TEST_F(Local, a_listener_may_destroy_its_line) {
  const auto server = serve({.on_line = [this](std::string_view) { accepted_.reset(); },
                             .on_end = [] { FAIL() << "nobody listens any more"; }});
  const auto line = LocalConnection::connect(
      loop_, path(), {.on_line = [](std::string_view) {}, .on_end = [this] { loop_.stop(); }});
  ASSERT_NE(line, nullptr);
  EXPECT_TRUE(line->send("one\ntwo\n"));
  loop_.run();
  EXPECT_EQ(accepted_, nullptr);
}

TEST_F(Local, a_server_takes_over_the_socket_of_a_dead_one) {
  const std::string kept = directory_ + "/kept";
  {
    const auto server = serve(deaf());
    // A killed process leaves its socket behind.
    ASSERT_EQ(link(path().c_str(), kept.c_str()), 0);
    EXPECT_FALSE(LocalServer::listen(loop_, path(), [](auto) {}));
    EXPECT_NE(LocalConnection::connect(loop_, path(), deaf()), nullptr);
  }
  EXPECT_FALSE(std::filesystem::exists(path()));
  EXPECT_EQ(LocalConnection::connect(loop_, path(), deaf()), nullptr);
  std::filesystem::rename(kept, path());
  EXPECT_EQ(LocalConnection::connect(loop_, path(), deaf()), nullptr);
  const auto server = serve(deaf());
  EXPECT_NE(LocalConnection::connect(loop_, path(), deaf()), nullptr);
}

// The folder was cleaned up, so the next process has made its own socket there.
TEST_F(Local, a_server_leaves_the_socket_of_the_next_one_alone) {
  auto server = serve(deaf());
  std::filesystem::remove(path());
  const auto next = serve(deaf());
  server.reset();
  EXPECT_NE(LocalConnection::connect(loop_, path(), deaf()), nullptr);
}

TEST_F(Local, a_server_says_why_it_cannot_listen) {
  const auto listen = [this](const std::string& path) {
    return LocalServer::listen(loop_, path, [](auto) {}).error();
  };
  EXPECT_EQ(listen(directory_ + "/no/folder/x"),
            "cannot listen on " + directory_ + "/no/folder/x: No such file or directory");
  const std::string file = directory_ + "/file";
  ASSERT_EQ(mkdir(file.c_str(), 0700), 0);
  EXPECT_EQ(listen(file), "cannot listen on " + file + ": Address already in use");
  const std::string long_path = directory_ + "/" + std::string(108, 'x');
  EXPECT_EQ(listen(long_path), "cannot listen on " + long_path + ": File name too long");
}

TEST_F(Local, the_paths_of_a_node_fit_into_a_socket) {
  setenv("XDG_RUNTIME_DIR", "/run/user/1000", 1);  // NOLINT(concurrency-mt-unsafe)
  EXPECT_EQ(
      local_paths(4001, "/data"),
      (std::vector<std::string>{"/run/duckduckgoose/4001.sock",
                                "/run/user/1000/duckduckgoose/4001.sock", "/data/runners.sock"}));
  unsetenv("XDG_RUNTIME_DIR");  // NOLINT(concurrency-mt-unsafe)
  EXPECT_EQ(local_paths(4001, "/" + std::string(100, 'x')),
            std::vector<std::string>{"/run/duckduckgoose/4001.sock"});
}

}  // namespace
}  // namespace duckduckgoose::net::test
