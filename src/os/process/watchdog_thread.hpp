#pragma once

#include <condition_variable>
#include <mutex>
#include <optional>
#include <stop_token>
#include <thread>

#include "os/descriptor.hpp"
#include "os/process/containment.hpp"

namespace duckduckgoose::os {

/// Kills the processes of a containment when no other process does it in time. The chooser is the
/// process that chose the containment, and normally kills them. If the chooser is dead or stopped,
/// its child should kill them, but that child may wait for a disk. The WatchdogThread is a thread
/// of that child. If the system gives no timer, pidfd or thread (timerfd_create(2), pidfd_open(2)),
/// it does less and reports nothing.
class WatchdogThread {
 public:
  /// How long the thread waits after the chooser's death, so that the main thread can kill first.
  /// This is shorter than the time for which other nodes wait.
  static constexpr Duration timeout = std::chrono::milliseconds{5};

  /// `containment` must outlive this object.
  explicit WatchdogThread(const Containment& containment);
  ~WatchdogThread();
  WatchdogThread(const WatchdogThread&) = delete;
  WatchdogThread& operator=(const WatchdogThread&) = delete;

  /// Makes the thread kill at `last`, or `timeout` after the chooser's death if that is earlier.
  /// Another call with a later time, or disarm(), puts this off. Once the thread has begun to kill,
  /// it goes on until all processes are dead.
  void arm(Instant last);

  /// Begins to kill now, and does not wait until all are dead, because that takes long with
  /// thousands. True: all are dead. Call it again until then.
  [[nodiscard]] bool kill();

  /// Stops killing. Waits until the present sweep over all processes has ended.
  void disarm();

  /// True if the thread has begun to kill since the last disarm(), even if there was nothing to
  /// kill.
  [[nodiscard]] bool has_killed() const;

 private:
  void watch(const std::stop_token& stop);
  void chooser_died();
  void kill_if_due();
  void kill_while_unlocked(std::unique_lock<std::mutex>& lock);
  void set_due(Instant at);
  void ring_at(Instant at) const;

  const Containment& containment_;
  Descriptor alarm_;          ///< A timerfd that wakes the thread.
  Descriptor chooser_;        ///< A pidfd of the chooser.
  mutable std::mutex mutex_;  ///< Guards the members below.
  std::condition_variable is_idle_;
  std::optional<Instant> due_;  ///< When the thread kills. None: it is disarmed.
  /// The latest time to kill. It is set to `timeout` after the chooser's death.
  Instant limit_ = Instant::max();
  bool has_killed_ = false;
  bool is_killing_ = false;
  bool are_dead_ = false;  ///< All processes that the thread had to kill are dead.
  std::jthread thread_;    ///< The last member, because the thread uses all others.
};

}  // namespace duckduckgoose::os
