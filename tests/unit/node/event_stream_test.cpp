#include "node/http/event_stream.hpp"

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/time.h>

#include <array>
#include <thread>

#include "folder.hpp"
#include "net/server.hpp"
#include "os/descriptor.hpp"

namespace duckduckgoose::node::testing {
namespace {

/// A client with a tiny receive buffer that reads events only when the test tells it to.
class SlowReader {
 public:
  explicit SlowReader(std::uint16_t port) : socket_{::socket(AF_INET, SOCK_STREAM, 0)} {
    const int least = 1;
    setsockopt(socket_.get(), SOL_SOCKET, SO_RCVBUF, &least, sizeof least);
    const timeval timeout{.tv_sec = 60, .tv_usec = 0};
    setsockopt(socket_.get(), SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    EXPECT_EQ(connect(socket_.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address),
              0);
    const std::string request = "GET /events HTTP/1.1\r\nHost: localhost\r\n\r\n";
    EXPECT_GT(::send(socket_.get(), request.data(), request.size(), 0), 0);
  }

  /// Reads until the text ends with `end`, or nothing arrives for a minute.
  std::string read_until(std::string_view end) {
    std::string text;
    std::array<char, 65536> part{};
    while (!text.ends_with(end)) {
      const ssize_t got = recv(socket_.get(), part.data(), part.size(), 0);
      if (got <= 0) break;
      text.append(part.data(), static_cast<std::size_t>(got));
    }
    return text;
  }

 private:
  Descriptor socket_;
};

TEST(EventStream, replaces_the_events_that_a_slow_reader_missed_with_one_state_event) {
  net::Loop loop;
  Log log{{.sink = [](std::string_view) {}}};
  const Folder directory;
  const History history{loop, log, directory.path("none")};
  wire::NameStatus status;
  status.goose.emplace();
  status.cause = std::string(100'000, 'x');
  EventStream events{loop, history, [&](const std::string&, auto on_status) { on_status(status); }};
  net::ServerOptions options;
  options.port = 0;
  auto server = net::Server::listen(loop, std::move(options));
  ASSERT_TRUE(server) << server.error().text;
  int readers = 0;
  server->serve(
      [&](const net::Request&, net::Responder responder) {
        events.add("", std::move(responder));
        if (++readers == 2) loop.stop();
      },
      [](const net::Link&) {});
  SlowReader slow{server->port()};
  SlowReader never{server->port()};
  loop.run();

  constexpr std::uint64_t changes = 200;  // 20 MB, more than the kernel buffers
  for (status.sequence = 1; status.sequence <= changes; ++status.sequence) {
    status.token = Token{status.sequence};
    events.publish_changes();
  }
  const std::string last = "\ndata: " + wire::to_json(status) + "\n\n";
  std::string text;
  std::jthread reading{[&] {
    text = slow.read_until(last);
    loop.stop();
  }};
  loop.run();
  const auto count = [&](std::string_view word) {
    std::size_t found = 0;
    for (std::size_t at = text.find(word); at != std::string::npos; at = text.find(word, at + 1)) {
      ++found;
    }
    return found;
  };
  EXPECT_TRUE(text.ends_with(last));
  EXPECT_EQ(count("event: state\n"), 2U)
      << "expected one initial state event and one that replaces the missed events";
  EXPECT_LT(count("event: goose\n"), changes);
}

}  // namespace
}  // namespace duckduckgoose::node::testing
