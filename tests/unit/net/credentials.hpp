#pragma once

#include <cstdlib>
#include <optional>

#include "trust/secret.hpp"
#include "trust/tls.hpp"

namespace duckduckgoose::net::test {

/// A new secret for each call.
inline trust::Secrets any_secrets() {
  return *trust::Secrets::parse(trust::Secret::generate().text());
}

inline const trust::Secrets& secrets() {
  static const trust::Secrets ours = any_secrets();
  return ours;
}

/// Each thread has its own: two threads that use one certificate for the first time may free a part
/// of it twice (OpenSSL 3.0). The program uses them in one thread.
inline const trust::Credentials& node_credentials() {
  thread_local const trust::Credentials ours =
      trust::Credentials::for_node(secrets(), NodeId{1}, {"localhost"});
  return ours;
}

/// The credentials of both sides, unless a test gives others. CMakeLists.txt runs many tests twice:
/// without TLS, and with TLS_IN_TESTS inside TLS.
inline std::optional<trust::Credentials> usual_credentials() {
  if (std::getenv("TLS_IN_TESTS") == nullptr) return std::nullopt;
  return node_credentials();
}

}  // namespace duckduckgoose::net::test
