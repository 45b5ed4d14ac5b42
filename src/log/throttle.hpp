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
/// Lines of one topic tell of one thing, for example of the link to n2. A sentence that is new
/// under its topic is written at once. Those that come again are written after pauses of 1, 2, 4
/// ... 600 s. A topic of which nothing was heard for a while begins anew.
class LogThrottle {
 public:
  struct Entry {
    LogLevel level = LogLevel::info;
    std::string event{};
    std::string message{};
  };
  struct Due {
    Entry line;
    std::uint64_t left_out = 0;  ///< Lines of the topic since the last one that was written.
  };

  /// The line, if it is to be written now. Else it is left out.
  [[nodiscard]] std::optional<Due> due(const std::string& topic, Entry line, Instant now);

  /// The lines that were left out, whose pause is over, and after which nothing else was said under
  /// their topic. Without them the log would end with "no link to n2" although the link is back.
  [[nodiscard]] std::vector<Due> overdue(Instant now);
  /// When overdue() has the next line; none: nothing waits.
  [[nodiscard]] std::optional<Instant> wake_at() const;

  /// The trouble is over: the next line of the topic is written at once.
  void forget(const std::string& topic) { topics_.erase(topic); }

  static constexpr Duration wait_min = std::chrono::seconds{1};
  static constexpr Duration wait_max = std::chrono::minutes{10};
  static constexpr Duration calm_after = std::chrono::minutes{1};
  static constexpr std::size_t topics_max = 512;  ///< Beyond it all are forgotten.
  /// So many different sentences of a topic count as new. If there were no limit, sentences with a
  /// number that always changes would be written without any pause.
  static constexpr std::size_t messages_max = 8;

 private:
  struct Topic {
    std::vector<std::size_t> messages;  ///< Hashes.
    std::optional<std::size_t> last;    ///< Of the sentence that was written last.
    Instant said;
    Instant heard;
    Duration wait = wait_min;
    std::uint64_t left_out = 0;
    /// The last line that was left out, if it differs from the last one that was written.
    std::optional<Entry> waiting;
  };
  static Due write(Topic& topic, Entry line, bool is_new, Instant now);

  std::map<std::string, Topic> topics_;
};

}  // namespace duckduckgoose
