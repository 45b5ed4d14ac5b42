#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <future>
#include <vector>

#include "net/server.hpp"
#include "raw_client.hpp"
#include "running_server.hpp"

namespace duckduckgoose::net::test {
namespace {

using std::chrono_literals::operator""s;

/// Raises the limit on open files to the hard limit for the duration of the test.
class ManyFiles {
 public:
  ManyFiles() {
    getrlimit(RLIMIT_NOFILE, &before_);
    rlimit more = before_;
    more.rlim_cur = more.rlim_max;
    setrlimit(RLIMIT_NOFILE, &more);
    count_ = more.rlim_cur;
  }
  ~ManyFiles() { setrlimit(RLIMIT_NOFILE, &before_); }
  ManyFiles(const ManyFiles&) = delete;
  ManyFiles& operator=(const ManyFiles&) = delete;
  [[nodiscard]] std::size_t count() const { return count_; }

 private:
  rlimit before_{};
  std::size_t count_ = 0;
};

/// The number of idle connections that fit within the open files limit, up to 10,000. Both ends of
/// each connection are in this process.
std::size_t flood_size(const ManyFiles& files) {
  constexpr std::size_t wanted = 10'000;
  return std::min(wanted, (files.count() - files_reserved) / 2 - 200);
}

std::vector<RawClient> connect_many(std::uint16_t port, std::size_t count) {
  std::vector<RawClient> clients;
  clients.reserve(count);
  for (std::size_t i = 0; i < count; ++i) clients.emplace_back(port);
  return clients;
}

TEST(Server, keeps_ten_thousand_idle_connections) {
  const ManyFiles files;
  const std::size_t count = flood_size(files);
  ServerOptions options;
  options.limits.connections_max = count + 100;
  options.limits.idle_timeout =
      600s;  // the first connection must still be open when the last is made
  RunningServer server{echo, options};
  const auto idle = connect_many(server.port(), count);
  EXPECT_EQ(RawClient{server.port()}.get("/x").status, 200U);
  EXPECT_GE(server.in_loop([](Server& inside) { return inside.connections(); }), count);
}

TEST(Server, evicts_the_longest_idle_connection_when_full) {
  ServerOptions options;
  options.limits.connections_max = 20;
  RunningServer server{echo, options};
  auto idle = connect_many(server.port(), 20);
  for (RawClient& client : idle) EXPECT_EQ(client.get("/x").status, 200U);
  EXPECT_EQ(idle[0].get("/again").status, 200U);  // now idle[1] has been idle the longest
  RawClient one_more{server.port()};
  EXPECT_EQ(one_more.get("/x").status, 200U);
  EXPECT_TRUE(idle[1].ends());
  EXPECT_EQ(idle[0].get("/x").status, 200U);
  EXPECT_EQ(idle[2].get("/x").status, 200U);
}

// Otherwise incomplete requests could occupy all connection slots indefinitely.
TEST(Server, evicts_the_oldest_incomplete_request_when_full) {
  ServerOptions options;
  options.limits.connections_max = 20;
  options.limits.header_timeout = 600s;
  RunningServer server{echo, options};
  auto slow = connect_many(server.port(), 20);
  for (RawClient& client : slow) client.send("GET /x HTTP/1.1\r\n");
  RawClient newcomer{server.port()};
  EXPECT_TRUE(slow[0].ends());
  RawClient{server.port()}.send("GET");
  EXPECT_TRUE(slow[1].ends());
  EXPECT_EQ(newcomer.get("/x").status, 200U)
      << "expected the newer connection to be served, because older ones are evicted first";
}

TEST(Server, answers_503_when_all_connections_are_busy) {
  ServerOptions options;
  options.limits.connections_max = 20;
  std::promise<void> all_busy;
  std::vector<Responder> waiting;
  RunningServer server{[&](const Request& request, Responder responder) {
                         if (request.target == "/x") return echo(request, std::move(responder));
                         waiting.push_back(std::move(responder));
                         if (waiting.size() == 20) all_busy.set_value();
                       },
                       options};
  auto busy = connect_many(server.port(), 20);
  for (RawClient& client : busy) client.send("GET /wait HTTP/1.1\r\nHost: localhost\r\n\r\n");
  all_busy.get_future().get();
  RawClient refused{server.port()};
  const auto answer = refused.answer();
  EXPECT_EQ(answer->status, 503U);
  EXPECT_EQ(answer->fields.at("connection"), "close");
  server.in_loop([&](Server&) { waiting.clear(); });
  for (RawClient& client : busy) EXPECT_EQ(client.answer()->status, 503U);
  EXPECT_EQ(RawClient{server.port()}.get("/x").status, 200U);
}

// The state file, the log and the links also need file descriptors.
TEST(Server, reserves_open_files_for_the_rest_of_the_node) {
  const ManyFiles files;
  rlimit few{.rlim_cur = files_reserved + 20, .rlim_max = files.count()};
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &few), 0);
  RunningServer server{echo};
  few.rlim_cur = few.rlim_max;
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &few), 0);
  auto idle = connect_many(server.port(), 60);
  EXPECT_EQ(idle.back().get("/x").status, 200U);
  EXPECT_LE(server.in_loop([](Server& inside) { return inside.connections(); }), 20U);
}

// Links do not count as HTTP sessions, and there can be thousands of them.
TEST(Server, rejects_links_before_they_reach_the_open_files_limit) {
  const ManyFiles files;
  const rlimit few{.rlim_cur = 200, .rlim_max = files.count()};
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &few), 0);
  std::vector<Link> links;
  bool keeps = true;
  RunningServer server{echo, {}, [&](Link link) {
                         if (keeps) links.push_back(std::move(link));
                       }};
  const rlimit all{.rlim_cur = files.count(), .rlim_max = files.count()};
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &all),
            0);  // for the client ends, which are also in this process
  std::vector<RawClient> peers;
  const auto dial = [&] {
    peers.emplace_back(server.port()).send(upgrade_request());
    const auto answer = peers.back().answer();
    return answer ? answer->status : 0;
  };
  unsigned status = 0;
  while (peers.size() < 200 && (status = dial()) == 101U) continue;
  EXPECT_EQ(status, 503U);
  const std::size_t before = peers.size();
  EXPECT_GT(before, 20U);
  EXPECT_LE(before, (200 - files_spare) / 2);
  server.in_loop([&](Server&) { links.resize(before / 2); });
  peers.clear();
  EXPECT_EQ(dial(), 101U);
  server.in_loop([&](Server&) {  // the client might get its response before on_link runs
    keeps = false;
    links.clear();
  });
}

TEST(Server, resumes_accepting_after_hitting_the_open_files_limit) {
  RunningServer server{echo};
  RawClient early{server.port()};
  EXPECT_EQ(early.get("/x").status, 200U);
  std::vector<int> taken;
  const auto take_all_files = [&] {
    for (int fd = 0; (fd = open("/dev/null", O_RDONLY | O_CLOEXEC)) >= 0;) taken.push_back(fd);
  };
  take_all_files();
  ASSERT_FALSE(taken.empty());
  ::close(taken.back());
  taken.pop_back();
  RawClient late{server.port()};  // takes the last descriptor, so the server cannot accept it
  late.send("GET /late HTTP/1.1\r\nHost: localhost\r\n\r\n");
  EXPECT_TRUE(early.ends())
      << "expected the server to close the idle connection to free a file descriptor";
  for (const int fd : taken) ::close(fd);
  EXPECT_EQ(late.answer()->body, "/late");
  EXPECT_EQ(RawClient{server.port()}.get("/x").status, 200U);
}

}  // namespace
}  // namespace duckduckgoose::net::test
