#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "trust/certificate.hpp"
#include "trust/tls.hpp"

namespace duckduckgoose::trust {

using Context = Owned<SSL_CTX, SSL_CTX_free>;

/// The OpenSSL context of Credentials, with the authorities and names needed to issue its
/// certificate.
struct Credentials::Impl {
  /// A trusted authority, and the role that its certificates give.
  struct Authority {
    Certificate certificate;
    Caller signs;  ///< The role and the secret that a certificate of this authority proves.
  };
  Context context;
  std::vector<Authority> authorities;

  Identity signer;  ///< The authority that signs the certificate of this process.
  Role role = Role::node;
  std::string holder;  ///< The name under which the certificate of this process is issued.
  std::vector<std::string> names;  ///< The host names and numeric addresses in the certificate.
  /// The number of entries in `names` before add_host() added any.
  std::size_t first_names = 0;
  /// The host name that a client sends in its hello, by which a gateway finds the server (SNI, RFC
  /// 6066). Empty: the client sends none.
  std::string server_name{};

  void certify() const;
  /// Reissues the certificate if it lacks the IP address `host`, to which a client has connected.
  /// `curl` and browsers look for that address in the certificate. The address may be newer than
  /// the certificate, because a machine gets a virtual IP address (--vip) only when it becomes the
  /// leader or starts a service.
  void add_host(const std::string& host);
};

}  // namespace duckduckgoose::trust
