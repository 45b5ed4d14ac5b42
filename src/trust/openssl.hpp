#pragma once

#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <memory>
#include "base/ensure.hpp"

/// OpenSSL helpers that are private to this directory.
namespace duckduckgoose::trust {

/// Initialises OpenSSL. Must precede any other OpenSSL call, which would otherwise load the system
/// configuration (/etc/ssl/openssl.cnf or $OPENSSL_CONF). That configuration might allow older TLS
/// versions or forbid the version that we use.
inline void init_openssl() {
  // Skip the cleanup at exit, because another thread might still be using OpenSSL.
  constexpr auto options = OPENSSL_INIT_NO_LOAD_CONFIG | OPENSSL_INIT_NO_ATEXIT;
  static const bool begun = OPENSSL_init_ssl(options, nullptr) == 1;
  ensure(begun);
}

/// Frees an object with the OpenSSL function for its type.
template <auto free>
struct Deleter {
  template <class T>
  void operator()(T* it) const {
    free(it);
  }
};

/// Owns an OpenSSL object.
template <class T, auto free>
using Owned = std::unique_ptr<T, Deleter<free>>;

using Key = Owned<EVP_PKEY, EVP_PKEY_free>;
using Certificate = Owned<X509, X509_free>;

}  // namespace duckduckgoose::trust
