#pragma once

#include <cstddef>
#include <expected>
#include <string>

namespace duckduckgoose::os {

/// The read limit for configuration files and similar files such as /etc/hosts.
inline constexpr std::size_t settings_bytes_max = std::size_t{1024} * 1024;

/// The contents of a file, up to the read limit.
struct TextFile {
  std::string text;
  bool is_truncated = false;  ///< The file exceeds the limit, so `text` has only its first lines.
  /// True if the file belongs to root or to this user, and is not world-writable.
  bool is_trusted = false;
};

/// Reads at most `bytes_max` bytes of a regular file, without ever blocking on a pipe. The error is
/// an errno, or 0 if `path` is a directory, pipe or device.
[[nodiscard]] std::expected<TextFile, int> read_text_file(const std::string& path,
                                                          std::size_t bytes_max);

/// The text of a file, up to `bytes_max`. Empty: the file cannot be read.
[[nodiscard]] inline std::string read_or_empty(const std::string& path, std::size_t bytes_max) {
  return read_text_file(path, bytes_max).value_or(TextFile{}).text;
}

}  // namespace duckduckgoose::os
