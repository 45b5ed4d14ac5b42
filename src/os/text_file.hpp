#pragma once

#include <cstddef>
#include <expected>
#include <string>

namespace duckduckgoose::os {

/// The most bytes that are read from a settings file, or from a similar one such as /etc/hosts.
inline constexpr std::size_t settings_bytes_max = std::size_t{1024} * 1024;

/// The content of a file, as far as it was read.
struct TextFile {
  std::string text;
  bool is_cut = false;  ///< The file is longer than the limit. `text` has its first lines.
  /// True if the file belongs to root or to this user, and is not world-writable.
  bool is_trusted = false;
};

/// Reads at most `bytes_max` bytes of a regular file. The call never blocks on a pipe. The error is
/// an errno, or 0 if `path` is a folder, a pipe or a device.
[[nodiscard]] std::expected<TextFile, int> read_text_file(const std::string& path,
                                                          std::size_t bytes_max);

/// The text of a file, up to `bytes_max`. Empty: the file cannot be read.
[[nodiscard]] inline std::string text_of_file(const std::string& path, std::size_t bytes_max) {
  return read_text_file(path, bytes_max).value_or(TextFile{}).text;
}

}  // namespace duckduckgoose::os
