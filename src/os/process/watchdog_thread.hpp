#pragma once

#include <condition_variable>
#include <mutex>
#include <optional>
#include <stop_token>
#include <thread>

#include "os/descriptor.hpp"
#include "os/process/containment.hpp"

namespace duckduckgoose::os {

/// A thread that kills the processes of a Containment as a last resort. Normally the keeper kills
/// them, which has called Containment::choose() and is the parent of this process. If the keeper is
/// dead or stopped, this process must kill them. A thread is needed for that, because the main
/// thread may be blocked on a disk.
///
/// If a timerfd, a pidfd or the thread cannot be created, the watchdog works only in part, and
/// reports no error. Source: timerfd_create(2), pidfd_open(2).
class WatchdogThread {
 public:
  /// How long the thread waits after the death of the parent process, so that the main thread can
  /// kill first. Other nodes wait longer than this before they take over.
  static constexpr Duration timeout = std::chrono::milliseconds{5};

  /// `containment` must outlive this object.
  explicit WatchdogThread(const Containment& containment);
  ~WatchdogThread();
  WatchdogThread(const WatchdogThread&) = delete;
  WatchdogThread& operator=(const WatchdogThread&) = delete;

  /// Sets the deadline: the thread kills at `last`, or `timeout` after the death of the parent
  /// process if that is earlier. A later call may move `last`, and disarm() cancels the deadline.
  /// Once the thread has begun to kill, it goes on until all processes are dead.
  void arm(Instant last);

  /// Begins to kill the containment's processes now. The call does not wait for their death,
  /// because killing thousands takes long. Returns true if all are dead. Call it again until it
  /// returns true.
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
  Descriptor alarm_;    ///< A timerfd that wakes the thread.
  Descriptor chooser_;  ///< A pidfd of the parent process, which has called Containment::choose().
  mutable std::mutex mutex_;  ///< Guards the members below.
  std::condition_variable is_idle_;
  std::optional<Instant> due_;  ///< When the thread kills. None: it is disarmed.
  /// The upper limit for `due_`. When the parent process dies, the limit becomes the time of its
  /// death plus `timeout`.
  Instant limit_ = Instant::max();
  bool has_killed_ = false;
  bool is_killing_ = false;
  bool are_dead_ = false;  ///< All processes that the thread had to kill are dead.
  std::jthread thread_;    ///< The last member, because the thread uses all others.
};

}  // namespace duckduckgoose::os
