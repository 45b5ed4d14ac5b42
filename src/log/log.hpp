#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/state_machine.hpp"
#include "base/types.hpp"
#include "log/settings.hpp"
#include "log/throttle.hpp"
#include "net/loop.hpp"
#include "os/async_writer.hpp"

namespace duckduckgoose {

/// A node's log, written to standard error or to LogSettings::sink. A separate thread
/// (os::AsyncWriter) writes to standard error, so a slow reader never blocks the node.
class Log {
 public:
  struct Field {
    std::string_view key;
    std::string value;
  };
  using Fields = const std::vector<Field>&;

  /// `loop` runs the timer that flushes lines suppressed by repeat(). Null: there is no such timer.
  explicit Log(const LogSettings& settings, net::Loop* loop = nullptr);

  /// Sets how log lines identify the node. The `terminal` format shows `address`, and all other
  /// formats show `short_id`.
  void set_node(std::string short_id, std::string address);
  void set_term(Term term) { term_ = term; }

  [[nodiscard]] bool is_enabled(LogLevel level) const { return level >= level_; }

  /// Writes one line. `event` is a searchable keyword. `message` is human-readable and must make
  /// sense without the other fields.
  void write(LogLevel level, std::string_view event, std::string_view message, Fields fields = {});
  void debug(std::string_view event, std::string_view message, Fields fields = {}) {
    write(LogLevel::debug, event, message, fields);
  }
  void info(std::string_view event, std::string_view message, Fields fields = {}) {
    write(LogLevel::info, event, message, fields);
  }
  void warn(std::string_view event, std::string_view message, Fields fields = {}) {
    write(LogLevel::warn, event, message, fields);
  }
  void error(std::string_view event, std::string_view message, Fields fields = {}) {
    write(LogLevel::error, event, message, fields);
  }

  /// Logs at debug level, or as an error if the state machine's table does not list the transition.
  void transition(const Transition& it);
  /// Logs the violations that check_invariant() has collected, as errors.
  void violations(const std::vector<std::string_view>& invariants);

  /// Writes a line that might recur often, rate-limited by LogThrottle. Lines with the same `topic`
  /// share one backoff.
  void repeat(LogLevel level, std::string_view event, const std::string& topic,
              std::string_view message, Instant now = net::Loop::now());
  void repeat(const std::string& topic, LogThrottle::Entry line, Instant now = net::Loop::now());
  void forget(const std::string& topic) { throttle_.forget(topic); }

 private:
  [[nodiscard]] std::string dropped_warning(std::uint64_t count) const;
  void write(const LogThrottle::DueLine& due);
  void flush_overdue(Instant now);
  [[nodiscard]] std::string text_of(LogLevel level, std::string_view event,
                                    std::string_view message, Fields fields) const;
  [[nodiscard]] std::string terminal_text(LogLevel level, std::string_view message) const;

  LogLevel level_;
  LogFormat format_;
  bool use_colour_;
  std::string node_;
  std::string address_;
  Term term_;
  LogThrottle throttle_;
  net::Loop* loop_;
  /// Fires when a suppressed line's backoff expires, so that the line can be written.
  net::Timer timer_;
  std::function<void(std::string_view)> sink_;
  /// Writes to standard error. Set only if there is no sink.
  std::optional<os::AsyncWriter> writer_;
};

}  // namespace duckduckgoose
