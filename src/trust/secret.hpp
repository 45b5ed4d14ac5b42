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

/// A name for a secret that does not reveal it: it is computed from the secret, and does not help
/// to guess it. 0: none.
using KeyName = Strong<struct KeyNameTag>;

/// The secret of a cluster: 32 random bytes, from which all its certificate authorities are made. A
/// secret never expires.
class Secret {
 public:
  static constexpr std::size_t bytes = 32;

  [[nodiscard]] static Secret draw();

  /// Reads what text() wrote. An error is a sentence without a subject, and shows nothing of
  /// `text`.
  [[nodiscard]] static std::expected<Secret, std::string> parse(std::string_view text);

  /// The secret as text: "duckduckgoose_" and 56 letters and digits: the bytes and the first three
  /// of their SHA-256, in lower-case base32 (RFC 4648). A double click selects all of it, because
  /// no character in it ends a word.
  [[nodiscard]] std::string text() const;

  [[nodiscard]] KeyName name() const;

  /// Makes `into.size()` bytes for one purpose (HKDF-SHA256, RFC 5869). The bytes for one purpose
  /// tell nothing about those for another.
  void derive(std::string_view purpose, std::span<std::uint8_t> into) const;

  bool operator==(const Secret&) const = default;

 private:
  std::array<std::uint8_t, bytes> bytes_{};
};

/// The secrets of one secret file, at least one. Certificates are made from the first, and those of
/// all are trusted. So a secret can be replaced without a moment in which two nodes refuse each
/// other.
class Secrets {
 public:
  static constexpr std::size_t secrets_max = 16;

  /// Reads one secret a line, or several without anything between them. Empty lines and lines that
  /// begin with '#' are skipped. The file may have been saved on Windows (wire/input.hpp). An error
  /// is a sentence without a subject.
  [[nodiscard]] static std::expected<Secrets, std::string> parse(std::string_view bytes);

  [[nodiscard]] const Secret& first() const { return all_.front(); }
  [[nodiscard]] const std::vector<Secret>& all() const { return all_; }

  /// Where the secret with this name stands in the file.
  enum class Standing : std::uint8_t {
    current,  ///< The secret is in the first line.
    old,      ///< The secret is in another line.
    none,     ///< The secret is not in the file.
  };
  [[nodiscard]] Standing standing(KeyName key) const;

  bool operator==(const Secrets&) const = default;

 private:
  explicit Secrets(std::vector<Secret> all) : all_{std::move(all)} {}
  std::vector<Secret> all_;
};

/// The content of a secret file.
struct SecretFile {
  Secrets secrets;
  /// More users can read the file than have to. That is only worth a warning, because Docker and
  /// Kubernetes mount secrets like this.
  bool read_by_others = false;
};

/// True if somebody has written the secret itself where the path of its file belongs. Then no
/// message may show the path.
[[nodiscard]] bool is_secret_itself(std::string_view path);

/// Reads a secret file. Refuses a file that other users can write to. The error is one sentence
/// with the path, and says what to do if that is not obvious.
[[nodiscard]] std::expected<SecretFile, std::string> read_secret_file(const std::string& path);

/// Writes a new secret to a new file that only its owner can read. Makes the folder if there is
/// none. Never overwrites a file. Errors: as read_secret_file().
[[nodiscard]] std::expected<Secret, std::string> make_secret_file(const std::string& path);

}  // namespace duckduckgoose::trust
