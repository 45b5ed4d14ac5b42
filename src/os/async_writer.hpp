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

/// Writes lines to a file in a thread of its own. The thread starts with the first line.
///
/// The caller never waits, but write(2) may: for the reader of a pipe, for a terminal after Ctrl-S,
/// or for a busy disk. If the system gives no more threads, the caller writes itself and may wait.
class AsyncWriter {
 public:
  /// The maximum number of bytes in the queue. A line that does not fit is lost.
  static constexpr std::size_t bytes_max = 256U * 1024U;
  /// How long the destructor waits for the last lines to be written.
  static constexpr Duration last_words_time = std::chrono::seconds{1};

  explicit AsyncWriter(int file = STDERR_FILENO);
  /// Waits until all lines are written, for `last_words_time` at most. If the process lives on, the
  /// thread still writes the rest.
  ~AsyncWriter();
  AsyncWriter(const AsyncWriter&) = delete;
  AsyncWriter& operator=(const AsyncWriter&) = delete;

  /// A callback that makes the log line which reports that `count` lines were lost.
  using TellLoss = std::function<std::string(std::uint64_t count)>;

  /// Queues a line, which must have its line end. If there is no room, the line is lost, and
  /// `tell_loss` is called before this function returns.
  void write(std::string_view line, const TellLoss& tell_loss);

 private:
  struct Queue;

  int file_;
  std::shared_ptr<Queue> queue_;  ///< Shared with the thread, which may outlive this object.
  bool has_thread_ = false;
};

}  // namespace duckduckgoose::os
