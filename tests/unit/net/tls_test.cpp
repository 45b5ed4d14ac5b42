#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "credentials.hpp"
#include "net/exchange.hpp"
#include "raw_client.hpp"
#include "running_server.hpp"
#include "test_network.hpp"

namespace duckduckgoose::net::test {
namespace {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;
using ::testing::HasSubstr;
using trust::Credentials;
using trust::Role;

constexpr auto v4 = RawClient::Family::v4;
constexpr std::string_view request = "GET /x HTTP/1.1\r\nHost: localhost\r\n\r\n";

/// Dial options that use these credentials.
DialOptions with(const Credentials& credentials) {
  DialOptions options;
  options.credentials = credentials;
  return options;
}

class TlsServer : public RunningServer {
 public:
  explicit TlsServer(Handler handler = echo, const ServerOptions& options = {})
      : RunningServer{std::move(handler), options} {
    in_loop([](Server& inside) { inside.set_credentials(node_credentials()); });
  }
};

/// A TLS client whose output the test records and relays.
class Recorded {
 public:
  Recorded() = default;
  ~Recorded() {
    for (const int end : ends_) ::close(end);
  }
  Recorded(const Recorded&) = delete;
  Recorded& operator=(const Recorded&) = delete;

  /// Returns the ClientHello.
  std::string hello() {
    EXPECT_TRUE(tls_.do_handshake());
    return said();
  }

  /// Makes one request and returns every byte that the client sent. `on_answer` is called when the
  /// server's first handshake byte arrives.
  std::string whole_connection(RawClient server, std::function<void()> on_answer = {}) {
    std::string all;
    const auto pass_on = [&] {
      const std::string more = said();
      server.send(more);
      all += more;
    };
    while (tls_.do_handshake()->need != trust::Tls::Need::none) {
      pass_on();
      const std::string answer = server.bytes(1);
      if (answer.empty()) return {};  // the server has closed the connection
      EXPECT_EQ(write(ends_[1], answer.data(), answer.size()), 1);
      if (const auto call = std::exchange(on_answer, nullptr)) call();
    }
    EXPECT_TRUE(tls_.write(request));
    pass_on();
    EXPECT_EQ(server.bytes(1).size(), 1U) << "expected the server to respond to the request";
    return all;
  }

 private:
  std::string said() {
    std::string bytes(16384, '\0');
    const ssize_t got = read(ends_[1], bytes.data(), bytes.size());
    bytes.resize(static_cast<std::size_t>(std::max<ssize_t>(0, got)));
    return bytes;
  }

  static std::array<int, 2> socket_pair() {
    std::array<int, 2> ends{};
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()) != 0) {
      throw std::runtime_error{"socketpair"};
    }
    return ends;
  }

  std::array<int, 2> ends_ = socket_pair();
  trust::Tls tls_{node_credentials(), ends_[0], trust::Tls::Side::client};
};

/// The first bytes of a TLS handshake record (RFC 8446 5.1).
constexpr std::string_view handshake_record = "\x16\x03\x03";

/// Reads until the server closes the connection.
std::string read_to_end(RawClient& client) { return client.bytes(1'000'000); }

