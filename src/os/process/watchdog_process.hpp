#pragma once

#include <atomic>
#include <memory>
#include <span>

#include "base/types.hpp"
#include "os/descriptor.hpp"
#include "os/process/containment.hpp"

namespace duckduckgoose::os {

/// A small child process that guards the programs which its parent runs in a Containment. If the
/// parent is killed or stopped, the watchdog kills all processes of these programs.
///
/// PR_SET_PDEATHSIG alone is not enough. It ends only the first process of a program, and the
/// kernel forgets it when that process changes its user, as under runuser(1). Source: prctl(2).
class WatchdogProcess {
 public:
  /// Starts the watchdog as a child of the caller. The caller must have created `containment`. The
  /// watchdog kills the containment's processes when the caller dies, or at the deadline `last`.
  /// `main_words` is the argv of main(). If the process cannot be created, there is no watchdog,
  /// and no error is reported.
  WatchdogProcess(const Containment& containment, Instant last, std::span<char* const> main_words);
  /// Ends the process. The caller reaps it like its other children.
  ~WatchdogProcess();
  WatchdogProcess(const WatchdogProcess&) = delete;
  WatchdogProcess& operator=(const WatchdogProcess&) = delete;

  /// Returns the PID of the watchdog. -1: the process could not be created.
  [[nodiscard]] pid_t id() const { return id_; }

  /// Moves the deadline at which the watchdog kills to `last`.
  void put_off(Instant last) const;

 private:
  /// The deadline, in memory that the watchdog shares.
  std::shared_ptr<std::atomic<Instant>> last_;
  pid_t id_ = -1;
  Descriptor process_;
};

}  // namespace duckduckgoose::os
