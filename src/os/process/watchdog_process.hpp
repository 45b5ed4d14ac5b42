#pragma once

#include <atomic>
#include <memory>
#include <span>

#include "base/types.hpp"
#include "os/descriptor.hpp"
#include "os/process/containment.hpp"

namespace duckduckgoose::os {

/// A small child process that kills everything in its parent's Containment if the parent is killed
/// or stopped.
///
/// PR_SET_PDEATHSIG alone is not enough: it kills only a program's main process, and the kernel
/// clears it when that process changes user, as under runuser(1). Source: prctl(2).
class WatchdogProcess {
 public:
  /// Forks the watchdog, which kills the containment's processes when the caller dies or at the
  /// given `deadline`. The caller must have created `containment`. `main_args` is main()'s argv. If
  /// the process cannot be created, there is no watchdog and no error is reported.
  WatchdogProcess(const Containment& containment, Instant deadline,
                  std::span<char* const> main_args);
  /// Kills the watchdog. The caller reaps it like any other child.
  ~WatchdogProcess();
  WatchdogProcess(const WatchdogProcess&) = delete;
  WatchdogProcess& operator=(const WatchdogProcess&) = delete;

  /// -1: the process could not be created.
  [[nodiscard]] pid_t id() const { return id_; }

  /// Moves the deadline to a later time.
  void postpone(Instant deadline) const;

 private:
  /// The deadline, in memory shared with the watchdog.
  std::shared_ptr<std::atomic<Instant>> deadline_;
  pid_t id_ = -1;
  Descriptor process_;
};

}  // namespace duckduckgoose::os
