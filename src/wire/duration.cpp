#include "wire/duration.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <optional>

#include <fmt/format.h>
#include "wire/input.hpp"

namespace duckduckgoose::wire {

namespace {

struct Unit {
  std::string_view name;
  Duration length;
};
constexpr std::array units{Unit{"d", std::chrono::days{1}},
                           Unit{"day", std::chrono::days{1}},
                           Unit{"h", std::chrono::hours{1}},
                           Unit{"hour", std::chrono::hours{1}},
                           Unit{"m", std::chrono::minutes{1}},
                           Unit{"min", std::chrono::minutes{1}},
                           Unit{"minute", std::chrono::minutes{1}},
                           Unit{"s", std::chrono::seconds{1}},
                           Unit{"sec", std::chrono::seconds{1}},
                           Unit{"second", std::chrono::seconds{1}},
                           Unit{"ms", std::chrono::milliseconds{1}},
                           Unit{"msec", std::chrono::milliseconds{1}},
                           Unit{"millisecond", std::chrono::milliseconds{1}},
                           Unit{"us", std::chrono::microseconds{1}}};

/// Also accepts plurals, such as "hours" for "hour".
bool is_unit(const Unit& unit, std::string_view name) {
  const bool is_word = unit.name.size() > 2;
  if (is_word && iequals(name.substr(std::max<std::size_t>(name.size(), 1) - 1), "s")) {
    name.remove_suffix(1);
  }
  return iequals(unit.name, name);
}

WireError no_duration(std::string_view text, std::string_view why) {
  return WireError{"invalid duration " + wire::quoted(text) + ": " + std::string{why}};
}

/// The duration that the digits after the decimal point represent. None: it is not a whole number
/// of microseconds.
std::optional<Duration> fraction(std::string_view digits, Duration unit) {
  Duration sum{0};
  for (const char digit : digits) {
    const bool is_whole = unit >= Duration{10} && unit % 10 == Duration{0};
    if (!is_whole && digit != '0') return std::nullopt;
    unit /= 10;
    sum += (digit - '0') * unit;
  }
  return sum;
}

}  // namespace

std::expected<Duration, WireError> parse_duration(std::string_view text) {
  std::int64_t count = 0;
  const char* const end = text.data() + text.size();
  const auto [rest, failure] = std::from_chars(text.data(), end, count);
  std::string_view name{rest, static_cast<std::size_t>(end - rest)};
  if (failure == std::errc::invalid_argument || text.starts_with('-')) {
    return std::unexpected(
        no_duration(text, "expected a non-negative number with a unit, such as 250ms or 2s"));
  }
  std::string_view digits;
  if (name.starts_with('.')) {
    digits = name.substr(1, std::min(name.find_first_not_of("0123456789", 1), name.size()) - 1);
    name.remove_prefix(1 + digits.size());
  }
  name.remove_prefix(std::min(name.find_first_not_of(' '), name.size()));
  if (name.empty()) {
    return std::unexpected(
        no_duration(text, "expected a number with a unit, such as 250ms, 2s, 5m or 1h"));
  }
  for (const Unit& unit : units) {
    if (!is_unit(unit, name)) continue;
    const auto more = fraction(digits, unit.length);
    if (!more) return std::unexpected(no_duration(text, "must be a whole number of microseconds"));
    if (failure != std::errc{} || count > (duration_max - *more) / unit.length) {
      return std::unexpected(no_duration(text, "the maximum is 366 days"));
    }
    return count * unit.length + *more;
  }
  return std::unexpected(no_duration(
      text, "unknown unit " + wire::quoted(name) +
                "; expected a single number followed by us, ms, s, m, h or d, such as 1.5s"));
}

std::string format_duration(Duration duration) {
  using namespace std::chrono_literals;
  if (duration < 1s) return std::to_string(duration / 1ms) + " ms";
  if (duration < 10s) return fmt::format("{}.{} s", duration / 1s, duration / 100ms % 10);
  if (duration < 2min) return std::to_string(duration / 1s) + " s";
  if (duration < 2h) return std::to_string(duration / 1min) + " min";
  if (duration < 48h) return std::to_string(duration / 1h) + " h";
  return std::to_string(duration / 24h) + " d";
}

std::string to_text(WallTime time) {
  const auto day = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date{day};
  const std::chrono::hh_mm_ss clock{time - day};
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", static_cast<int>(date.year()),
                     static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                     clock.hours().count(), clock.minutes().count(), clock.seconds().count(),
                     clock.subseconds().count());
}

std::expected<WallTime, WireError> parse_time(std::string_view text) {
  constexpr std::string_view form = "0000-00-00T00:00:00.000Z";
  const auto refused = [&] {
    return invalid("invalid timestamp " + wire::quoted(text) +
                   ": expected the format 2026-11-24T00:06:11.123Z");
  };
  if (text.size() != form.size()) return refused();
  for (std::size_t i = 0; i < form.size(); ++i) {
    const bool digit = text[i] >= '0' && text[i] <= '9';
    if (form[i] == '0' ? !digit : text[i] != form[i]) return refused();
  }
  const auto number = [&](std::size_t at, std::size_t digits) {
    int value = 0;
    for (const char c : text.substr(at, digits)) value = value * 10 + (c - '0');
    return value;
  };
  const std::chrono::year_month_day date{std::chrono::year{number(0, 4)},
                                         std::chrono::month{static_cast<unsigned>(number(5, 2))},
                                         std::chrono::day{static_cast<unsigned>(number(8, 2))}};
  const int hours = number(11, 2);
  const int minutes = number(14, 2);
  const int seconds = number(17, 2);
  constexpr int first_year = 1970;
  if (!date.ok() || number(0, 4) < first_year || hours > 23 || minutes > 59 || seconds > 59) {
    return refused();
  }
  return WallTime{std::chrono::sys_days{date}} + std::chrono::hours{hours} +
         std::chrono::minutes{minutes} + std::chrono::seconds{seconds} +
         std::chrono::milliseconds{number(20, 3)};
}

}  // namespace duckduckgoose::wire
