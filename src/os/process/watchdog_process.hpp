#pragma once

#include <atomic>
#include <memory>
#include <span>

#include "base/types.hpp"
#include "os/descriptor.hpp"
#include "os/process/containment.hpp"

namespace duckduckgoose::os {

/// A small process that stands by while its parent runs programs in a containment. It kills all
/// processes of these programs if the parent cannot do it, because it was killed or stopped.
///
/// PR_SET_PDEATHSIG alone is not enough. It ends only the first process of a program, and the
/// kernel forgets it when that process changes its user, as under runuser(1). Source: prctl(2).
class WatchdogProcess {
 public:
  /// Starts the watchdog as a child of the caller, which must have chosen the containment. The
  /// watchdog kills the containment's processes when the caller is dead, or at `last`.
  /// `main_words`: the arguments of main(). If the system gives no process, there is no watchdog,
  /// and no error either.
  WatchdogProcess(const Containment& containment, Instant last, std::span<char* const> main_words);
  /// Ends the process. The caller reaps it like its other children.
  ~WatchdogProcess();
  WatchdogProcess(const WatchdogProcess&) = delete;
  WatchdogProcess& operator=(const WatchdogProcess&) = delete;

  /// The id of the watchdog's process. -1: the system gave no process.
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
