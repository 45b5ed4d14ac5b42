#include "trust/certificate.hpp"

#include <gtest/gtest.h>

#include <string>

#include "trust/digest.hpp"

namespace duckduckgoose::trust {
namespace {

std::string public_key_of(const Identity& identity) {
  std::uint8_t* bytes = nullptr;
  const int size = i2d_PUBKEY(identity.key.get(), &bytes);
  const Digest digest = sha256({bytes, static_cast<std::size_t>(size)});
  OPENSSL_free(bytes);
  std::string hex;
  for (const std::uint8_t byte : digest) {
    hex += "0123456789abcdef"[byte >> 4U];
    hex += "0123456789abcdef"[byte & 15U];
  }
  return hex;
}

// Releases must trust each other's certificates, so the keys derived from a secret must never
// change.
TEST(Authority, has_the_same_key_in_every_release) {
  const auto zeros =
      Secret::parse("duckduckgoose_aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaagm2d2");
  ASSERT_TRUE(zeros) << zeros.error();
  EXPECT_EQ(public_key_of(make_authority(*zeros, Role::node)),
            "9153690316c218cde4983dca7e6b037412c8246772f1e3647b7b869f0466eb19");
  EXPECT_EQ(public_key_of(make_authority(*zeros, Role::operator_)),
            "b09aaa0cace6610cfd3ae044dabefc4ba183839d12e03e83d4ae28c3475d7ead");
}

TEST(Certificate, contains_the_host_names_and_ip_addresses_of_the_node) {
  const Identity authority = make_authority(Secret::generate(), Role::node);
  const Identity node = issue(authority, Role::node, "9f3c", {"n1.example", "10.0.0.1", "fd00::1"});
  X509* it = node.certificate.get();
  EXPECT_EQ(X509_check_host(it, "n1.example", 0, 0, nullptr), 1);
  EXPECT_EQ(X509_check_host(it, "n2.example", 0, 0, nullptr), 0);
  EXPECT_EQ(X509_check_ip_asc(it, "10.0.0.1", 0), 1);
  EXPECT_EQ(X509_check_ip_asc(it, "fd00::1", 0), 1);
  EXPECT_EQ(X509_check_ip_asc(it, "10.0.0.2", 0), 0);
}

TEST(Certificate, comma_in_a_host_name_cannot_inject_another_host_name) {
  const Identity authority = make_authority(Secret::generate(), Role::node);
  const Identity node = issue(authority, Role::node, "9f3c", {"a.example,DNS:bank.example"});
  EXPECT_EQ(X509_check_host(node.certificate.get(), "bank.example", 0, 0, nullptr), 0);
}

TEST(Certificate, is_valid_from_1970_to_9999) {
  const Identity authority = make_authority(Secret::generate(), Role::node);
  for (std::time_t now : {std::time_t{1}, std::time_t{253'402'300'000}}) {  // 1970, 9999
    EXPECT_LT(X509_cmp_time(X509_get0_notBefore(authority.certificate.get()), &now), 0);
    EXPECT_GT(X509_cmp_time(X509_get0_notAfter(authority.certificate.get()), &now), 0);
  }
}

}  // namespace
}  // namespace duckduckgoose::trust
