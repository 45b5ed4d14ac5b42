#pragma once

#include <functional>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>

#include "base/state_machine.hpp"
#include "base/types.hpp"
#include "log/settings.hpp"
#include "log/throttle.hpp"
#include "net/loop.hpp"
#include "os/async_writer.hpp"

namespace duckduckgoose {

/// The log of one node. The lines go to standard error, or to the callback LogSettings::sink.
/// Another thread writes to standard error (os::AsyncWriter), so a slow reader never blocks the
/// node.
class Log {
 public:
  struct Field {
    std::string_view key;
    std::string value;
  };
  using Fields = std::initializer_list<Field>;

  /// Creates the log. `loop` runs a timer that later writes lines which repeat() has suppressed. If
  /// `loop` is null, the log has no such timer.
  explicit Log(const LogSettings& settings, net::Loop* loop = nullptr);

  /// Sets the name of the node in log lines. The format `terminal` shows `address`, and all other
  /// formats show `short_id`.
  void set_node(std::string short_id, std::string address);
  void set_term(Term term) { term_ = term; }

  [[nodiscard]] bool shows(LogLevel level) const { return level >= level_; }

  /// Writes one line. `event` is a word to search for. `message` is for people, who must
  /// understand it without the other fields.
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

  /// Writes a debug line, or an error if the transition is not in the table of its machine.
  void transition(const Transition& it);

  /// Writes a line that may recur often, rate-limited by LogThrottle. Lines with the same `topic`
  /// share one backoff.
  void repeat(LogLevel level, std::string_view event, const std::string& topic,
              std::string_view message, Instant now = net::Loop::now());
  void forget(const std::string& topic) { throttle_.forget(topic); }

 private:
  [[nodiscard]] std::string loss_line(std::uint64_t count) const;
  void write(const LogThrottle::Due& due);
  void catch_up(Instant now);
  [[nodiscard]] std::string text_of(LogLevel level, std::string_view event,
                                    std::string_view message, Fields fields) const;
  [[nodiscard]] std::string terminal_text(LogLevel level, std::string_view message) const;

  LogLevel level_;
  LogFormat format_;
  bool colour_;
  std::string node_;
  std::string address_;
  Term term_;
  LogThrottle throttle_;
  net::Loop* loop_;
  /// Fires when the backoff of a suppressed line ends, so that the line can be written.
  net::Timer timer_;
  std::function<void(std::string_view)> sink_;
  /// Writes to standard error. Set only if there is no sink.
  std::optional<os::AsyncWriter> writer_;
};

}  // namespace duckduckgoose
