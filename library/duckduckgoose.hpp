#pragma once

// duckduckgoose.h for C++17. The contracts stand there.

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

/// An Election, its Turn and the threads that wait share this. The last of them gives up the name.
struct Shared {
  ~Shared() { ddg_leave(election); }

  ddg_election* election = nullptr;
  std::atomic<bool> is_closed{false};  ///< The Election is destroyed.
};

}  // namespace detail

/// The time for which this program has the name. Its destructor says that all work of the turn has
/// ended. It may outlive its Election.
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
  std::chrono::milliseconds left() const noexcept {
    return std::chrono::milliseconds{shared_ ? ddg_left_ms(shared_->election, token_) : 0};
  }

 private:
  friend class Election;
  Turn(std::shared_ptr<detail::Shared> shared, std::uint64_t token) noexcept
      : shared_{std::move(shared)}, token_{token} {}

  std::shared_ptr<detail::Shared> shared_;
  std::uint64_t token_;
};

/// Wants the name as long as it lives. Only the constructor throws: std::system_error.
///
/// The destructor of a global one runs when main() returns, and threads may still work then. So it
/// ends each wait() that is under way, and leaves the name to a Turn that still lives.
class Election {
 public:
  explicit Election(const std::string& name, const ddg_options& options = {}) {
    std::string whole = name;
    std::replace(whole.begin(), whole.end(), '\0', '?');  // C would take its beginning for the name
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
    const auto shared = shared_;  // *this may be destroyed during the wait
    std::uint64_t token = 0;
    std::optional<Turn> turn;
    if (ddg_wait(shared->election, static_cast<int>(std::min(time, most).count()), &token) == 1) {
      turn = Turn{shared, token};
    }
    if (!shared->is_closed) return turn;
    ddg_wake(shared->election);  // each call ends one wait, and more threads may wait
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
  /// The bytes of a global stay until the process ends. So a thread or a signal handler that comes
  /// back to it during the exit finds this, and does not follow `shared_` into freed memory.
  std::atomic<bool> is_destroyed_{false};
};

}  // namespace duckduckgoose
