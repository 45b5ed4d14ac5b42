#pragma once

#include <sys/types.h>

#include "os/descriptor.hpp"

namespace duckduckgoose::os {

/// Tells whether a second program can get the same standard input as the first one. It never reads
/// the input, so the programs get the original descriptor.
class StandardInput {
 public:
  /// Call this before the first program starts.
  StandardInput();

  /// Returns a file to its original position. False: the input is a stream that has delivered data,
  /// or might have.
  [[nodiscard]] bool rewind() const;

 private:
  off_t start_offset_;       ///< The original position. Negative: the input is not seekable.
  bool is_reusable_ = true;  ///< False if a stream had data from the start, or cannot be watched.
  Descriptor watch_;         ///< Becomes readable when data passes through a pipe.
};

}  // namespace duckduckgoose::os
