#pragma once

#include <cstddef>
#include <string>
#include <utility>

#include "os/descriptor.hpp"

namespace duckduckgoose::os {

/// A pipe that captures program output. Reads never block. Both ends are close-on-exec, and are
/// shared with processes forked after open().
class OutputPipe {
 public:
  /// Creates the pipe. False: pipe(2) failed.
  [[nodiscard]] bool open();
  /// Creates the pipe, and redirects this process's descriptor `fd` into it.
  void capture(int fd);

  /// Reads the available output, and keeps at most `bytes_max` bytes: the last ones if `keeps_tail`
  /// is true, and otherwise the first ones.
  void read(std::size_t bytes_max, bool keeps_tail);
  /// Returns and clears the buffered output.
  [[nodiscard]] std::string take() { return std::exchange(text_, {}); }

  [[nodiscard]] int read_end() const { return read_.get(); }
  [[nodiscard]] int write_end() const { return write_.get(); }

  /// How many trailing bytes of a check's output are kept.
  static constexpr std::size_t tail_bytes = 4096;

 private:
  Descriptor read_;
  Descriptor write_;
  std::string text_;
};

}  // namespace duckduckgoose::os
