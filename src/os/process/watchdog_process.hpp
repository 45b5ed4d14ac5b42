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
  /// Starts the process as a child of the caller, which must have chosen the containment. It kills
  /// when the caller is dead, or at `last`. `main_words`: the words as main() got them. If the
  /// system gives no process, this does nothing and reports nothing.
  WatchdogProcess(const Containment& containment, Instant last, std::span<char* const> main_words);
  /// Ends the process. The caller reaps it like its other children.
  ~WatchdogProcess();
  WatchdogProcess(const WatchdogProcess&) = delete;
  WatchdogProcess& operator=(const WatchdogProcess&) = delete;

  /// -1: the system gave no process.
  [[nodiscard]] pid_t id() const { return id_; }

  /// Gives the caller more time.
  void put_off(Instant last) const;

 private:
  std::shared_ptr<std::atomic<Instant>> last_;
  pid_t id_ = -1;
  Descriptor process_;
};

}  // namespace duckduckgoose::os
