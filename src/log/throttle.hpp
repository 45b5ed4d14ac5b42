#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/types.hpp"
#include "log/settings.hpp"

namespace duckduckgoose {

/// A rate limiter for log lines that recur.
///
/// A topic groups the lines about one subject, such as the connection to n2. A message that is new
/// for its topic is written immediately. Repeated messages are written with a backoff of 1, 2, 4
/// ... 600 s, which resets once the topic has been idle (see `reset_after`).
class LogThrottle {
 public:
  struct Entry {
    LogLevel level = LogLevel::info;
    std::string event{};
    std::string message{};
    std::optional<int> exit_code{};  ///< The value of the field `exit_code`, if the line has one.
  };
  struct DueLine {
    Entry line;
    /// How many of the topic's lines have been suppressed since the last one was written.
    std::uint64_t suppressed = 0;
  };

  /// Returns the line if it should be written now. None: it is suppressed.
  [[nodiscard]] std::optional<DueLine> admit(const std::string& topic, Entry line, Instant now);

  /// Returns the newest suppressed line of each topic whose backoff has expired. If these lines
  /// were dropped, the log could end with "no link to n2" even though the connection is back.
  [[nodiscard]] std::vector<DueLine> take_overdue(Instant now);
  /// The time at which take_overdue() will next return a line. None: no suppressed line is waiting.
  [[nodiscard]] std::optional<Instant> wake_at() const;

  /// Forgets a topic whose problem is resolved, so that its next line is written immediately.
  void forget(const std::string& topic) { topics_.erase(topic); }

  static constexpr Duration backoff_min = std::chrono::seconds{1};
  static constexpr Duration backoff_max = std::chrono::minutes{10};
  /// A topic's backoff resets after it has been idle for this long or for its current backoff,
  /// whichever is longer. This exceeds the 90 s after which a crash loop or a hanging hook repeats
  /// its lines.
  static constexpr Duration reset_after = std::chrono::minutes{2};
  /// The maximum number of topics. When it is exceeded, the throttle forgets all topics.
  static constexpr std::size_t topics_max = 512;
  /// The maximum number of distinct messages per topic that are written immediately because they
  /// are new. Without a limit, a message that contains a changing number would never be throttled.
  static constexpr std::size_t messages_max = 8;

 private:
  struct Topic {
    std::vector<std::size_t> hashes;       ///< The hashes of the messages that were written.
    std::optional<std::size_t> last_hash;  ///< The hash of the message that was written last.
    Instant written_at;                    ///< When a line of the topic was last written.
    Instant seen_at;                       ///< When a line last arrived, even if it was suppressed.
    Duration backoff = backoff_min;        ///< The current backoff.
    std::uint64_t suppressed = 0;
    /// The newest suppressed line, which take_overdue() returns later. None: no line was
    /// suppressed, or the newest one equals the line that was written last.
    std::optional<Entry> pending_line;
  };
  static DueLine write(Topic& topic, Entry line, bool is_new, Instant now);

  std::map<std::string, Topic> topics_;
};

}  // namespace duckduckgoose
