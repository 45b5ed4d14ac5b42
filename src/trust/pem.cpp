#include "trust/pem.hpp"

#include <openssl/pem.h>

#include "base/ensure.hpp"
#include "trust/certificate.hpp"

namespace duckduckgoose::trust {

std::string issue_pem(const Secrets& secrets, Role role, const std::vector<std::string>& names) {
  const Identity made = issue(make_authority(secrets.first(), role), role,
                              role == Role::node ? "node" : "operator", names);
  const Owned<BIO, BIO_free> text{BIO_new(BIO_s_mem())};
  ensure(PEM_write_bio_X509(text.get(), made.certificate.get()) == 1 &&
         PEM_write_bio_PKCS8PrivateKey(text.get(), made.key.get(), nullptr, nullptr, 0, nullptr,
                                       nullptr) == 1);
  // During a rotation, some nodes still present a certificate derived from the old secret.
  for (const Secret& secret : secrets.all()) {
    const Identity authority = make_authority(secret, Role::node);
    ensure(PEM_write_bio_X509(text.get(), authority.certificate.get()) == 1);
  }
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(text.get(), &bytes);
  return {bytes, static_cast<std::size_t>(size)};
}

}  // namespace duckduckgoose::trust
