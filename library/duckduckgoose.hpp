#pragma once

// A C++17 wrapper for duckduckgoose.h, which documents the behaviour. If a turn must end and its
// Turn is not destroyed in time, the kernel kills the whole process.

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>

#include "duckduckgoose.h"

namespace duckduckgoose {

namespace detail {

/// State shared by an Election, its Turn and any waiting threads. The last owner gives up the
/// service.
struct Shared {
  ~Shared() { ddg_leave(election); }

  ddg_election* election = nullptr;
  std::atomic<bool> is_closed{false};  ///< The Election has been destroyed.
};

}  // namespace detail

/// A period during which this program holds the service. The destructor reports that all of the
/// turn's work has stopped. A Turn can outlive its Election.
class Turn {
 public:
  Turn(Turn&& other) noexcept = default;
  Turn& operator=(Turn&& other) noexcept {
    std::swap(shared_, other.shared_);
    std::swap(token_, other.token_);
    return *this;
  }
  ~Turn() {
    if (shared_) ddg_stopped(shared_->election, token_);
  }

  std::uint64_t token() const noexcept { return token_; }
  bool goes_on() const noexcept { return shared_ && ddg_goes_on(shared_->election, token_) == 1; }
  /// Pauses, and returns whether the turn goes on. Only the end of the turn, Election::wake() and
  /// the destructor of the Election cut the pause short. A negative time counts as 0.
  bool sleep_for(std::chrono::milliseconds time) const noexcept {
    const std::int64_t ms = std::max<std::int64_t>(time.count(), 0);
    return shared_ && ddg_sleep(shared_->election, token_, ms) == 1;
  }
  std::chrono::milliseconds left() const noexcept {
    return std::chrono::milliseconds{shared_ ? ddg_left_ms(shared_->election, token_) : 0};
  }
  /// Tells the operator that the work is failing. An empty text clears the problem.
  void report_problem(const char* text) const noexcept {
    if (shared_) ddg_report_problem(shared_->election, token_, text);
  }
  void report_problem(const std::string& text) const noexcept { report_problem(text.c_str()); }

 private:
  friend class Election;
  Turn(std::shared_ptr<detail::Shared> shared, std::uint64_t token) noexcept
      : shared_{std::move(shared)}, token_{token} {}

  std::shared_ptr<detail::Shared> shared_;
  std::uint64_t token_;
};

/// Competes for a service throughout its lifetime. Only the constructor throws (std::system_error).
///
/// A global Election is destroyed when main() returns, while other threads might still be working.
/// The destructor therefore interrupts every wait() in progress, and lets a live Turn keep the
/// service.
class Election {
 public:
  explicit Election(const std::string& name, const ddg_options& options = {}) {
    std::string whole = name;
    std::replace(whole.begin(), whole.end(), '\0', '?');  // C would truncate the name at a NUL
    shared_->election = ddg_join(whole.c_str(), &options);
    if (shared_->election != nullptr) return;
    const int error = errno;
    const std::string rule = error == EINVAL ? ": " + text(ddg_why) : "";
    throw std::system_error{error, std::generic_category(),
                            "cannot join the election for " + whole + rule};
  }
  ~Election() {
    is_destroyed_ = true;
    shared_->is_closed = true;
    ddg_wake(shared_->election);
  }
  Election(Election&&) = delete;

  std::optional<Turn> wait() noexcept { return wait_for(std::chrono::milliseconds{-1}); }
  std::optional<Turn> wait_for(std::chrono::milliseconds time) noexcept {
    constexpr std::chrono::milliseconds most{std::numeric_limits<int>::max()};
    if (is_destroyed_) return std::nullopt;
    const auto shared = shared_;  // *this might be destroyed during the wait
    std::uint64_t token = 0;
    std::optional<Turn> turn;
    if (ddg_wait(shared->election, static_cast<int>(std::min(time, most).count()), &token) == 1) {
      turn = Turn{shared, token};
    }
    if (!shared->is_closed) return turn;
    ddg_wake(shared->election);  // pass the wake-up on to any other waiting thread
    return std::nullopt;
  }
  void wake() noexcept {
    if (!is_destroyed_) ddg_wake(shared_->election);
  }
  int fd() const noexcept { return ddg_fd(shared_->election); }
  std::string why() const { return text(ddg_why); }
  std::string goose() const { return text(ddg_goose); }

 private:
  std::string text(std::size_t (*read)(ddg_election*, char*, std::size_t)) const {
    char text[4096] = "";
    if (!is_destroyed_) read(shared_->election, text, sizeof text);
    return text;
  }

  std::shared_ptr<detail::Shared> shared_ = std::make_shared<detail::Shared>();
  /// A global's storage stays valid until the process exits. A thread or signal handler that uses
  /// the Election during exit sees this flag instead of following `shared_` into freed memory.
  std::atomic<bool> is_destroyed_{false};
};

}  // namespace duckduckgoose
