#include "os/text_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>

#include "os/descriptor.hpp"

namespace duckduckgoose::os {

std::expected<TextFile, int> read_text_file(const std::string& path, std::size_t bytes_max) {
  // Without O_NONBLOCK, opening a FIFO would block until it has a writer.
  const Descriptor file{open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK)};
  struct stat found{};
  if (!file.is_open() || fstat(file.get(), &found) != 0) return std::unexpected(errno);
  if (!S_ISREG(found.st_mode)) return std::unexpected(0);
  const bool is_ours = found.st_uid == 0 || found.st_uid == geteuid();
  TextFile it{.text = {}, .is_trusted = is_ours && (found.st_mode & S_IWOTH) == 0};
  std::array<char, 4096> part{};
  while (it.text.size() <= bytes_max) {
    const ssize_t got = read(file.get(), part.data(), part.size());
    if (got == 0) return it;
    if (got < 0 && errno != EINTR) return std::unexpected(errno);
    if (got > 0) it.text.append(part.data(), static_cast<std::size_t>(got));
  }
  it.is_truncated = true;
  it.text.resize(it.text.rfind('\n', bytes_max - 1) + 1);
  return it;
}

}  // namespace duckduckgoose::os
