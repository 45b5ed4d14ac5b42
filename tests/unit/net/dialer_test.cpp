#include "net/dialer.hpp"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <string>

#include "test_network.hpp"

namespace duckduckgoose::net::test {
namespace {

using std::chrono_literals::operator""ms;

ServerOptions on(std::string host) {
  ServerOptions options;
  options.host = std::move(host);
  return options;
}

/// A port on 127.0.0.1 that is bound but not listening, so connections to it are refused.
class DeafPort {
 public:
  /// With a `backlog`, the socket listens but never accepts. With a backlog of 0, the second dial
  /// gets no response.
  explicit DeafPort(std::optional<int> backlog = {}) : socket_{socket(AF_INET, SOCK_STREAM, 0)} {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    auto* const generic = reinterpret_cast<sockaddr*>(&address);
    if (bind(socket_, generic, size) != 0) throw std::runtime_error{"bind"};
    if (getsockname(socket_, generic, &size) != 0) throw std::runtime_error{"getsockname"};
    if (backlog && listen(socket_, *backlog) != 0) throw std::runtime_error{"listen"};
    port_ = ntohs(address.sin_port);
  }
  ~DeafPort() { ::close(socket_); }
  DeafPort(const DeafPort&) = delete;
  DeafPort& operator=(const DeafPort&) = delete;
  [[nodiscard]] std::string port() const { return std::to_string(port_); }

  /// Frees a slot in the backlog, so that the next dial connects.
  void take_one() const { ::close(accept(socket_, nullptr, nullptr)); }

 private:
  int socket_;
  std::uint16_t port_ = 0;
};

TEST(Dial, reaches_localhost_over_ipv6_and_ipv4) {
  for (const std::string host : {"localhost", "::1", "127.0.0.1"}) {
    TestNetwork network{on(host)};
    const auto link = network.dial(network.address());
    EXPECT_TRUE(link) << host << ": " << link.error().text();
  }
}

TEST(Dial, reaches_a_numeric_address) {
  TestNetwork network{on("127.0.0.1")};
  EXPECT_TRUE(network.dial("127.0.0.1:" + std::to_string(network.server().port())));
  TestNetwork six{on("::1")};
  EXPECT_TRUE(six.dial("[::1]:" + std::to_string(six.server().port())));
}

TEST(Dial, reports_a_refused_connection) {
  TestNetwork network;
  const DeafPort port;
  const auto link = network.dial("localhost:" + port.port());
  ASSERT_FALSE(link);
  EXPECT_EQ(link.error().kind, DialError::Kind::refused);
  EXPECT_EQ(link.error().text(), "localhost:" + port.port() +
                                     " refused the connection: nothing is listening on that port");
}

TEST(Dial, reports_a_malformed_address) {
  TestNetwork network;
  for (const std::string text : {"", "localhost", "localhost:", "localhost:0", "local host:1"}) {
    const auto link = network.dial(text);
    ASSERT_FALSE(link) << text;
    EXPECT_EQ(link.error().kind, DialError::Kind::bad_address);
  }
}

TEST(Dial, reports_an_unresolvable_host_name) {
  TestNetwork network;
  const auto link = network.dial("no-such-name.invalid:4001");
  ASSERT_FALSE(link);
  if (link.error().kind == DialError::Kind::lookup_timed_out) GTEST_SKIP() << "no name server";
  EXPECT_EQ(link.error().kind, DialError::Kind::not_resolved);
  EXPECT_TRUE(link.error().text().starts_with("no-such-name.invalid:4001 cannot be resolved: "))
      << link.error().text();
}

TEST(Dial, times_out_if_the_upgrade_gets_no_response) {
  TestNetwork network;
  const DeafPort port{5};
  DialOptions limits;
  limits.link.handshake_timeout = 50ms;
  const auto link = network.dial("127.0.0.1:" + port.port(), limits);
  ASSERT_FALSE(link);
  EXPECT_EQ(link.error().kind, DialError::Kind::not_a_peer);
  EXPECT_TRUE(link.error().text().ends_with("did not respond to the WebSocket upgrade in time"))
      << link.error().text();
}

TEST(Dial, times_out_if_the_connection_is_not_accepted) {
  TestNetwork network;
  const DeafPort port{0};
  DialOptions limits;
  limits.connect_timeout = 50ms;
  // The first dial fills the backlog and waits for the upgrade. The kernel does not answer the next
  // one.
  const DialAttempt first{network.loop, "127.0.0.1:" + port.port(), {}, [](const auto&) {}};
  const DialAttempt second{network.loop, "127.0.0.1:" + port.port(), {}, [](const auto&) {}};
  const auto link = network.dial("127.0.0.1:" + port.port(), limits);
  ASSERT_FALSE(link);
  EXPECT_EQ(link.error().kind, DialError::Kind::connect_timeout);
  EXPECT_EQ(link.error().text(), "127.0.0.1:" + port.port() + " did not respond within 50 ms");
}

// The kernel retransmits a lost SYN only after a second, but the network might recover sooner.
TEST(Dial, retries_the_connection_at_the_configured_interval) {
  TestNetwork network;
  DialOptions limits;
  limits.connect_timeout = 900ms;
  limits.retry_interval = 20ms;
  limits.link.handshake_timeout = 50ms;
  constexpr int tries = 10;  // on a busy machine one try may take too long
  bool was_answered = false;
  for (int i = 0; i < tries && !was_answered; ++i) {
    const DeafPort port{0};
    const std::string address = "127.0.0.1:" + port.port();
    const DialAttempt first{network.loop, address, {}, [](const auto&) {}};  // fills the backlog
    const TimerId room = network.loop.wake_at(Loop::now() + 50ms, [&] { port.take_one(); });
    const auto link = network.dial(address, limits);
    network.loop.cancel(room);
    ASSERT_FALSE(link);
    was_answered = link.error().kind == DialError::Kind::not_a_peer;
  }
  EXPECT_TRUE(was_answered);
}

TEST(Dial, reports_the_http_status_of_a_rejected_upgrade) {
  ServerOptions options;
  options.limits.target_bytes_max = 4;  // "/peer" has five bytes
  TestNetwork network{options};
  const auto link = network.dial(network.address());
  ASSERT_FALSE(link);
  EXPECT_EQ(link.error().kind, DialError::Kind::not_a_peer);
  EXPECT_EQ(link.error().text(),
            network.address() + " rejected the WebSocket upgrade with HTTP status 414");
}

TEST(Dial, is_cancelled_when_destroyed_or_replaced) {
  TestNetwork network;
  {
    const DialAttempt dial{network.loop, network.address(), {}, [](const auto&) { FAIL(); }};
  }
  DialAttempt replaced{network.loop, network.address(), {}, [](const auto&) { FAIL(); }};
  int links = 0;
  replaced =
      DialAttempt{network.loop, network.address(), {}, [&](std::expected<Link, DialError> link) {
                    links += link.has_value() ? 1 : 0;
                    network.changed();
                  }};
  EXPECT_TRUE(network.until([&] { return links == 1; }));
}

TEST(Dial, can_be_destroyed_from_inside_its_callback) {
  TestNetwork network;
  const DeafPort port;
  int calls = 0;
  DialAttempt dial;
  for (const std::string& address :
       {network.address(), "localhost:" + port.port(), std::string{"x"}}) {
    dial = DialAttempt{network.loop, address, {}, [&](const auto&) {
                         dial = DialAttempt{};
                         ++calls;
                         network.changed();
                       }};
    const int before = calls;
    EXPECT_TRUE(network.until([&] { return calls == before + 1; }));
  }
}

}  // namespace
}  // namespace duckduckgoose::net::test
