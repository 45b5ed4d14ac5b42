#include "cli/demo/relay.hpp"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <string>

#include "cli/demo/sockets.hpp"

namespace duckduckgoose::cli::demo {
namespace {

constexpr int soon_ms = 5000;  ///< How long to wait for an expected event.
constexpr int never_ms = 100;  ///< How long to watch for an event that must not happen.

bool is_readable(const Descriptor& socket, int limit_ms) {
  pollfd asked{.fd = socket.get(), .events = POLLIN, .revents = 0};
  return poll(&asked, 1, limit_ms) == 1;
}

void say(const Descriptor& socket, const std::string& text) {
  pollfd asked{.fd = socket.get(), .events = POLLOUT, .revents = 0};
  ASSERT_EQ(poll(&asked, 1, soon_ms), 1);
  ASSERT_EQ(send(socket.get(), text.data(), text.size(), MSG_NOSIGNAL),
            static_cast<ssize_t>(text.size()));
}

std::string hear(const Descriptor& socket) {
  std::array<char, 256> buffer{};
  if (!is_readable(socket, soon_ms)) return "(nothing)";
  const ssize_t count = recv(socket.get(), buffer.data(), buffer.size(), 0);
  return count > 0 ? std::string{buffer.data(), static_cast<std::size_t>(count)} : "(end)";
}

Descriptor accepted(const Descriptor& listener) {
  if (!is_readable(listener, soon_ms)) return {};
  return Descriptor{accept4(listener.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC)};
}

/// Node 1 listens behind the relay. This process acts as node 2 and connects to it.
class RelayTest : public testing::Test {
 protected:
  void SetUp() override {
    auto socket = listen_on_free_port();
    ASSERT_TRUE(socket);
    listener = *std::move(socket);
    const auto port = relay.add(1, port_of(listener));
    ASSERT_TRUE(port);
    relay_port = *port;
    ASSERT_TRUE(relay.add(2, 1));
    relay.set_pid(2, getpid());
  }

  Relay relay;
  Descriptor listener;
  std::uint16_t relay_port = 0;
};

TEST_F(RelayTest, forwards_data_in_both_directions_and_propagates_a_close) {
  Descriptor dialler = begin_connect(relay_port);
  say(dialler, "quack");
  Descriptor node = accepted(listener);
  EXPECT_EQ(hear(node), "quack");
  say(node, "honk");
  EXPECT_EQ(hear(dialler), "honk");
  dialler.close();
  EXPECT_EQ(hear(node), "(end)");
}

/// The value of TCP_NODELAY at the other end of `socket`, which must also belong to this process.
int no_delay_at_peer_of(const Descriptor& socket) {
  constexpr int descriptors_max = 1024;
  for (int fd = 0; fd < descriptors_max; ++fd) {
    const Descriptor other{fcntl(fd, F_DUPFD_CLOEXEC, 0)};
    if (port_of(other) != peer_port_of(socket) || peer_port_of(other) != port_of(socket)) continue;
    int value = 0;
    socklen_t size = sizeof value;
    return getsockopt(other.get(), IPPROTO_TCP, TCP_NODELAY, &value, &size) == 0 ? value : -1;
  }
  return -1;
}

// Nagle's algorithm would make the demo's failover ten times as slow as that of real nodes.
TEST_F(RelayTest, disables_nagles_algorithm_in_both_directions) {
  const Descriptor dialler = begin_connect(relay_port);
  say(dialler, "quack");
  const Descriptor node = accepted(listener);
  ASSERT_EQ(hear(node), "quack");
  EXPECT_EQ(no_delay_at_peer_of(dialler), 1);
  EXPECT_EQ(no_delay_at_peer_of(node), 1);
}

TEST_F(RelayTest, delays_data_and_new_connections_while_the_target_is_cut_off) {
  const Descriptor dialler = begin_connect(relay_port);
  const Descriptor node = accepted(listener);
  relay.set_cut_off(1, true);
  say(dialler, "quack");
  EXPECT_FALSE(is_readable(node, never_ms));
  const Descriptor another = begin_connect(relay_port);
  EXPECT_FALSE(is_readable(listener, never_ms))
      << "expected no new connection to reach the target while it is cut off";
  relay.set_cut_off(1, false);
  EXPECT_EQ(hear(node), "quack");
  EXPECT_TRUE(accepted(listener).is_open());
}

TEST_F(RelayTest, delays_data_while_the_connecting_node_is_cut_off) {
  const Descriptor dialler = begin_connect(relay_port);
  const Descriptor node = accepted(listener);
  relay.set_cut_off(2, true);
  say(node, "honk");
  EXPECT_FALSE(is_readable(dialler, never_ms));
  relay.set_cut_off(2, false);
  EXPECT_EQ(hear(dialler), "honk");
}

TEST_F(RelayTest, forwards_data_from_other_clients_while_a_node_is_cut_off) {
  relay.set_pid(2, 1);  // node 2 is now another process, so the test is an ordinary client
  relay.set_cut_off(2, true);
  const Descriptor dialler = begin_connect(relay_port);
  say(dialler, "quack");
  EXPECT_EQ(hear(accepted(listener)), "quack");
}

TEST_F(RelayTest, closes_the_connection_if_the_target_is_not_listening) {
  listener.close();
  const Descriptor dialler = begin_connect(relay_port);
  EXPECT_EQ(hear(dialler), "(end)");
}

TEST(Sockets, identify_the_process_that_owns_a_connection) {
  const Descriptor listener = listen_on_free_port().value();
  const Descriptor dialler = begin_connect(port_of(listener));
  const std::string socket = find_socket_name(port_of(dialler), port_of(listener));
  EXPECT_TRUE(has_open_file(getpid(), socket)) << socket;
  EXPECT_FALSE(has_open_file(getppid(), socket));
  EXPECT_EQ(find_socket_name(port_of(dialler), port_of(dialler)), "");
}

}  // namespace
}  // namespace duckduckgoose::cli::demo
