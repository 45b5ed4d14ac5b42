#include "trust/secret.hpp"

#include <openssl/core_names.h>
#include <openssl/kdf.h>
#include <openssl/params.h>
#include <openssl/rand.h>

#include <algorithm>
#include <optional>

#include "base/ensure.hpp"
#include "trust/digest.hpp"
#include "trust/openssl.hpp"
#include "wire/input.hpp"

namespace duckduckgoose::trust {
namespace {

constexpr std::string_view prefix = "duckduckgoose_";
constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyz234567";
constexpr unsigned bits_per_letter = 5;

constexpr std::size_t checksum_bytes = 3;
constexpr std::size_t coded_bytes = Secret::bytes + checksum_bytes;
constexpr std::size_t coded_letters = coded_bytes * 8 / bits_per_letter;
static_assert(coded_bytes * 8 % bits_per_letter == 0, "no bit is left over");

using Coded = std::array<std::uint8_t, coded_bytes>;

std::string encode(const Coded& bytes) {
  std::string text;
  unsigned waiting = 0;  // the low `count` bits have not been encoded yet
  unsigned count = 0;
  for (const std::uint8_t byte : bytes) {
    waiting = waiting << 8U | byte;
    for (count += 8; count >= bits_per_letter;) {
      count -= bits_per_letter;
      text += letters[waiting >> count & (letters.size() - 1)];
    }
  }
  return text;
}

/// Decodes exactly `coded_letters` characters.
std::optional<Coded> decode(std::string_view text) {
  Coded bytes{};
  auto* next = bytes.begin();
  unsigned waiting = 0;
  unsigned count = 0;
  for (const char letter : text) {
    const std::size_t value = letters.find(letter);
    if (value == std::string_view::npos) return std::nullopt;
    waiting = waiting << bits_per_letter | static_cast<unsigned>(value);
    count += bits_per_letter;
    if (count >= 8) {
      count -= 8;
      *next++ = static_cast<std::uint8_t>(waiting >> count & 0xffU);
    }
  }
  return bytes;
}

/// Splits a line into secrets. `cat new >>secret` puts two secrets on one line if the file had no
/// trailing newline.
std::vector<std::string> secrets_in(std::string_view line) {
  std::vector<std::string> found;
  while (!line.empty()) {
    const std::size_t next = line.find(prefix, line.find(prefix) + 1);
    found.push_back(wire::normalize(line.substr(0, next)));
    line.remove_prefix(std::min(next, line.size()));
  }
  return found;
}

}  // namespace

Secret Secret::generate() {
  init_openssl();
  Secret secret;
  ensure(RAND_priv_bytes(secret.bytes_.data(), static_cast<int>(bytes)) == 1);
  return secret;
}

std::expected<Secret, std::string> Secret::parse(std::string_view text) {
  constexpr std::string_view prefix_in_base64 = "ZHVja2R1Y2tnb29z";
  if (text.starts_with(prefix_in_base64)) {
    return std::unexpected(
        "is base64-encoded, like the values in a Kubernetes Secret; decode it first");
  }
  if (!text.starts_with(prefix) && text.contains(prefix)) {
    return std::unexpected("has extra text before the secret; put the secret on its own line");
  }
  if (!text.starts_with(prefix)) {
    return std::unexpected("is not a secret: a secret starts with " + std::string{prefix});
  }
  text.remove_prefix(prefix.size());
  if (text.size() != coded_letters) {
    return std::unexpected(
        std::string{text.size() < coded_letters ? "is truncated" : "is too long"} +
        ": a secret has " + std::to_string(prefix.size() + coded_letters) + " characters");
  }
  constexpr const char* damaged = "has an incorrect checksum; the secret was not copied correctly";
  const auto coded = decode(text);
  if (!coded) return std::unexpected(damaged);
  Secret secret;
  std::copy_n(coded->begin(), bytes, secret.bytes_.begin());
  if (!std::equal(coded->begin() + bytes, coded->end(), sha256(secret.bytes_).begin())) {
    return std::unexpected(damaged);
  }
  return secret;
}

std::string Secret::text() const {
  Coded coded{};
  std::ranges::copy(bytes_, coded.begin());
  std::copy_n(sha256(bytes_).begin(), checksum_bytes, coded.begin() + bytes);
  return std::string{prefix} + encode(coded);
}

KeyId Secret::key_id() const {
  std::array<std::uint8_t, sizeof(KeyId::value)> derived{};
  derive("name", derived);
  KeyId name;
  for (const std::uint8_t byte : derived) name.value = name.value << 8U | byte;
  return name;
}

void Secret::derive(std::string_view purpose, std::span<std::uint8_t> into) const {
  init_openssl();
  const Owned<EVP_KDF, EVP_KDF_free> hkdf{EVP_KDF_fetch(nullptr, OSSL_KDF_NAME_HKDF, nullptr)};
  const Owned<EVP_KDF_CTX, EVP_KDF_CTX_free> context{EVP_KDF_CTX_new(hkdf.get())};
  // OpenSSL takes non-const pointers to these, but does not modify them.
  std::array<char, sizeof("SHA256")> hash{"SHA256"};
  std::string salt{prefix};
  std::string info{purpose};
  auto key = bytes_;
  const std::array parameters{
      OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, hash.data(), 0),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, key.data(), key.size()),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_SALT, salt.data(), salt.size()),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_INFO, info.data(), info.size()),
      OSSL_PARAM_construct_end()};
  ensure(EVP_KDF_derive(context.get(), into.data(), into.size(), parameters.data()) == 1);
}

std::expected<Secrets, std::string> Secrets::parse(std::string_view bytes) {
  std::vector<Secret> all;
  std::string_view text = wire::without_bom(bytes);
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    const std::string line = wire::normalize(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.empty() || line.front() == '#') continue;
    for (const std::string& word : secrets_in(line)) {
      const auto secret = Secret::parse(word);
      if (!secret) {
        const std::string mistake = wire::describe_mistake(word);  // never quotes the text
        return std::unexpected("is invalid: line " + std::to_string(number) + " " +
                               (mistake.empty() ? secret.error() : mistake));
      }
      if (all.size() == secrets_max) {
        return std::unexpected("contains more than " + std::to_string(secrets_max) + " secrets");
      }
      all.push_back(*secret);
    }
  }
  if (all.empty()) return std::unexpected("does not contain a secret");
  return Secrets{std::move(all)};
}

Secrets::KeyStatus Secrets::key_status(KeyId key) const {
  const auto found = std::ranges::find(all_, key, &Secret::key_id);
  if (found == all_.end()) return KeyStatus::none;
  return found == all_.begin() ? KeyStatus::current : KeyStatus::old;
}

}  // namespace duckduckgoose::trust
