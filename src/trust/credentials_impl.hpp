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
    Caller grants;  ///< The role and secret that this authority's certificates prove.
  };
  Context context;
  std::vector<Authority> authorities;

  Identity signer;  ///< The authority that signs our own certificate.
  Role role = Role::node;
  std::string holder;              ///< The subject name of our own certificate.
  std::vector<std::string> names;  ///< The host names and numeric addresses in the certificate.
  /// The number of entries in `names` before add_host() added any.
  std::size_t initial_name_count = 0;
  /// The host name that a client sends in its ClientHello, which gateways use for routing (SNI, RFC
  /// 6066). Empty: none is sent.
  std::string server_name{};

  void issue_certificate() const;
  /// Reissues the certificate if it lacks `host`, the IP address that a client connected to,
  /// because `curl` and browsers check for it. The machine might have acquired the address after
  /// the certificate was issued: it gets a virtual IP (--vip) only when it becomes the leader or
  /// starts a service.
  void add_host(const std::string& host);
};

}  // namespace duckduckgoose::trust
