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

/// Gives each test its own temporary directory.
class Local : public testing::Test {
 protected:
  Local() {
    std::string name = testing::TempDir() + "local.XXXXXX";
    directory_ = mkdtemp(name.data());
  }
  ~Local() override { std::filesystem::remove_all(directory_); }

  /// Accepts connections, and keeps the latest one in `accepted_`.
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

TEST_F(Local, delivers_complete_lines_in_order_before_eof) {
  std::vector<std::string> heard;
  const auto server = serve({.on_line = [&](std::string_view line) { heard.emplace_back(line); },
                             .on_end = [this] { loop_.stop(); }});
  {
    const auto line = LocalConnection::connect(loop_, path(), deaf());
    ASSERT_NE(line, nullptr);
    constexpr uid_t nobody = 65534;  // The kernel reports unmapped users with this ID.
    if (getuid() != nobody) {
      EXPECT_EQ(line->peer_uid(), getuid());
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

TEST_F(Local, delivers_the_last_lines_of_a_peer_even_if_a_response_to_it_fails) {
  std::unique_ptr<LocalConnection> peer;
  std::vector<std::string> heard;
  const auto on_line = [&](std::string_view line) {
    heard.emplace_back(line);
    if (peer) {
      EXPECT_TRUE(accepted_->send("never read\n"));
      EXPECT_TRUE(peer->send("second\nlast\n"));
      peer.reset();
    }
    EXPECT_FALSE(accepted_->send("too late\n"));
  };
  const auto server = serve({.on_line = on_line, .on_end = [this] { loop_.stop(); }});
  peer = LocalConnection::connect(loop_, path(), deaf());
  ASSERT_NE(peer, nullptr);
  EXPECT_TRUE(peer->send("first\n"));
  loop_.run();
  EXPECT_EQ(heard, (std::vector<std::string>{"first", "second", "last"}));
}

TEST_F(Local, overlong_line_closes_the_connection) {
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

// A process must not block just because its peer has been suspended.
TEST_F(Local, closes_the_connection_if_the_peer_does_not_read) {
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

TEST_F(Local, connection_can_be_destroyed_from_inside_its_callback) {
  const auto server = serve(
      {.on_line = [this](std::string_view) { accepted_.reset(); },
       .on_end = [] { FAIL() << "expected no on_end call after the connection was destroyed"; }});
  const auto line = LocalConnection::connect(
      loop_, path(), {.on_line = [](std::string_view) {}, .on_end = [this] { loop_.stop(); }});
  ASSERT_NE(line, nullptr);
  EXPECT_TRUE(line->send("one\ntwo\n"));
  loop_.run();
  EXPECT_EQ(accepted_, nullptr);
}

TEST_F(Local, server_replaces_a_stale_socket_but_not_a_live_one) {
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

// The first server's socket was deleted, and a second server has since bound the same path.
TEST_F(Local, server_does_not_unlink_the_socket_of_its_successor) {
  auto server = serve(deaf());
  std::filesystem::remove(path());
  const auto next = serve(deaf());
  server.reset();
  EXPECT_NE(LocalConnection::connect(loop_, path(), deaf()), nullptr);
}

TEST_F(Local, server_reports_why_it_cannot_listen) {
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

TEST_F(Local, lists_only_socket_paths_that_fit_in_a_socket_address) {
  setenv("XDG_RUNTIME_DIR", "/run/user/1000", 1);  // NOLINT(concurrency-mt-unsafe)
  EXPECT_EQ(
      runner_socket_paths(4001, "/data"),
      (std::vector<std::string>{"/run/duckduckgoose/4001.sock",
                                "/run/user/1000/duckduckgoose/4001.sock", "/data/runners.sock"}));
  unsetenv("XDG_RUNTIME_DIR");  // NOLINT(concurrency-mt-unsafe)
  EXPECT_EQ(runner_socket_paths(4001, "/" + std::string(100, 'x')),
            std::vector<std::string>{"/run/duckduckgoose/4001.sock"});
}

}  // namespace
}  // namespace duckduckgoose::net::test
