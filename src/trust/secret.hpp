#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"

namespace duckduckgoose::trust {

/// A secret's fingerprint, which does not help anyone guess the secret. 0: there is no secret.
using KeyId = StrongInt<struct KeyIdTag>;

/// A cluster's shared secret: 32 random bytes from which all its certificate authorities are
/// derived. It never expires.
class Secret {
 public:
  static constexpr std::size_t bytes = 32;

  [[nodiscard]] static Secret generate();

  /// Parses the output of text(). An error is a phrase to which the caller prepends a subject, such
  /// as the file's path. The error never quotes `text`, which might be a secret.
  [[nodiscard]] static std::expected<Secret, std::string> parse(std::string_view text);

  /// The secret as text: "duckduckgoose_" followed by 56 letters and digits. These encode the 32
  /// bytes and a checksum (the first 3 bytes of their SHA-256) in lower-case base32 (RFC 4648). A
  /// double click selects the whole text, because it has no punctuation that ends a word.
  [[nodiscard]] std::string text() const;

  [[nodiscard]] KeyId key_id() const;

  /// Fills `into` with key material derived from the secret for `purpose` (HKDF-SHA256, RFC 5869).
  /// The bytes for one purpose reveal nothing about those for another.
  void derive(std::string_view purpose, std::span<std::uint8_t> into) const;

  bool operator==(const Secret&) const = default;

 private:
  std::array<std::uint8_t, bytes> bytes_{};
};

/// The secrets in one secret file; never empty. A process derives its own certificate from the
/// first secret and trusts certificates derived from any of them, so the secret can be rotated
/// without nodes ever rejecting each other.
class Secrets {
 public:
  static constexpr std::size_t secrets_max = 16;

  /// Parses a secret file. Each line has one secret, or several with no separator. Empty lines and
  /// lines that start with '#' are skipped. Files saved on Windows are accepted (wire/input.hpp).
  /// An error is a phrase to which the caller prepends a subject, such as the file's path.
  [[nodiscard]] static std::expected<Secrets, std::string> parse(std::string_view bytes);

  [[nodiscard]] const Secret& first() const { return all_.front(); }
  [[nodiscard]] const std::vector<Secret>& all() const { return all_; }

  /// The position of a secret in the secret file, as key_status() reports it.
  enum class KeyStatus : std::uint8_t {
    current,  ///< The secret is on the first line.
    old,      ///< The secret is on a later line.
    none,     ///< The secret is not in the file.
  };
  [[nodiscard]] KeyStatus key_status(KeyId key) const;

  bool operator==(const Secrets&) const = default;

 private:
  explicit Secrets(std::vector<Secret> all) : all_{std::move(all)} {}
  std::vector<Secret> all_;
};

/// The content of a secret file.
struct SecretFile {
  Secrets secrets;
  /// True if the file's permissions let more users read it than necessary. This causes only a
  /// warning, because Docker and Kubernetes mount secrets with such permissions.
  bool is_widely_readable = false;
};

/// True if the user passed the secret itself instead of the path to a secret file. Such a `path`
/// must never appear in a message, because that would leak the secret.
[[nodiscard]] bool is_literal_secret(std::string_view path);

/// Reads a secret file, rejecting one that other users can write to. The error is one sentence that
/// includes the path, and the fix if that is not obvious.
[[nodiscard]] std::expected<SecretFile, std::string> read_secret_file(const std::string& path);

/// Generates a secret and writes it to a new file that only its owner can read, creating the
/// directory if needed. Never overwrites a file. Errors: as for read_secret_file().
[[nodiscard]] std::expected<Secret, std::string> make_secret_file(const std::string& path);

}  // namespace duckduckgoose::trust
