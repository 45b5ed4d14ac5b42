#include "datadir/files.hpp"

#include <array>

namespace duckduckgoose::datadir {

Result<void> write_all(Files& files, Handle file, std::string_view text) {
  while (!text.empty()) {
    const auto wrote = files.write(file, text);
    if (!wrote) return std::unexpected(wrote.error());
    if (*wrote == 0) return std::unexpected(std::make_error_code(std::errc::io_error));
    text.remove_prefix(*wrote);
  }
  return {};
}

Result<std::string> read_all(Files& files, Handle file, std::size_t bytes_max) {
  std::string text;
  std::array<char, 4096> part{};
  while (text.size() <= bytes_max) {
    const auto got = files.read(file, part);
    if (!got) return std::unexpected(got.error());
    if (*got == 0) break;
    text.append(part.data(), *got);
  }
  return text;
}

}  // namespace duckduckgoose::datadir
