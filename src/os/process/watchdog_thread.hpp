#pragma once

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <stop_token>
#include <thread>

#include "os/descriptor.hpp"
#include "os/process/containment.hpp"

namespace duckduckgoose::os {

/// A thread that kills a Containment's processes as a last resort. Normally the keeper kills them:
/// it called Containment::choose() and is our parent. If the keeper is dead or stopped, this
/// process must kill them instead. A separate thread is needed because the main thread might be
/// blocked on disk I/O.
///
/// If the descriptors or the thread cannot be created, the watchdog silently runs in a degraded
/// mode. Source: timerfd_create(2).
class WatchdogThread {
 public:
  /// How long the thread waits after the parent dies, to give the main thread a chance to kill the
  /// processes first. Other nodes wait longer than this before taking over.
  static constexpr Duration timeout = std::chrono::milliseconds{5};

  /// `containment` must outlive this object.
  explicit WatchdogThread(const Containment& containment);
  ~WatchdogThread();
  WatchdogThread(const WatchdogThread&) = delete;
  WatchdogThread& operator=(const WatchdogThread&) = delete;

  /// Kills at `deadline`, or at `timeout` after the parent's death if that is earlier. A
  /// later call can move the deadline, and disarm() cancels it. Once the thread has started
  /// killing, it continues until all processes are dead.
  void arm(Instant deadline);

  /// Starts killing now, but does not wait, because killing thousands of processes takes a while.
  /// Call it repeatedly until it returns true, which means that all processes are dead.
  [[nodiscard]] bool kill();

  /// Stops killing, and waits for any sweep in progress to finish.
  void disarm();

  /// True if killing has started since the last disarm(), even if there was nothing to kill.
  [[nodiscard]] bool has_killed() const;

  /// True if processes are still alive after at least a second of attempts to kill them. Time alone
  /// would not show that, because the thread itself might have been delayed.
  [[nodiscard]] bool has_survivors() const { return failed_attempts_ >= attempts_in_first_second; }

 private:
  static constexpr unsigned attempts_in_first_second = 25;

  void watch(const std::stop_token& stop);
  void on_chooser_death();
  void kill_if_due();
  void kill_while_unlocked(std::unique_lock<std::mutex>& lock);
  void set_deadline(Instant at);
  void set_alarm(Instant at) const;

  const Containment& containment_;
  Descriptor alarm_;    ///< A timerfd that wakes the thread.
  Descriptor chooser_;  ///< The parent, which called Containment::choose().
  std::atomic<unsigned> failed_attempts_ = 0;
  mutable std::mutex mutex_;  ///< Guards the members below.
  std::condition_variable idle_condition_;
  std::optional<Instant> deadline_;  ///< The deadline. None: disarmed.
  /// An upper bound on `deadline_`: the time of the parent's death plus `timeout`.
  Instant deadline_max_ = Instant::max();
  bool has_killed_ = false;
  bool is_killing_ = false;
  bool are_all_dead_ = false;  ///< All processes that the thread had to kill are dead.
  std::jthread thread_;        ///< Declared last, because the thread uses all other members.
};

}  // namespace duckduckgoose::os
