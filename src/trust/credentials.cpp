#include <span>
#include <string>

#include "base/ensure.hpp"
#include "raft/text.hpp"
#include "trust/credentials_impl.hpp"

namespace duckduckgoose::trust {
namespace {

/// Rejects a ClientHello that is larger than any common client's (under 2 kB) or that lists
/// certificate authorities. Each listed authority costs time and memory, and OpenSSL keeps their
/// names for the lifetime of the connection.
int judge_hello(SSL* ssl, int* alert, void* /*unused*/) {
  constexpr std::size_t bytes_max = 4096;
  constexpr unsigned authorities = TLSEXT_TYPE_certificate_authorities;
  const unsigned char* part = nullptr;
  std::size_t size = SSL_client_hello_get0_ciphers(ssl, &part);
  int* types = nullptr;
  std::size_t count = 0;
  if (SSL_client_hello_get1_extensions_present(ssl, &types, &count) == 1) {
    for (const int type : std::span{types, count}) {
      std::size_t length = 0;
      SSL_client_hello_get0_ext(ssl, static_cast<unsigned>(type), &part, &length);
      size += type == authorities ? bytes_max : length;
    }
    OPENSSL_free(types);
  }
  if (size < bytes_max) return SSL_CLIENT_HELLO_SUCCESS;
  *alert = SSL_AD_HANDSHAKE_FAILURE;
  return SSL_CLIENT_HELLO_ERROR;
}

/// The settings shared by all connections, client and server.
Context make_context() {
  Context made{SSL_CTX_new(TLS_method())};
  SSL_CTX* it = made.get();
  ensure(it != nullptr && SSL_CTX_set_min_proto_version(it, TLS1_3_VERSION) == 1 &&
         SSL_CTX_set_max_proto_version(it, TLS1_3_VERSION) == 1);
  // Disable session resumption, because a ticket would remain valid after its secret was removed.
  SSL_CTX_set_session_cache_mode(it, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_options(it, SSL_OP_NO_TICKET);
  ensure(SSL_CTX_set_num_tickets(it, 0) == 1);
  // These modes shrink an idle connection from 51 kB to 23 kB. We send only the leaf certificate,
  // because the peer already has the CAs.
  SSL_CTX_set_mode(it, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE |
                           SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_max_cert_list(it, 16'384);  // caps a stranger's memory use; 100 kB by default
  // Other key exchange groups cost a hundred times as much CPU, and any client could request them.
  std::string groups = "X25519:P-256";
  ensure(SSL_CTX_set1_groups_list(it, groups.data()) == 1);
  SSL_CTX_set_client_hello_cb(it, judge_hello, nullptr);
  // A client rejects a server without a certificate. A server accepts a client without a
  // certificate, but treats that client as a stranger with read-only access.
  SSL_CTX_set_verify(it, SSL_VERIFY_PEER, nullptr);
  return made;
}

std::shared_ptr<Credentials::Impl> make(const Secrets& secrets, Role role,
                                        const std::string& holder,
                                        const std::vector<std::string>& names) {
  init_openssl();
  auto made = std::make_shared<Credentials::Impl>(
      Credentials::Impl{.context = make_context(),
                        .authorities = {},
                        .signer = make_authority(secrets.first(), role),
                        .role = role,
                        .holder = holder,
                        .names = names,
                        .initial_name_count = names.size()});
  made->issue_certificate();
  SSL_CTX* it = made->context.get();
  for (const Secret& secret : secrets.all()) {
    for (const Role signed_for : {Role::node, Role::operator_}) {
      Identity authority = make_authority(secret, signed_for);
      X509* trusted = authority.certificate.get();
      ensure(X509_STORE_add_cert(SSL_CTX_get_cert_store(it), trusted) == 1);
      // A browser offers its user only certificates issued by these CAs.
      ensure(SSL_CTX_add_client_CA(it, trusted) == 1);
      made->authorities.push_back({.certificate = std::move(authority.certificate),
                                   .grants = {.role = signed_for, .key = secret.key_id()}});
    }
  }
  return made;
}

}  // namespace

void Credentials::Impl::issue_certificate() const {
  const Identity own = issue(signer, role, holder, names);
  ensure(SSL_CTX_use_certificate(context.get(), own.certificate.get()) == 1 &&
         SSL_CTX_use_PrivateKey(context.get(), own.key.get()) == 1);
}

void Credentials::Impl::add_host(const std::string& host) {
  X509* shown = SSL_CTX_get0_certificate(context.get());
  if (host.empty() || X509_check_ip_asc(shown, host.c_str(), 0) == 1) return;
  // A machine can own a whole subnet, such as 127.0.0.0/8, so cap the list. Dropped addresses are
  // added again on demand.
  constexpr std::size_t added_max = 64;
  if (names.size() == initial_name_count + added_max) names.resize(initial_name_count);
  names.push_back(host);
  issue_certificate();
}

Credentials Credentials::for_node(const Secrets& secrets, NodeId id,
                                  const std::vector<std::string>& names) {
  return Credentials{make(secrets, Role::node, to_text(id), names)};
}

Credentials Credentials::for_operator(const Secrets& secrets) {
  return Credentials{make(secrets, Role::operator_, "operator", {})};
}

std::optional<Credentials> Credentials::for_anonymous(const std::string& authorities,
                                                      const std::string& host) {
  init_openssl();
  auto made = std::make_shared<Impl>();
  made->context = make_context();
  SSL_CTX* it = made->context.get();
  if (SSL_CTX_load_verify_locations(it, authorities.c_str(), nullptr) != 1) return std::nullopt;
  X509_VERIFY_PARAM* rules = SSL_CTX_get0_param(it);
  // The file might contain an intermediate CA rather than a root.
  X509_VERIFY_PARAM_set_flags(rules, X509_V_FLAG_PARTIAL_CHAIN);
  if (X509_VERIFY_PARAM_set1_ip_asc(rules, host.c_str()) != 1) {
    ensure(X509_VERIFY_PARAM_set1_host(rules, host.data(), host.size()) == 1);
    made->server_name = host;
  }
  return Credentials{std::move(made)};
}

Credentials Credentials::unverified(const std::string& server_name) {
  init_openssl();
  auto made = std::make_shared<Impl>();
  made->context.reset(SSL_CTX_new(TLS_client_method()));
  SSL_CTX* it = made->context.get();
  ensure(it != nullptr && SSL_CTX_set_min_proto_version(it, TLS1_2_VERSION) == 1);
  SSL_CTX_set_mode(it, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  SSL_CTX_set_verify(it, SSL_VERIFY_NONE, nullptr);
  made->server_name = server_name;
  return Credentials{std::move(made)};
}

}  // namespace duckduckgoose::trust
