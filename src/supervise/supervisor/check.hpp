#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/types.hpp"

/// Code shared by health checks and readiness checks.
namespace duckduckgoose::supervise {

/// Decides when a check runs. Regular attempts start one interval apart. Until the first success,
/// extra attempts run between them, so that clients do not wait a whole interval for a service that
/// is already up.
class CheckSchedule {
 public:
  /// Begins a series of attempts, the first of which is due at `now`.
  void reset(Instant now, Duration interval) {
    interval_ = interval;
    started_at_ = next_regular_at_ = now;
    has_passed_ = false;
    failure_streak_ = 0;
  }
  void on_attempt_start(Instant now) {
    is_extra_ = now < next_regular_at_;
    if (!is_extra_) next_regular_at_ = now + interval_;
  }
  /// Records the result of an attempt, and returns when the next one is due.
  [[nodiscard]] Instant on_attempt_end(Instant now, bool ok) {
    has_passed_ = has_passed_ || ok;
    if (ok) {
      failure_streak_ = 0;
    } else if (!is_extra_) {
      ++failure_streak_;
    }
    if (has_passed_) return next_regular_at_;
    return std::min(next_regular_at_, now + std::max(gap_min, (now - started_at_) / gap_divisor));
  }
  /// True if the last attempt was an extra one. Its failure does not count towards any limit.
  [[nodiscard]] bool is_extra() const { return is_extra_; }
  /// The number of regular attempts that have failed in a row. It decides when to report a
  /// failure, so unlike the count in RestartPolicy, it continues if a failover finds no spare.
  [[nodiscard]] std::int64_t failure_streak() const { return failure_streak_; }

 private:
  /// The gap before an extra attempt is 50 ms at first, and then grows with the time spent waiting:
  /// to 250 ms after 10 s, and to the default interval after 80 s.
  static constexpr Duration gap_min = std::chrono::milliseconds{50};
  static constexpr int gap_divisor = 40;

  Duration interval_{};
  Instant started_at_;
  Instant next_regular_at_;  ///< The next regular attempt starts no earlier than this.
  bool has_passed_ = false;
  bool is_extra_ = false;
  std::int64_t failure_streak_ = 0;
};

/// Describes how a check failed. `exit_code` is none if the check was killed at its `timeout`.
/// `check` is a shell command or a URL. The text, such as "exit code 7", reveals nothing about the
/// check or its output, so it can be sent to other machines. Empty: the check passed.
[[nodiscard]] std::string check_verdict(std::string_view check, std::optional<int> exit_code,
                                        std::string_view output, Duration timeout);

/// True if `check` is a URL and `output` shows that the server responded with a redirect.
[[nodiscard]] bool was_redirected(std::string_view check, std::string_view output);

/// Returns the last non-blank line of `output` as valid UTF-8 without control characters, truncated
/// to about 200 bytes.
[[nodiscard]] std::string last_line_of(std::string_view output);

/// The suffix that adds the last line of a check's output to a message. Empty if `line` is empty.
/// The line might contain a password, so the message is only for this machine's log and systemd.
[[nodiscard]] std::string output_suffix(const std::string& line);

/// The suffix that takes the place of output_suffix() in a message that leaves this machine.
[[nodiscard]] std::string output_hint(const std::string& line);

}  // namespace duckduckgoose::supervise
