#pragma once

#include <sys/types.h>

#include <atomic>
#include <memory>
#include <span>

#include "os/descriptor.hpp"

namespace duckduckgoose::os {

/// An idle child process that joins a program's process group in order to notice Ctrl-C. The
/// terminal signals only its foreground group, so a program that traps SIGINT and exits with 0
/// would otherwise seem to have finished its work. It also undoes Ctrl-Z, which the caller cannot
/// notice if it stops only the program's children.
class InterruptDetector {
 public:
  /// Forks the process, unless the caller has no terminal. `main_args` is main()'s argv.
  InterruptDetector(pid_t group, std::span<char* const> main_args);

  /// -1: there is no process.
  [[nodiscard]] pid_t id() const { return id_; }
  /// Kills the process, which the caller reaps like any other child. Returns true if the terminal
  /// has sent SIGINT to the group.
  [[nodiscard]] bool finish() const;

 private:
  std::shared_ptr<std::atomic<bool>> was_interrupted_;  ///< In memory shared with the process.
  pid_t id_ = -1;
  Descriptor process_;
};

}  // namespace duckduckgoose::os