/// Matches a server's side of a handshake. A server that closes without responding does not match.
auto is_only_a_handshake() {
  return testing::AllOf(testing::StartsWith(std::string{handshake_record}),
                        testing::SizeIs(testing::Lt(10'000U)));
}

TEST(TlsServer, serves_plaintext_and_tls_on_the_same_port) {
  TlsServer server;
  EXPECT_EQ(RawClient(server.port(), v4, std::nullopt).get("/x").body, "/x");
  EXPECT_EQ(RawClient(server.port(), v4, node_credentials()).get("/x").body, "/x");
}

TEST(TlsServer, passes_the_role_in_the_client_certificate_to_the_handler) {
  TlsServer server{[](const Request& asked, Responder responder) {
    responder.answer({.body = std::to_string(std::to_underlying(asked.caller.role))});
  }};
  const auto role_of = [&](const std::optional<Credentials>& credentials) {
    return Role{static_cast<std::uint8_t>(
        std::stoi(RawClient{server.port(), v4, credentials}.get("/x").body))};
  };
  EXPECT_EQ(role_of(std::nullopt), Role::anonymous);
  EXPECT_EQ(role_of(Credentials::for_operator(secrets())), Role::operator_);
  EXPECT_EQ(role_of(node_credentials()), Role::node);
}

TEST(TlsServer, aborts_a_handshake_with_an_alert_if_the_server_has_no_credentials) {
  RunningServer server{echo};
  RawClient client{server.port(), v4, std::nullopt};
  client.send(Recorded{}.hello());
  EXPECT_EQ(client.bytes(100), std::string("\x15\x03\x03\x00\x02\x02\x28", 7));
}

TEST(TlsServer, times_out_a_slow_handshake) {
  ServerOptions options;
  options.limits.handshake_timeout = 50ms;
  TlsServer server{echo, options};
  RawClient silent{server.port(), v4, std::nullopt};
  silent.send(Recorded{}.hello().substr(0, 20));
  EXPECT_TRUE(silent.ends());
  // On a busy machine, the timeout can expire before the server has read the hello.
  std::string received;
  for (int attempt = 0; attempt < 100 && received.empty(); ++attempt) {
    RawClient half_done{server.port(), v4, std::nullopt};
    half_done.send(Recorded{}.hello());
    received = read_to_end(half_done);
  }
  EXPECT_THAT(received, is_only_a_handshake())
      << "expected the server to close the connection after sending only its handshake";
}

TEST(TlsServer, closes_a_connection_that_sends_garbage) {
  TlsServer server;
  const std::string hello = Recorded{}.hello();
  for (const std::string& garbage :
       {std::string(100, '\0'), std::string(20'000, 'x'), std::string{request}, hello}) {
    RawClient client{server.port(), v4, std::nullopt};
    client.send(hello + garbage);
    EXPECT_THAT(read_to_end(client), is_only_a_handshake());
  }
  EXPECT_EQ(RawClient(server.port(), v4, node_credentials()).get("/x").body, "/x");
}

TEST(TlsServer, refuses_a_replayed_request) {
  std::atomic<int> asked = 0;
  TlsServer server{[&](const Request& it, Responder responder) {
    ++asked;
    echo(it, std::move(responder));
  }};
  const std::string recorded =
      Recorded{}.whole_connection(RawClient{server.port(), v4, std::nullopt});
  EXPECT_EQ(asked, 1);
  RawClient again{server.port(), v4, std::nullopt};
  again.send(recorded);
  EXPECT_THAT(read_to_end(again), is_only_a_handshake())
      << "expected the server to respond to the replayed hello, and then close the connection";
  EXPECT_EQ(asked, 1);
}

TEST(TlsServer, drops_the_oldest_handshake_when_too_many_are_in_progress) {
  ServerOptions options;
  options.limits.handshakes_max = 10;
  options.limits.handshake_timeout = 600s;  // Only the limit can close a connection in time.
  TlsServer server{echo, options};
  std::vector<RawClient> half_done;
  for (int i = 0; i < 11; ++i) {
    half_done.emplace_back(server.port(), v4, std::nullopt).send(Recorded{}.hello());
    ASSERT_EQ(half_done.back().bytes(handshake_record.size()), handshake_record)
        << "expected the server to begin handshake " << i;
  }
  EXPECT_LT(read_to_end(half_done.front()).size(), 10'000U)
      << "expected the server to close the connection after sending only its handshake";
  EXPECT_EQ(RawClient(server.port(), v4, node_credentials()).get("/x").body, "/x");
}

// A voter might be on a slow network while thousands of other clients connect.
TEST(TlsServer, evicts_connections_from_voters_last_when_full) {
  ServerOptions options;
  options.limits.connections_max = 20;
  options.limits.handshakes_max = 10;
  TlsServer server{echo, options};
  server.in_loop([](Server& inside) { inside.set_voter_addresses({"::1"}); });
  std::vector<RawClient> strangers;
  const auto flood = [&] {
    for (const std::string& said : {std::string{}, Recorded{}.hello()}) {
      for (int i = 0; i < 30; ++i) {
        strangers.emplace_back(server.port(), v4, std::nullopt).send(said);
        // A handshake that began late could evict the request below.
        if (!said.empty()) strangers.back().bytes(1);
      }
    }
    EXPECT_EQ(RawClient(server.port(), v4, node_credentials()).get("/x").body, "/x");
  };
  RawClient voter{server.port(), RawClient::Family::v6, std::nullopt};
  flood();
  EXPECT_NE(Recorded{}.whole_connection(std::move(voter), flood), "");
}

TEST(TlsLink, exposes_the_identity_in_the_peers_certificate) {
  TestNetwork network;
  network.server().set_credentials(node_credentials());
  const auto [ours, theirs] = network.link(with(node_credentials()));
  EXPECT_EQ(ours->link.caller().role, Role::node);
  EXPECT_EQ(theirs->link.caller().role, Role::node);
  EXPECT_EQ(theirs->link.caller().key, secrets().first().key_id());
  const auto [plain, accepted] = network.link();
  EXPECT_EQ(plain->link.caller(), trust::Caller{});
  EXPECT_EQ(accepted->link.caller(), trust::Caller{});
}

TEST(TlsLink, stays_open_when_the_credentials_change) {
  TestNetwork network;
  network.server().set_credentials(node_credentials());
  const auto [ours, theirs] = network.link(with(node_credentials()));
  const auto new_ones = Credentials::for_node(any_secrets(), NodeId{2}, {});
  network.server().set_credentials(new_ones);
  EXPECT_TRUE(network.dial(network.address(), with(new_ones)));
  EXPECT_FALSE(network.dial(network.address(), with(node_credentials())));
  ours->link.send("still here");
  EXPECT_TRUE(network.until([side = theirs] { return !side->frames.empty(); }));
}

TEST(TlsLink, can_be_rejected_because_of_its_certificate_role) {
  Loop loop;
  ServerOptions options;
  options.port = 0;
  auto server = Server::listen(loop, options);
  ASSERT_TRUE(server);
  server->set_credentials(node_credentials());
  server->serve(
      echo, [](const Link&) { ADD_FAILURE(); },
      [](const Request& asked) -> std::optional<Response> {
        EXPECT_EQ(asked.caller.role, Role::operator_);
        return Response{.status = 403};
      });
  const std::string address = "localhost:" + std::to_string(server->port());
  std::string why;
  const DialAttempt dial{loop, address, with(Credentials::for_operator(secrets())),
                         [&](const std::expected<Link, DialError>& link) {
                           why = link ? "" : link.error().text();
                           loop.stop();
                         }};
  loop.run();
  EXPECT_EQ(why, address + " only accepts connections from nodes that have the same shared secret");
}

TEST(TlsDial, reports_that_the_peer_has_a_different_secret) {
  TestNetwork network;
  network.server().set_credentials(Credentials::for_node(any_secrets(), NodeId{2}, {}));
  const auto link = network.dial(network.address(), with(node_credentials()));
  ASSERT_FALSE(link);
  EXPECT_EQ(link.error().kind, DialError::Kind::not_a_peer);
  EXPECT_EQ(link.error().text(), network.address() + " shows a certificate of another secret");
  EXPECT_TRUE(link.error().has_other_secret);
}

// In TLS 1.3, the client learns that its certificate was rejected only after its side of the
// handshake has finished.
TEST(TlsDial, reports_that_the_peer_does_not_trust_the_new_secret) {
  TestNetwork network;
  network.server().set_credentials(node_credentials());
  const auto both = trust::Secrets::parse(trust::Secret::generate().text() + "\n" +
                                          secrets().first().text() + "\n");
  const auto link =
      network.dial(network.address(), with(Credentials::for_node(*both, NodeId{2}, {})));
  ASSERT_FALSE(link);
  EXPECT_EQ(link.error().text(),
            network.address() + " does not trust the first line of our secret file");
  EXPECT_TRUE(link.error().has_other_secret);
}

TEST(TlsDial, reports_that_the_peer_has_no_secret) {
  TestNetwork network;
  const auto link = network.dial(network.address(), with(node_credentials()));
  ASSERT_FALSE(link);
  EXPECT_EQ(link.error().text(), network.address() + " has no shared secret");
  EXPECT_FALSE(link.error().has_other_secret);
}

// When a secret is added to an insecure cluster, the nodes might receive it one at a time.
TEST(TlsDial, falls_back_to_plaintext_if_allowed_and_the_peer_has_no_secret) {
  TestNetwork network;
  DialOptions options = with(node_credentials());
  options.allow_plaintext = true;
  EXPECT_EQ(network.link(options).first->link.caller(), trust::Caller{});
  network.server().set_credentials(node_credentials());
  EXPECT_EQ(network.link(options).first->link.caller().role, Role::node);
}

TEST(TlsExchange, succeeds_only_with_the_same_secret) {
  TlsServer server;
  const std::string address = "localhost:" + std::to_string(server.port());
  const auto reply =
      exchange({.address = address, .target = "/x", .credentials = &node_credentials()}, 60s);
  ASSERT_TRUE(reply) << reply.error().text();
  EXPECT_EQ(reply->body, "/x");
  const auto stranger = Credentials::for_operator(any_secrets());
  const auto refused = exchange({.address = address, .credentials = &stranger}, 60s);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().kind, DialError::Kind::not_a_peer);
  EXPECT_THAT(refused.error().text(), HasSubstr("another secret"));
  EXPECT_TRUE(refused.error().has_other_secret);
}

TEST(TlsExchange, reports_a_lost_connection_if_the_server_dies_before_responding) {
  std::promise<void> asked;
  std::optional<TlsServer> server;
  server.emplace([&asked, unanswered = std::make_shared<std::optional<Responder>>()](
                     const Request&, Responder responder) {
    unanswered->emplace(std::move(responder));
    asked.set_value();
  });
  const std::string address = "localhost:" + std::to_string(server->port());
  auto reply = std::async(std::launch::async, [&] {
    return exchange({.address = address, .target = "/x", .credentials = &node_credentials()}, 60s);
  });
  ASSERT_EQ(asked.get_future().wait_for(60s), std::future_status::ready);
  server.reset();
  const auto lost = reply.get();
  ASSERT_FALSE(lost);
  EXPECT_EQ(lost.error().kind, DialError::Kind::cut_off) << lost.error().text();
}

// In TLS 1.3, the client learns that its certificate was rejected only when it reads the response.
TEST(TlsExchange, reports_that_the_peer_does_not_trust_the_new_secret) {
  TlsServer server;
  const std::string address = "localhost:" + std::to_string(server.port());
  const auto both = trust::Secrets::parse(trust::Secret::generate().text() + "\n" +
                                          secrets().first().text() + "\n");
  const auto newer = Credentials::for_operator(*both);
  const auto refused = exchange({.address = address, .credentials = &newer}, 60s);
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().has_other_secret) << refused.error().text();
}

}  // namespace
}  // namespace duckduckgoose::net::test
