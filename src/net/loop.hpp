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

/// The id of one pending wake-up of a Loop. TimerId{} stands for none.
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

  /// True if a wake-up was set since the last cancel(). It may have run already.
  [[nodiscard]] bool was_set() const { return loop_ != nullptr; }

 private:
  friend class Loop;
  Timer(Loop& loop, TimerId id) : loop_{&loop}, id_{id} {}

  Loop* loop_ = nullptr;
  TimerId id_;
};

/// The event loop: sockets, timers and signals take turns on the one thread of a node.
///
/// Only post() and stop() may be called from other threads, or while another thread is in run().
class Loop {
 public:
  Loop();
  ~Loop();
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  /// The time of os::now(). It goes on while the machine is suspended, and neither setting nor
  /// correcting the wall clock changes it (docs/decisions.md, "One clock").
  [[nodiscard]] static Instant now();

  /// The wall clock, in Unix milliseconds. It is used only for display, and as the number from
  /// which a cluster counts its tokens (Configuration::token_base).
  [[nodiscard]] static std::uint64_t unix_ms();

  /// Runs `work` in a new detached thread, so that a slow disk does not block the loop. Returns
  /// false if the thread cannot be created.
  [[nodiscard]] static bool run_beside(std::function<void()> work);

  /// Calls `f` once from run(), at `at` or soon after, and never from inside this call. Setting and
  /// cancelling are cheap, because the kernel's timer changes only if the nearest wake-up comes
  /// earlier.
  TimerId wake_at(Instant at, std::move_only_function<void()> f);

  /// Like wake_at(), for a wake-up that may have to be cancelled.
  [[nodiscard]] Timer timer_at(Instant at, std::move_only_function<void()> f) {
    return Timer{*this, wake_at(at, std::move(f))};
  }

  /// Cancels a wake-up. No effect if it has run already, or on TimerId{}.
  void cancel(TimerId timer);

  /// Calls `f` once from run(). Any thread may call post().
  void post(std::move_only_function<void()> f);

  /// Installs `f` as the handler for SIGINT, SIGTERM and the signals in `more`. These signals then
  /// no longer end the process.
  void on_signal(std::function<void(int)> f, std::span<const int> more = {});

  /// Runs until stop(). May be called again after that.
  void run();

  /// Makes run() return soon. If run() has not begun, the next one returns at once. May be called
  /// from any thread and from callbacks.
  void stop();

  /// How late the timers of the loop fired, because the process got no CPU or was busy.
  [[nodiscard]] const wire::Histogram& delays() const;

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
