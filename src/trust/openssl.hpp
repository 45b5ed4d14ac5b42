#pragma once

#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <memory>

/// The parts of OpenSSL that several files of this folder use. No other folder includes this.
namespace duckduckgoose::trust {

/// Initialises OpenSSL, and must run before any other call of OpenSSL. Otherwise OpenSSL reads the
/// system's configuration (/etc/ssl/openssl.cnf or $OPENSSL_CONF), which may allow older versions
/// of TLS or forbid ours.
void begin_openssl();

/// Frees an object with the OpenSSL function for its type.
template <auto free>
struct Freeing {
  template <class T>
  void operator()(T* it) const {
    free(it);
  }
};

using Key = std::unique_ptr<EVP_PKEY, Freeing<EVP_PKEY_free>>;
using Certificate = std::unique_ptr<X509, Freeing<X509_free>>;

}  // namespace duckduckgoose::trust
