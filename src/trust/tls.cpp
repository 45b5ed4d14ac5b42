#include "trust/tls.hpp"

#include <openssl/err.h>
#include <sys/socket.h>

#include <cerrno>
#include <system_error>

#include "base/ensure.hpp"
#include "trust/credentials_impl.hpp"
#include "trust/own_names.hpp"

namespace duckduckgoose::trust {

struct Tls::Impl {
  std::shared_ptr<Credentials::Impl> credentials;
  int socket = -1;
  int error = 0;        ///< The errno of a socket call that failed.
  bool ended = false;   ///< The peer has closed the connection.
  int receives = 0;     ///< Socket reads during the current call.
  int new_keys = 0;     ///< Key updates received from the peer.
  bool usable = false;  ///< The handshake is complete, and nothing has failed since.
  bool has_other_secret = false;
  Owned<SSL, SSL_free> ssl;
};

namespace {

/// Limits each call to eight TLS records, which is more than any handshake step needs. Otherwise a
/// peer could keep the call from returning by sending an endless stream of empty records.
constexpr int receives_max = 16;

/// The limit on key updates per connection. Each update costs the receiver a hundred times as much
/// as it costs the sender. A legitimate peer sends one every few weeks, so a connection can last a
/// year.
constexpr int new_keys_max = 8;

bool would_block(int error) { return error == EAGAIN || error == EINTR; }

int receive(BIO* bio, char* into, int size) {
  auto& it = *static_cast<Tls::Impl*>(BIO_get_data(bio));
  BIO_clear_retry_flags(bio);
  if (it.new_keys > new_keys_max) return -1;
  if (++it.receives > receives_max) {
    BIO_set_retry_read(bio);
    return -1;
  }
  const ssize_t got = recv(it.socket, into, static_cast<std::size_t>(size), 0);
  if (got == 0) it.ended = true;
  if (got < 0 && would_block(errno)) {
    BIO_set_retry_read(bio);
  } else if (got < 0) {
    it.error = errno;
  }
  return static_cast<int>(got);
}

/// Replaces OpenSSL's own write function, which would raise SIGPIPE.
int transmit(BIO* bio, const char* bytes, int size) {
  auto& it = *static_cast<Tls::Impl*>(BIO_get_data(bio));
  BIO_clear_retry_flags(bio);
  const ssize_t sent = send(it.socket, bytes, static_cast<std::size_t>(size), MSG_NOSIGNAL);
  if (sent < 0 && would_block(errno)) {
    BIO_set_retry_write(bio);
  } else if (sent < 0) {
    it.error = errno;
  }
  return static_cast<int>(sent);
}

long control(BIO* /*bio*/, int command, long /*number*/, void* /*more*/) {
  return command == BIO_CTRL_FLUSH ? 1 : 0;
}

/// Called by OpenSSL for each handshake protocol message (RFC 8446, section 4).
void count_new_keys(int is_written, int /*version*/, int type, const void* message,
                    std::size_t size, SSL* /*ssl*/, void* impl) {
  if (is_written != 0 || type != SSL3_RT_HANDSHAKE || size == 0) return;
  if (*static_cast<const unsigned char*>(message) != SSL3_MT_KEY_UPDATE) return;
  ++static_cast<Tls::Impl*>(impl)->new_keys;
}

BIO_METHOD* socket_method() {
  static const Owned<BIO_METHOD, BIO_meth_free> method = [] {
    Owned<BIO_METHOD, BIO_meth_free> made{
        BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "socket")};
    ensure(made && BIO_meth_set_read(made.get(), receive) == 1 &&
           BIO_meth_set_write(made.get(), transmit) == 1 &&
           BIO_meth_set_ctrl(made.get(), control) == 1);
    return made;
  }();
  return method.get();
}

std::string why_certificate_is_refused(Tls::Impl& it) {
  const long reason = SSL_get_verify_result(it.ssl.get());
  const bool has_secret = SSL_get_certificate(it.ssl.get()) != nullptr;
  switch (has_secret ? reason : X509_V_OK) {
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
      it.has_other_secret = true;
      return "shows a certificate of another secret";
    case X509_V_ERR_INVALID_PURPOSE:
      return "presented a certificate that is not a node certificate";
    default:
      return std::string{"presented a certificate that failed verification: "} +
             X509_verify_cert_error_string(reason);
  }
}

std::string why_tls_failed(Tls::Impl& it) {
  const unsigned long error = ERR_peek_error();
  // The explanations below are about the cluster's secret, which a built-in check does not use.
  const bool is_check = SSL_get_verify_mode(it.ssl.get()) == SSL_VERIFY_NONE;
  const int code = ERR_GET_REASON(error);
  switch (is_check && code != SSL_R_WRONG_VERSION_NUMBER ? 0 : code) {
    case SSL_R_CERTIFICATE_VERIFY_FAILED:
      return why_certificate_is_refused(it);
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
      it.has_other_secret = true;
      return "does not trust the first line of our secret file";
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_TLSV1_ALERT_PROTOCOL_VERSION:
      return "does not support TLS 1.3";
    case SSL_R_SSLV3_ALERT_HANDSHAKE_FAILURE:
      return "has no shared secret";
    case SSL_R_WRONG_VERSION_NUMBER:
    case SSL_R_HTTP_REQUEST:
      return "does not speak TLS";
    default: {
      const char* reason = ERR_reason_error_string(error);
      return std::string{"aborted the TLS connection: "} +
             (reason != nullptr ? reason : "unknown reason");
    }
  }
}

void begin_call(Tls::Impl& it) {
  ERR_clear_error();
  it.receives = 0;
}

/// Interprets an OpenSSL call that returned `result` and transferred `bytes`.
std::expected<Tls::Progress, std::string> progress(Tls::Impl& it, int result, std::size_t bytes) {
  using enum Tls::Need;
  switch (SSL_get_error(it.ssl.get(), result)) {
    case SSL_ERROR_NONE:
      return Tls::Progress{.need = none, .bytes = bytes};
    case SSL_ERROR_WANT_READ:
      return Tls::Progress{.need = read};
    case SSL_ERROR_WANT_WRITE:
      return Tls::Progress{.need = write};
    case SSL_ERROR_ZERO_RETURN:
      return Tls::Progress{.need = eof};
    default:
      it.usable = false;
      if (it.new_keys > new_keys_max) return std::unexpected("sent too many TLS key updates");
      if (it.error == ETIMEDOUT) return std::unexpected("stopped responding");
      if (it.error != 0) {
        return std::unexpected("dropped the connection: " +
                               std::generic_category().message(it.error));
      }
      if (it.ended) return std::unexpected("closed the connection");
      return std::unexpected(why_tls_failed(it));
  }
}

}  // namespace

