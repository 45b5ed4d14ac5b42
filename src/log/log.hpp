#pragma once

#include <functional>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>

#include "base/types.hpp"
#include "log/settings.hpp"
#include "log/throttle.hpp"
#include "net/loop.hpp"
#include "os/async_writer.hpp"

namespace duckduckgoose {

/// The log of one node. It goes to standard error, or to the sink of the settings. The node never
/// waits until standard error is read: see os::AsyncWriter.
class Log {
 public:
  struct Field {
    std::string_view key;
    std::string value;
  };
  using Fields = std::initializer_list<Field>;

  /// `loop` runs the timer that writes the lines which repeat() has held back. Null: there is no
  /// such timer.
  explicit Log(const LogSettings& settings, net::Loop* loop = nullptr);

  /// Sets how each line names the node: by this id, or by the address if the line is for a
  /// terminal.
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

  /// Like write(), for a line that may come again and again. The line is written no more often than
  /// LogThrottle allows.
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
  net::Timer timer_;  ///< Fires when a line that came too often may be written.
  std::function<void(std::string_view)> sink_;
  /// Writes to standard error. Set only if there is no sink.
  std::optional<os::AsyncWriter> writer_;
};

}  // namespace duckduckgoose
