#include "trust/tls.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <cstdlib>
#include <fstream>
#include <string>

#include "os/descriptor.hpp"
#include "trust/credentials_impl.hpp"

namespace duckduckgoose::trust {
namespace {

using testing::HasSubstr;

constexpr NodeId n1{0x1111};

/// A connected pair of non-blocking sockets.
struct Sockets {
  Sockets() {
    std::array<int, 2> ends{};
    EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()), 0);
    client = Descriptor{ends[0]};
    server = Descriptor{ends[1]};
  }
  Descriptor client;
  Descriptor server;
};

Secrets secrets_of(const std::vector<Secret>& lines) {
  std::string text;
  for (const Secret& line : lines) text += line.text() + "\n";
  return *Secrets::parse(text);
}

Credentials node(const std::vector<Secret>& lines) {
  return Credentials::for_node(secrets_of(lines), n1, {"localhost"});
}

std::string error_of(const std::expected<Tls::Progress, std::string>& result) {
  return result ? "" : result.error();
}

/// A connection between `client` and `server` after both sides have run the handshake.
struct Meeting {
  Meeting(const Credentials& client_has, const Credentials& server_has)
      : client{client_has, sockets.client.get(), Tls::Side::client},
        server{server_has, sockets.server.get(), Tls::Side::server} {
    for (int turn = 0; turn < 4; ++turn) {
      if (client_error.empty()) client_error = error_of(client.do_handshake());
      if (server_error.empty()) server_error = error_of(server.do_handshake());
    }
    // The client finishes its handshake before the server has verified the client's certificate.
    std::array<char, 1> none{};
    if (client_error.empty()) client_error = error_of(client.read(none));
  }

  Sockets sockets;
  Tls client;
  Tls server;
  std::string client_error;
  std::string server_error;
};

TEST(Tls, nodes_with_the_same_secret_trust_each_other) {
  const Secret secret = Secret::generate();
  const Meeting meeting{node({secret}), node({secret})};
  EXPECT_EQ(meeting.client_error, "");
  EXPECT_EQ(meeting.server_error, "");
  const Caller expected{.role = Role::node, .key = secret.key_id()};
  EXPECT_EQ(meeting.client.caller(), expected);
  EXPECT_EQ(meeting.server.caller(), expected);
}

