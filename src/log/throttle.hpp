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

/// Says when a line that may come again and again is worth writing once more.
///
/// Lines of one topic tell of one thing, for example of the link to n2. A message that is new under
/// its topic is written at once. Messages that come again are written with a backoff of 1, 2, 4 ...
/// 600 s. A topic that has had no line for a while begins anew.
class LogThrottle {
 public:
  struct Entry {
    LogLevel level = LogLevel::info;
    std::string event{};
    std::string message{};
  };
  struct Due {
    Entry line;
    /// The number of lines of the topic that were left out since the last written one.
    std::uint64_t left_out = 0;
  };

  /// Returns the line if it is to be written now. None: the line is left out.
  [[nodiscard]] std::optional<Due> due(const std::string& topic, Entry line, Instant now);

  /// The lines that were left out, whose backoff is over, and that are still the last of their
  /// topic. Without them the log would end with "no link to n2" although the link is back.
  [[nodiscard]] std::vector<Due> overdue(Instant now);
  /// When overdue() has the next line; none: nothing waits.
  [[nodiscard]] std::optional<Instant> wake_at() const;

  /// Forgets a topic whose trouble is over, so that its next line is written at once.
  void forget(const std::string& topic) { topics_.erase(topic); }

  static constexpr Duration wait_min = std::chrono::seconds{1};
  static constexpr Duration wait_max = std::chrono::minutes{10};
  /// A topic begins anew if it has had no line for this time, and for its present backoff.
  static constexpr Duration calm_after = std::chrono::minutes{1};
  /// The most topics. If there are more, all are forgotten.
  static constexpr std::size_t topics_max = 512;
  /// The most different messages of a topic that count as new. Without a limit, messages with a
  /// number that always changes would never be throttled.
  static constexpr std::size_t messages_max = 8;

 private:
  struct Topic {
    std::vector<std::size_t> messages;  ///< The hashes of the messages that were written.
    std::optional<std::size_t> last;    ///< The hash of the message that was written last.
    Instant written_at;                 ///< When a line of the topic was last written.
    Instant seen_at;                    ///< When a line of the topic last came, written or not.
    Duration wait = wait_min;           ///< The present backoff.
    std::uint64_t left_out = 0;
    /// The last line that was left out, if it differs from the last one that was written.
    std::optional<Entry> waiting;
  };
  static Due write(Topic& topic, Entry line, bool is_new, Instant now);

  std::map<std::string, Topic> topics_;
};

}  // namespace duckduckgoose
