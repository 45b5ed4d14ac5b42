#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "trust/certificate.hpp"
#include "trust/tls.hpp"

namespace duckduckgoose::trust {

using Context = Owned<SSL_CTX, SSL_CTX_free>;

/// The parts from which OpenSSL makes connections.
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
  std::size_t first_names = 0;     ///< How many of `names` were there before add_host() added any.

  void certify() const;
  /// Makes the certificate anew if it lacks the numeric address `host`, at which a client has
  /// dialled this server. `curl` and browsers look for that address in the certificate. The machine
  /// may have got the address a moment ago: an address of --vip comes with the goose, or with a
  /// name.
  void add_host(const std::string& host);
};

}  // namespace duckduckgoose::trust
