#pragma once

#include <cstdlib>
#include <optional>

#include "trust/secret.hpp"
#include "trust/tls.hpp"

namespace duckduckgoose::net::test {

/// Generates a new secret on every call.
inline trust::Secrets any_secrets() {
  return *trust::Secrets::parse(trust::Secret::generate().text());
}

inline const trust::Secrets& secrets() {
  static const trust::Secrets ours = any_secrets();
  return ours;
}

/// Thread-local because OpenSSL 3.0 can double-free part of a certificate that two threads use for
/// the first time concurrently. Production code uses its credentials from only one thread.
inline const trust::Credentials& node_credentials() {
  thread_local const trust::Credentials ours =
      trust::Credentials::for_node(secrets(), NodeId{1}, {"localhost"});
  return ours;
}

/// The default credentials for test clients and servers. CMakeLists.txt runs many tests twice: in
/// plaintext, and over TLS with TLS_IN_TESTS set.
inline std::optional<trust::Credentials> usual_credentials() {
  if (std::getenv("TLS_IN_TESTS") == nullptr) return std::nullopt;
  return node_credentials();
}

}  // namespace duckduckgoose::net::test
