#include "log/log.hpp"

#include <fmt/format.h>

#include <array>
#include <chrono>
#include <cstdint>
#include <ctime>
#include <utility>

#include "net/loop.hpp"
#include "wire/duration.hpp"
#include "wire/logfmt.hpp"

namespace duckduckgoose {

namespace {

/// How each log format renders a level.
struct LevelWords {
  std::string_view word;
  std::string_view priority;  ///< For the journal: sd-daemon(3).
  std::string_view mark;      ///< For a terminal, like `colour`.
  std::string_view colour;
};
const LevelWords& words_of(LogLevel level) {
  static constexpr std::array<LevelWords, 5> words{{{"debug", "<7>", "", "\x1b[2m"},
                                                    {"info", "<6>", "", ""},
                                                    {"warn", "<4>", "warning: ", "\x1b[33m"},
                                                    {"error", "<3>", "error: ", "\x1b[31m"},
                                                    {"off", "<3>", "", ""}}};
  return words.at(std::to_underlying(level));
}

/// The time of day in the local time zone, for terminal output.
std::string local_time() {
  const std::uint64_t now = net::Loop::unix_ms();
  const auto seconds = static_cast<std::time_t>(now / 1000);
  std::tm parts{};
  localtime_r(&seconds, &parts);
  return fmt::format("{:02}:{:02}:{:02}.{:03}", parts.tm_hour, parts.tm_min, parts.tm_sec,
                     now % 1000);
}

/// Adds the timestamp and newline. The journal adds its own timestamp.
std::string line_of(LogFormat format, std::string_view text) {
  const auto now = [] {
    return wire::to_text(wire::WallTime{std::chrono::milliseconds{net::Loop::unix_ms()}});
  };
  switch (format) {
    case LogFormat::logfmt:
      return fmt::format("ts={} {}\n", now(), text);
    case LogFormat::terminal:
      return fmt::format("{} {}\n", local_time(), text);
    case LogFormat::systemd:
      return fmt::format("{}\n", text);
    case LogFormat::json:
      return fmt::format("{{\"ts\":\"{}\",{}}}\n", now(), text);
  }
  std::unreachable();
}

}  // namespace

Log::Log(const LogSettings& settings, net::Loop* loop)
    : level_{settings.level},
      format_{settings.format},
      use_colour_{settings.colour},
      loop_{loop},
      sink_{settings.sink} {
  if (!sink_) writer_.emplace();
}

void Log::set_node(std::string short_id, std::string address) {
  node_ = std::move(short_id);
  address_ = std::move(address);
}

void Log::write(LogLevel level, std::string_view event, std::string_view message, Fields fields) {
  if (!is_enabled(level)) return;
  const std::string line = line_of(format_, text_of(level, event, message, fields));
  if (!writer_) return sink_(line);
  writer_->write(line, [this](std::uint64_t count) { return dropped_warning(count); });
}

std::string Log::dropped_warning(std::uint64_t count) const {
  const std::string lines = std::to_string(count);
  return line_of(format_, text_of(LogLevel::warn, "log",
                                  "dropped " + lines +
                                      " log lines because standard error was not read fast enough",
                                  {{"count", lines}}));
}

std::string Log::text_of(LogLevel level, std::string_view event, std::string_view message,
                         Fields fields) const {
  if (format_ == LogFormat::terminal) return terminal_text(level, message);
  const auto add = format_ == LogFormat::json ? wire::append_json_field : wire::append_field;
  std::string text;
  add(text, "level", words_of(level).word);
  if (!node_.empty()) add(text, "node", node_);
  if (term_ > Term{}) add(text, "term", std::to_string(term_.value));
  add(text, "event", event);
  add(text, "msg", message);
  for (const Field& field : fields) add(text, field.key, field.value);
  return format_ == LogFormat::systemd ? std::string{words_of(level).priority} + text : text;
}

std::string Log::terminal_text(LogLevel level, std::string_view message) const {
  std::string line = address_.empty() ? std::string{} : address_ + "  ";
  line += words_of(level).mark;
  for (const char c : message) {
    const auto byte = static_cast<unsigned char>(c);
    line += byte < 0x20 || byte == 0x7f ? '?' : c;  // text from a peer must not move the cursor
  }
  const std::string_view colour = words_of(level).colour;
  return use_colour_ && !colour.empty() ? std::string{colour} + line + "\x1b[0m" : line;
}

void Log::transition(const Transition& it) {
  const LogLevel level = it.is_allowed ? LogLevel::debug : LogLevel::error;
  if (!is_enabled(level)) return;
  write(level, "transition",
        fmt::format("{} changed from {} to {}{}", it.machine, it.from, it.to,
                    it.is_allowed ? "" : " unexpectedly; please report this bug"));
}

void Log::violations(const std::vector<std::string_view>& invariants) {
  for (const std::string_view it : invariants) {
    repeat(LogLevel::error, "invariant", std::string{it},
           fmt::format("the invariant \"{}\" failed unexpectedly; please report this bug", it));
  }
}

void Log::repeat(LogLevel level, std::string_view event, const std::string& topic,
                 std::string_view message, Instant now) {
  repeat(topic, {level, std::string{event}, std::string{message}}, now);
}

void Log::repeat(const std::string& topic, LogThrottle::Entry line, Instant now) {
  if (!is_enabled(line.level)) return;
  const auto due = throttle_.admit(topic, std::move(line), now);
  if (due) write(*due);
  flush_overdue(now);
}

void Log::flush_overdue(Instant now) {
  if (loop_ == nullptr) return;
  timer_.cancel();
  for (const LogThrottle::DueLine& due : throttle_.take_overdue(now)) write(due);
  const auto next = throttle_.wake_at();
  if (next) timer_ = loop_->timer_at(*next, [this] { flush_overdue(net::Loop::now()); });
}

void Log::write(const LogThrottle::DueLine& due) {
  std::string message = due.line.message;
  std::vector<Field> fields;
  if (due.line.exit_code) fields.push_back({"exit_code", std::to_string(*due.line.exit_code)});
  if (due.suppressed > 0) {
    message += fmt::format(" ({} similar {} suppressed)", due.suppressed,
                           due.suppressed == 1 ? "message" : "messages");
    fields.push_back({"left_out", std::to_string(due.suppressed)});
  }
  write(due.line.level, due.line.event, message, fields);
}

}  // namespace duckduckgoose
