#include "os/process/output_pipe.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <array>

namespace duckduckgoose::os {

bool OutputPipe::open() {
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) return false;
  read_ = Descriptor{ends[0]};
  write_ = Descriptor{ends[1]};
  fcntl(read_.get(), F_SETFL, O_NONBLOCK);
  return true;
}

void OutputPipe::capture(int fd) {
  if (!open()) return;
  dup2(write_.get(), fd);
  write_.close();
}

void OutputPipe::read(std::size_t bytes_max, bool keeps_tail) {
  std::array<char, 4096> bytes{};
  constexpr int reads_max = 16;  // a program that never stops writing must not hold up the loop
  for (int i = 0; i < reads_max; ++i) {
    const ssize_t got = ::read(read_.get(), bytes.data(), bytes.size());
    if (got <= 0) return;
    text_.append(bytes.data(), static_cast<std::size_t>(got));
    if (text_.size() > bytes_max) text_.erase(keeps_tail ? 0 : bytes_max, text_.size() - bytes_max);
  }
}

}  // namespace duckduckgoose::os
