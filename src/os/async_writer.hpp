#pragma once

#include <unistd.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/types.hpp"

namespace duckduckgoose::os {

/// Writes lines to a file from a background thread, which starts with the first line.
///
/// write(2) can block on a full pipe, on a terminal after Ctrl-S, or on a busy disk, but that
/// blocks only the background thread. If the thread cannot be created, however, the caller writes
/// the lines itself.
class AsyncWriter {
 public:
  /// The capacity of the queue. A line that does not fit is dropped.
  static constexpr std::size_t bytes_max = 256U * 1024U;
  /// How long the destructor waits for the last lines to be written.
  static constexpr Duration drain_timeout = std::chrono::seconds{1};

  explicit AsyncWriter(int file = STDERR_FILENO);
  /// Waits up to `drain_timeout` for the queue to drain. If the process keeps running, the thread
  /// still writes the rest.
  ~AsyncWriter();
  AsyncWriter(const AsyncWriter&) = delete;
  AsyncWriter& operator=(const AsyncWriter&) = delete;

  /// Builds the log line that reports `count` dropped lines.
  using LossFormatter = std::function<std::string(std::uint64_t count)>;

  /// Queues a line, which must include its newline. If the queue is full, drops the line and calls
  /// `describe_loss` before returning.
  void write(std::string_view line, const LossFormatter& describe_loss);

 private:
  struct Queue;

  int file_;
  std::shared_ptr<Queue> queue_;  ///< Shared with the thread, which can outlive this object.
  bool has_thread_ = false;
};

}  // namespace duckduckgoose::os