Tls::Tls(const Credentials& credentials, int socket, Side side) : impl_{std::make_unique<Impl>()} {
  impl_->credentials = credentials.share();
  impl_->socket = socket;
  if (side == Side::server) impl_->credentials->add_host(local_address(socket));
  impl_->ssl.reset(SSL_new(impl_->credentials->context.get()));
  BIO* bio = BIO_new(socket_method());
  ensure(impl_->ssl && bio != nullptr);
  BIO_set_data(bio, impl_.get());
  BIO_set_init(bio, 1);
  SSL* ssl = impl_->ssl.get();
  SSL_set_bio(ssl, bio, bio);
  SSL_set_msg_callback(ssl, count_new_keys);
  SSL_set_msg_callback_arg(ssl, impl_.get());
  if (side == Side::server) {
    SSL_set_accept_state(ssl);
  } else {
    SSL_set_connect_state(ssl);
    // Equivalent to the SSL_set_tlsext_host_name() macro, which contains a C-style cast.
    std::string& name = impl_->credentials->server_name;
    if (!name.empty()) {
      SSL_ctrl(ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, name.data());
    }
  }
}

Tls::Tls(Tls&&) noexcept = default;
Tls& Tls::operator=(Tls&&) noexcept = default;
Tls::~Tls() = default;

std::expected<Tls::Progress, std::string> Tls::do_handshake() {
  begin_call(*impl_);
  const int result = SSL_do_handshake(impl_->ssl.get());
  impl_->usable = result == 1;
  return progress(*impl_, result, 0);
}

std::expected<Tls::Progress, std::string> Tls::read(std::span<char> into) {
  begin_call(*impl_);
  std::size_t bytes = 0;
  const int result = SSL_read_ex(impl_->ssl.get(), into.data(), into.size(), &bytes);
  return progress(*impl_, result, bytes);
}

std::expected<Tls::Progress, std::string> Tls::write(std::span<const char> bytes) {
  begin_call(*impl_);
  std::size_t written = 0;
  const int result = SSL_write_ex(impl_->ssl.get(), bytes.data(), bytes.size(), &written);
  return progress(*impl_, result, written);
}

void Tls::finish() {
  if (!std::exchange(impl_->usable, false)) return;
  ERR_clear_error();
  SSL_shutdown(impl_->ssl.get());
}

Caller Tls::caller() const {
  const STACK_OF(X509)* chain = SSL_get0_verified_chain(impl_->ssl.get());
  if (chain == nullptr) return {};
  const X509* authority = sk_X509_value(chain, sk_X509_num(chain) - 1);
  for (const auto& [certificate, grants] : impl_->credentials->authorities) {
    if (X509_cmp(certificate.get(), authority) == 0) return grants;
  }
  return {};
}

bool Tls::has_other_secret() const { return impl_->has_other_secret; }

bool Tls::is_cut_off() const { return impl_->ended || impl_->error != 0; }

}  // namespace duckduckgoose::trust
