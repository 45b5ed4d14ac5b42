#include "trust/certificate.hpp"

#include <openssl/rand.h>

#include <array>

#include "base/ensure.hpp"
#include "raft/text.hpp"

namespace duckduckgoose::trust {
namespace {

/// Derives the CA key for `role` from the secret.
Key derive_key(const Secret& secret, Role role) {
  // An ECPrivateKey (RFC 5915) on the P-256 curve. OpenSSL computes the omitted public key.
  constexpr std::size_t key_at = 7;
  constexpr std::size_t key_bytes = 32;
  std::array<std::uint8_t, key_at + key_bytes + 12> der{0x30, 0x31, 0x02, 0x01, 0x01, 0x04, 0x20};
  constexpr std::array<std::uint8_t, 12> curve{0xa0, 0x0a, 0x06, 0x08, 0x2a, 0x86,
                                               0x48, 0xce, 0x3d, 0x03, 0x01, 0x07};
  std::ranges::copy(curve, der.begin() + key_at + key_bytes);
  const std::span number{der.data() + key_at, key_bytes};
  secret.derive(role == Role::node ? "nodes" : "operators", number);
  // The key must be less than the order of the curve, which holds for any 255-bit number.
  number.front() &= 0x7fU;
  const std::uint8_t* at = der.data();
  Key key{d2i_AutoPrivateKey(nullptr, &at, static_cast<long>(der.size()))};
  ensure(key != nullptr);
  return key;
}

void add_extension(X509* certificate, X509* issuer, int which, const char* value) {
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  const Owned<X509_EXTENSION, X509_EXTENSION_free> extension{
      X509V3_EXT_nconf_nid(nullptr, &context, which, value)};
  ensure(extension && X509_add_ext(certificate, extension.get(), -1) == 1);
}

/// Adds the names individually, so that a user-supplied name with a comma is not split in two.
void add_names(X509* certificate, const std::vector<std::string>& names) {
  if (names.empty()) return;
  const Owned<GENERAL_NAMES, GENERAL_NAMES_free> all{GENERAL_NAMES_new()};
  for (const std::string& name : names) {
    const Owned<ASN1_OCTET_STRING, ASN1_OCTET_STRING_free> address{a2i_IPADDRESS(name.c_str())};
    GENERAL_NAME* added =
        a2i_GENERAL_NAME(nullptr, nullptr, nullptr, address ? GEN_IPADD : GEN_DNS, name.c_str(), 0);
    ensure(added != nullptr && sk_GENERAL_NAME_push(all.get(), added) > 0);
  }
  ensure(X509_add1_ext_i2d(certificate, NID_subject_alt_name, all.get(), 0, 0) == 1);
}

/// A certificate that still lacks its issuer, extensions and signature.
Certificate draft(const Key& key, const std::string& holder) {
  Certificate made{X509_new()};
  ensure(made && X509_set_version(made.get(), X509_VERSION_3) == 1);
  // The serial number is random, because Firefox rejects two different certificates with the same
  // issuer and serial number.
  std::array<std::uint8_t, 16> number{};
  ensure(RAND_bytes(number.data(), static_cast<int>(number.size())) == 1);
  number.front() = (number.front() & 0x7fU) | 0x40U;  // positive, and always of the same length
  const Owned<BIGNUM, BN_free> serial{
      BN_bin2bn(number.data(), static_cast<int>(number.size()), nullptr)};
  ensure(BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(made.get())) != nullptr);
  // Apple platforms reject long-lived certificates unless their validity starts before July 2019.
  ensure(ASN1_TIME_set_string_X509(X509_getm_notBefore(made.get()), "19700101000000Z") == 1 &&
         ASN1_TIME_set_string_X509(X509_getm_notAfter(made.get()), "99991231235959Z") == 1);
  const std::vector<std::uint8_t> name{holder.begin(), holder.end()};
  // OpenSSL 4 does not allow changing a certificate's name in place.
  const Owned<X509_NAME, X509_NAME_free> subject{X509_NAME_new()};
  ensure(subject &&
         X509_NAME_add_entry_by_NID(subject.get(), NID_commonName, MBSTRING_UTF8, name.data(),
                                    static_cast<int>(name.size()), -1, 0) == 1);
  ensure(X509_set_subject_name(made.get(), subject.get()) == 1);
  ensure(X509_set_pubkey(made.get(), key.get()) == 1);
  return made;
}

void sign(X509* certificate, const Key& key) {
  ensure(X509_sign(certificate, key.get(), EVP_sha256()) > 0);
}

}  // namespace

Identity make_authority(const Secret& secret, Role role) {
  init_openssl();
  Key key = derive_key(secret, role);
  const std::string holders = role == Role::node ? "nodes " : "operators ";
  Certificate made = draft(key, "DuckDuckGoose " + holders + hex_text(secret.key_id().value));
  X509* it = made.get();
  ensure(X509_set_issuer_name(it, X509_get_subject_name(it)) == 1);
  add_extension(it, it, NID_basic_constraints, "critical,CA:TRUE,pathlen:0");
  add_extension(it, it, NID_key_usage, "critical,keyCertSign");
  add_extension(it, it, NID_subject_key_identifier, "hash");
  sign(it, key);
  return {.key = std::move(key), .certificate = std::move(made)};
}

Identity issue(const Identity& authority, Role role, const std::string& holder,
               const std::vector<std::string>& names) {
  Key key{EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")};
  ensure(key != nullptr);
  Certificate made = draft(key, holder);
  X509* it = made.get();
  X509* issuer = authority.certificate.get();
  ensure(X509_set_issuer_name(it, X509_get_subject_name(issuer)) == 1);
  add_extension(it, issuer, NID_basic_constraints, "critical,CA:FALSE");
  add_extension(it, issuer, NID_key_usage, "critical,digitalSignature");
  // An operator's certificate is client-only, so an operator cannot impersonate a node.
  add_extension(it, issuer, NID_ext_key_usage,
                role == Role::node ? "serverAuth,clientAuth" : "clientAuth");
  add_extension(it, issuer, NID_subject_key_identifier, "hash");
  add_extension(it, issuer, NID_authority_key_identifier, "keyid");
  add_names(it, names);
  sign(it, authority.key);
  return {.key = std::move(key), .certificate = std::move(made)};
}

}  // namespace duckduckgoose::trust
