#pragma once

#include <cstddef>
#include <expected>
#include <string>

namespace duckduckgoose::os {

/// The limit for a file that people write. Linux starts no command of more than 128 KiB anyway.
inline constexpr std::size_t settings_bytes_max = std::size_t{1024} * 1024;

/// The content of a file, as far as it was read.
struct TextFile {
  std::string text;
  bool is_cut = false;  ///< The file is longer than the limit. `text` has its first lines.
  /// The file belongs to root or this user, and not everybody may change it.
  bool is_trusted = false;
};

/// Reads no more than `bytes_max`, and never waits for a writer. Error: errno, or 0 for a folder, a
/// pipe or a device.
[[nodiscard]] std::expected<TextFile, int> read_text_file(const std::string& path,
                                                          std::size_t bytes_max);

/// The text of a file, up to `bytes_max`. Empty: the file cannot be read.
[[nodiscard]] inline std::string text_of_file(const std::string& path, std::size_t bytes_max) {
  return read_text_file(path, bytes_max).value_or(TextFile{}).text;
}

}  // namespace duckduckgoose::os
