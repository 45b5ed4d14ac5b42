#pragma once

#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <memory>
#include "base/ensure.hpp"

/// The parts of OpenSSL that several files of this folder use. No other folder includes this.
namespace duckduckgoose::trust {

/// Initialises OpenSSL, and must run before any other call of OpenSSL. Otherwise OpenSSL reads the
/// system's configuration (/etc/ssl/openssl.cnf or $OPENSSL_CONF), which may allow older versions
/// of TLS or forbid ours.
inline void begin_openssl() {
  // Without the cleanup at exit, because another thread may still use OpenSSL then.
  constexpr auto options = OPENSSL_INIT_NO_LOAD_CONFIG | OPENSSL_INIT_NO_ATEXIT;
  static const bool begun = OPENSSL_init_ssl(options, nullptr) == 1;
  ensure(begun);
}

/// Frees an object with the OpenSSL function for its type.
template <auto free>
struct Freeing {
  template <class T>
  void operator()(T* it) const {
    free(it);
  }
};

/// Owns an object of OpenSSL.
template <class T, auto free>
using Owned = std::unique_ptr<T, Freeing<free>>;

using Key = Owned<EVP_PKEY, EVP_PKEY_free>;
using Certificate = Owned<X509, X509_free>;

}  // namespace duckduckgoose::trust