/// A socket bound to the address in 127.0.0.0/24 whose last byte is `last`.
Descriptor socket_at(std::uint8_t last) {
  sockaddr_in place{};
  place.sin_family = AF_INET;
  place.sin_addr.s_addr = htonl(INADDR_LOOPBACK - 1 + last);
  Descriptor made{socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  EXPECT_EQ(bind(made.get(), reinterpret_cast<const sockaddr*>(&place), sizeof place), 0);
  return made;
}

TEST(Tls, server_adds_the_address_that_a_client_dialled_to_its_certificate) {
  const Credentials server = node({Secret::generate()});
  const auto names = [&server](const std::string& host) {
    return X509_check_ip_asc(SSL_CTX_get0_certificate(server.share()->context.get()), host.c_str(),
                             0) == 1;
  };
  EXPECT_FALSE(names("127.0.0.2"));
  for (std::uint8_t last = 1; last < 200; ++last) {
    const Descriptor reached = socket_at(last);
    const Tls first{server, reached.get(), Tls::Side::server};
    EXPECT_TRUE(names("127.0.0." + std::to_string(last)));
    EXPECT_LE(server.share()->names.size(), 65)
        << "expected the number of names in the certificate to be capped";
  }
  const Tls dialling{server, socket_at(250).get(), Tls::Side::client};
  EXPECT_FALSE(names("127.0.0.250"))
      << "expected the local address of an outgoing connection not to be added to the certificate";
}

TEST(Tls, transfers_more_data_than_the_socket_buffers_hold) {
  const Secret secret = Secret::generate();
  Meeting meeting{node({secret}), node({secret})};
  const std::string sent(3'000'000, 'x');
  std::string received;
  std::size_t done = 0;
  std::array<char, 50'000> part{};
  while (received.size() < sent.size()) {
    const auto written = meeting.client.write(std::span{sent}.subspan(done));
    ASSERT_TRUE(written) << written.error();
    done += written->bytes;
    const auto got = meeting.server.read(part);
    ASSERT_TRUE(got) << got.error();
    received.append(part.data(), got->bytes);
  }
  EXPECT_EQ(received, sent);
  EXPECT_EQ(meeting.server.read(part)->need, Tls::Need::read);
}

TEST(Tls, operator_is_accepted_as_client_but_not_as_server) {
  const Secret secret = Secret::generate();
  const Credentials person = Credentials::for_operator(secrets_of({secret}));
  const Meeting asking{person, node({secret})};
  EXPECT_EQ(asking.client_error, "");
  EXPECT_EQ(asking.server.caller(), (Caller{.role = Role::operator_, .key = secret.key_id()}));
  const Meeting pretending{node({secret}), person};
  EXPECT_EQ(pretending.client_error, "presented a certificate that is not a node certificate");
}

TEST(Tls, node_with_a_different_secret_is_rejected) {
  const Meeting meeting{node({Secret::generate()}), node({Secret::generate()})};
  EXPECT_EQ(meeting.client_error, "shows a certificate of another secret");
  EXPECT_EQ(meeting.server_error, "does not trust the first line of our secret file");
}

TEST(Tls, secret_can_be_rotated_without_rejected_connections) {
  const Secret old = Secret::generate();
  const Secret fresh = Secret::generate();
  const std::array files{std::vector{old}, std::vector{old, fresh}, std::vector{fresh, old},
                         std::vector{fresh}};
  for (std::size_t step = 1; step < files.size(); ++step) {
    const Meeting forth{node(files[step - 1]), node(files[step])};
    EXPECT_EQ(forth.client_error + forth.server_error, "") << step;
    const Meeting back{node(files[step]), node(files[step - 1])};
    EXPECT_EQ(back.client_error + back.server_error, "") << step;
    EXPECT_EQ(back.server.caller().key, files[step].front().key_id());
  }
}

TEST(Tls, client_learns_that_the_server_lacks_its_secret) {
  const Secret old = Secret::generate();
  const Meeting meeting{node({Secret::generate(), old}), node({old})};
  EXPECT_EQ(meeting.server_error, "shows a certificate of another secret");
  EXPECT_EQ(meeting.client_error, "does not trust the first line of our secret file");
}

/// A third-party client or server that has no certificate from the cluster.
class ForeignPeer {
 public:
  ForeignPeer(const SSL_METHOD* method, int socket) : context_{SSL_CTX_new(method)} {
    SSL_CTX_set_verify(context_.get(), SSL_VERIFY_NONE, nullptr);
    ssl_.reset(SSL_new(context_.get()));
    SSL_set_fd(ssl_.get(), socket);
  }
  [[nodiscard]] SSL* ssl() const { return ssl_.get(); }

 private:
  std::unique_ptr<SSL_CTX, Deleter<SSL_CTX_free>> context_;
  std::unique_ptr<SSL, Deleter<SSL_free>> ssl_;
};

/// A third-party client that connects to one of the cluster's servers.
struct Handshake {
  explicit Handshake(const Secret& secret = Secret::generate())
      : server{node({secret}), sockets.server.get(), Tls::Side::server},
        client{TLS_client_method(), sockets.client.get()} {}

  /// Runs the handshake of both sides, and returns the server's error.
  std::string do_handshake() {
    std::string error;
    for (int turn = 0; turn < 4 && error.empty(); ++turn) {
      SSL_connect(client.ssl());
      error = error_of(server.do_handshake());
    }
    return error;
  }

  Sockets sockets;
  Tls server;
  ForeignPeer client;
};

TEST(Tls, client_without_a_certificate_is_anonymous_and_cannot_resume_its_session) {
  Handshake handshake;
  EXPECT_EQ(handshake.do_handshake(), "");
  EXPECT_EQ(handshake.server.caller(), Caller{});
  ASSERT_EQ(handshake.server.write(std::string_view{"hello"})->bytes, 5U);
  std::array<char, 10> got{};
  EXPECT_EQ(SSL_read(handshake.client.ssl(), got.data(), got.size()), 5);
  EXPECT_EQ(SSL_SESSION_is_resumable(SSL_get_session(handshake.client.ssl())), 0);
}

void take_new_keys(const ForeignPeer& client, int times) {
  for (int i = 0; i < times; ++i) {
    ASSERT_EQ(SSL_key_update(client.ssl(), SSL_KEY_UPDATE_NOT_REQUESTED), 1);
    ASSERT_EQ(SSL_do_handshake(client.ssl()), 1);
  }
}

TEST(Tls, too_many_key_updates_close_the_connection) {
  Handshake handshake;
  ASSERT_EQ(handshake.do_handshake(), "");
  take_new_keys(handshake.client, 100);
  std::string error;
  std::array<char, 10> into{};
  for (int call = 0; call < 100 && error.empty(); ++call)
    error = error_of(handshake.server.read(into));
  EXPECT_EQ(error, "sent too many TLS key updates");
}

TEST(Tls, one_read_call_processes_a_limited_number_of_tls_records) {
  Handshake handshake;
  ASSERT_EQ(handshake.do_handshake(), "");
  take_new_keys(handshake.client, 8);
  ASSERT_EQ(SSL_write(handshake.client.ssl(), "x", 1), 1);
  std::array<char, 10> into{};
  EXPECT_EQ(handshake.server.read(into)->need, Tls::Need::read);
  std::size_t got = 0;
  for (int call = 0; call < 20 && got == 0; ++call) got = handshake.server.read(into)->bytes;
  EXPECT_EQ(got, 1U);
}

TEST(Tls, expensive_client_hello_is_refused) {
  struct Dear {
    const char* what;
    void (*make)(SSL*);
  };
  const Dear all[] = {
      {"a group of 8192 bits",
       [](SSL* ssl) {
         std::string group = "ffdhe8192";
         SSL_set1_groups_list(ssl, group.data());
       }},
      {"names of authorities",
       [](SSL* ssl) {
         auto* names = sk_X509_NAME_new_null();
         sk_X509_NAME_push(names, X509_NAME_new());
         SSL_set0_CA_list(ssl, names);
       }},
      {"a long list of protocols",
       [](SSL* ssl) {
         std::string protocols;
         for (int i = 0; i < 2500; ++i) protocols += "\1x";
         SSL_set_alpn_protos(ssl, reinterpret_cast<const unsigned char*>(protocols.data()),
                             static_cast<unsigned>(protocols.size()));
       }},
  };
  for (const Dear& it : all) {
    Handshake handshake;
    it.make(handshake.client.ssl());
    EXPECT_NE(handshake.do_handshake(), "") << it.what;
  }
}

TEST(Tls, client_that_does_not_support_tls_1_3_is_refused) {
  Handshake handshake;
  SSL_set_max_proto_version(handshake.client.ssl(), TLS1_2_VERSION);
  EXPECT_EQ(handshake.do_handshake(), "does not support TLS 1.3");
}

TEST(Tls, certificate_signed_by_an_unknown_authority_is_refused) {
  Handshake handshake;
  const Identity own = make_authority(Secret::generate(), Role::node);
  SSL_use_certificate(handshake.client.ssl(), own.certificate.get());
  SSL_use_PrivateKey(handshake.client.ssl(), own.key.get());
  EXPECT_EQ(handshake.do_handshake(), "shows a certificate of another secret");
}

// Otherwise anyone with a certificate could issue further certificates, as if they had the secret.
TEST(Tls, certificate_signed_by_a_nodes_certificate_is_refused) {
  const Secret secret = Secret::generate();
  Handshake handshake{secret};
  const Identity given = issue(make_authority(secret, Role::node), Role::node, "given", {});
  const Identity forged = issue(given, Role::node, "forged", {});
  SSL_use_certificate(handshake.client.ssl(), forged.certificate.get());
  SSL_use_PrivateKey(handshake.client.ssl(), forged.key.get());
  SSL_add1_chain_cert(handshake.client.ssl(), given.certificate.get());
  EXPECT_THAT(handshake.do_handshake(),
              HasSubstr("presented a certificate that failed verification: "));
}

TEST(Tls, reports_that_the_peer_does_not_speak_tls) {
  const Sockets sockets;
  Tls client{node({Secret::generate()}), sockets.client.get(), Tls::Side::client};
  EXPECT_EQ(client.do_handshake()->need, Tls::Need::read);
  constexpr std::string_view answer = "HTTP/1.1 400 Bad Request\r\n\r\n";
  ASSERT_GT(send(sockets.server.get(), answer.data(), answer.size(), MSG_NOSIGNAL), 0);
  EXPECT_EQ(error_of(client.do_handshake()), "does not speak TLS");
}

TEST(Tls, distinguishes_a_clean_close_from_a_lost_connection) {
  const Secret secret = Secret::generate();
  std::array<char, 10> into{};
  Meeting finished{node({secret}), node({secret})};
  finished.client.finish();
  EXPECT_EQ(finished.server.read(into)->need, Tls::Need::eof);
  Meeting lost{node({secret}), node({secret})};
  lost.sockets.client.close();
  EXPECT_EQ(error_of(lost.server.read(into)), "closed the connection");
  EXPECT_EQ(error_of(lost.server.write(into)), "dropped the connection: Broken pipe");
}

[[noreturn]] void meet_with_configuration(const std::string& path) {
  setenv("OPENSSL_CONF", path.c_str(), 1);
  const Secret secret = Secret::generate();
  const Meeting meeting{node({secret}), node({secret})};
  std::exit(meeting.server.caller().role == Role::node ? 0 : 1);
}

TEST(TlsDeathTest, ignores_the_system_openssl_configuration) {
  GTEST_FLAG_SET(death_test_style,
                 "threadsafe");  // in a new process, which has not used OpenSSL yet
  const std::string path = testing::TempDir() + "tls-test-openssl.cnf";
  std::ofstream{path} << "openssl_conf = a\n[a]\nssl_conf = b\n[b]\nsystem_default = c\n"
                         "[c]\nSignatureAlgorithms = RSA+SHA256\n";
  EXPECT_EXIT(meet_with_configuration(path), testing::ExitedWithCode(0), "");
  std::remove(path.c_str());
}

}  // namespace
}  // namespace duckduckgoose::trust
