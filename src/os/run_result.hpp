#pragma once

#include <csignal>
#include <cstdint>
#include <optional>

#include "os/exit_code.hpp"

namespace duckduckgoose::os {

/// How one run of a program has ended. Processes pass this on as an exit code, and only this class
/// knows what such a code means.
class RunResult {
 public:
  enum class Kind : std::uint8_t {
    success,
    /// SIGTERM, with which an operator restarts a program in place. A JVM or a shell reports that
    /// signal as its exit code.
    terminated,
    crash,         ///< Any other exit code or signal.
    failed_start,  ///< The work never came up, however long it tried.
  };

  constexpr explicit RunResult(int exit_code) : exit_code_{exit_code} {}
  [[nodiscard]] static constexpr RunResult of_signal(int number) {
    return RunResult{exit_code::signalled + number};
  }
  /// The same exit, of work that never came up.
  [[nodiscard]] constexpr RunResult as_failed_start() const {
    RunResult it = *this;
    it.has_started_ = false;
    return it;
  }

  [[nodiscard]] constexpr bool is(auto... kinds) const { return ((kind() == kinds) || ...); }
  [[nodiscard]] constexpr int code() const { return exit_code_; }
  /// The signal that has killed the program. None: it has exited by itself.
  [[nodiscard]] constexpr std::optional<int> signal() const {
    constexpr int signal_max = 64;  // ssh and PHP exit with 255, which is not a signal.
    const int number = exit_code_ - exit_code::signalled;
    return number > 0 && number <= signal_max ? std::optional{number} : std::nullopt;
  }

 private:
  [[nodiscard]] constexpr Kind kind() const {
    if (!has_started_) return Kind::failed_start;
    if (exit_code_ == exit_code::success) return Kind::success;
    return signal() == SIGTERM ? Kind::terminated : Kind::crash;
  }

  int exit_code_;
  bool has_started_ = true;
};

}  // namespace duckduckgoose::os
