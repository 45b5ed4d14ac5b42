#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <utility>

#include "base/types.hpp"
#include "wire/metrics.hpp"

namespace duckduckgoose::net {

/// Identifies a pending wake-up of a Loop. TimerId{} means none.
struct TimerId {
  Instant at;
  std::uint64_t serial = 0;
  auto operator<=>(const TimerId&) const = default;
};

class Loop;

/// A handle for one pending wake-up of a Loop. The wake-up is cancelled when the Timer is
/// destroyed, or when another Timer is assigned to it.
class Timer {
 public:
  Timer() = default;
  ~Timer() { cancel(); }
  Timer(Timer&& other) noexcept : loop_{std::exchange(other.loop_, nullptr)}, id_{other.id_} {}
  Timer& operator=(Timer&& other) noexcept;

  void cancel();

  /// True if a wake-up has been scheduled since the last cancel(), even if it has already run.
  [[nodiscard]] bool was_set() const { return loop_ != nullptr; }

 private:
  friend class Loop;
  Timer(Loop& loop, TimerId id) : loop_{&loop}, id_{id} {}

  Loop* loop_ = nullptr;
  TimerId id_;
};

/// The event loop, which handles a node's sockets, timers and signals on a single thread.
///
/// Only post() and stop() are thread-safe. No other function can be called while another thread is
/// in run().
class Loop {
 public:
  Loop();
  ~Loop();
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  /// Returns os::now(), which keeps running during suspend and is unaffected by stepping or slewing
  /// the wall clock (docs/internals/decisions.md, "One clock").
  [[nodiscard]] static Instant now();

  /// The wall clock, in Unix milliseconds. No lease or election depends on it. For its few uses,
  /// see docs/internals/decisions.md, "One clock".
  [[nodiscard]] static std::uint64_t unix_ms();

  /// Runs `work` in a new detached thread, so that a slow disk does not block the loop. Returns
  /// false if the thread cannot be created.
  [[nodiscard]] static bool run_detached(std::function<void()> work);

  /// Calls `f` once from run(), at `at` or soon after, and never from inside this call. Scheduling
  /// and cancelling are cheap, because the kernel's timer is re-armed only if the next wake-up
  /// changes.
  TimerId wake_at(Instant at, std::move_only_function<void()> f);

  /// Like wake_at(), but returns a handle that cancels the wake-up on destruction.
  [[nodiscard]] Timer timer_at(Instant at, std::move_only_function<void()> f) {
    return Timer{*this, wake_at(at, std::move(f))};
  }

  /// Cancels a wake-up. Does nothing if it has already run, or for TimerId{}.
  void cancel(TimerId timer);

  /// Calls `f` once from run(). Thread-safe.
  void post(std::move_only_function<void()> f);

  /// Installs `f` as the handler for SIGINT, SIGTERM and the signals in `more`, so that they no
  /// longer terminate the process.
  void on_signal(std::function<void(int)> f, std::span<const int> more = {});

  /// Runs until stop() is called. The loop can be run again afterwards.
  void run();

  /// Makes run() return soon. If the loop is not running, the next run() returns immediately. Safe
  /// to call from any thread and from callbacks.
  void stop();

  /// How late the loop's timers fired, because the process was busy or starved of CPU.
  [[nodiscard]] const wire::Histogram& delays() const;
  /// The part of delays() that falls within the last wire::RecentHistogram::window.
  [[nodiscard]] wire::Histogram recent_delays() const;

  struct Impl;
  [[nodiscard]] Impl& impl() { return *impl_; }

 private:
  std::unique_ptr<Impl> impl_;
};

inline void Timer::cancel() {
  if (loop_ != nullptr) std::exchange(loop_, nullptr)->cancel(id_);
}

inline Timer& Timer::operator=(Timer&& other) noexcept {
  if (this == &other) return *this;
  cancel();
  loop_ = std::exchange(other.loop_, nullptr);
  id_ = other.id_;
  return *this;
}

}  // namespace duckduckgoose::net
