#include "trust/openssl.hpp"

#include "base/ensure.hpp"

namespace duckduckgoose::trust {

void begin_openssl() {
  // Without the cleanup at exit, because another thread may still use OpenSSL then.
  constexpr auto options = OPENSSL_INIT_NO_LOAD_CONFIG | OPENSSL_INIT_NO_ATEXIT;
  static const bool begun = OPENSSL_init_ssl(options, nullptr) == 1;
  ensure(begun);
}

}  // namespace duckduckgoose::trust
