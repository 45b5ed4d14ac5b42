#include "config/parsers.hpp"

#include <algorithm>
#include <chrono>

#include "names/messages.hpp"
#include "os/exit_code.hpp"
#include "os/process/check_command.hpp"
#include "wire/check_url.hpp"
#include "wire/duration.hpp"
#include "wire/error.hpp"
#include "wire/input.hpp"

namespace duckduckgoose::config::parser {
namespace {

std::unexpected<CommandError> expected_form(const SettingValue& given, std::string_view form) {
  return refuse(exit_code::usage, "{}: invalid value {}: expected {}", given.source,
                wire::quoted(given.text), form);
}

}  // namespace

Expected<std::string> text(const Values& values, Opt opt) { return values.find(opt)->text; }

Expected<std::string> command_or_url(const Values& values, Opt opt) {
  const SettingValue given = *values.find(opt);
  std::string url = wire::normalize(given.text.substr(0, given.text.find(" #")));
  const std::size_t scheme = std::min(url.find(':'), url.size());
  url.replace(0, scheme, wire::to_lower(url.substr(0, scheme)));
  if (!os::is_url_check(url)) return given.text;
  const auto parsed = wire::parse_check_url(url);
  if (parsed) return url;
  return std::unexpected(
      CommandError{exit_code::usage, given.source + ": " + parsed.error().reason, given.source});
}

Expected<bool> flag_or_bool(const Values& values, Opt opt) { return values.is_on(opt); }

Expected<bool> strict_bool(const Values& values, Opt opt) {
  if (const auto is_yes = parse_bool(values.find(opt)->text)) return *is_yes;
  return expected_form(*values.find(opt), "yes or no");
}

Expected<std::size_t> choice(const Values& values, Opt opt) {
  const auto given = values.choice(opt);
  if (!given) return std::unexpected(given.error());
  const std::vector<std::string> choices = wire::split_list(spec_of(opt).choices);
  return static_cast<std::size_t>(std::ranges::find(choices, **given) - choices.begin());
}

Expected<os::ContainLevel> level(const Values& values, Opt opt) {
  const auto given = values.choice(opt);
  if (!given) return std::unexpected(given.error());
  return *os::parse_level(**given);
}

Expected<Duration> duration(const Values& values, Opt opt) {
  const auto given = values.duration(opt);
  if (!given) return std::unexpected(given.error());
  return **given;
}

Expected<Duration> check_timeout(const Values& values, Opt opt) {
  auto timeout = duration(values, opt);
  if (timeout != Duration{0}) return timeout;
  return quoted_value_error(*values.find(opt), "the timeout must be greater than zero");
}

Expected<Duration> check_interval(const Values& values, Opt opt) {
  using namespace std::chrono_literals;
  auto interval = duration(values, opt);
  if (interval && *interval >= 100ms && *interval <= 1h) return interval;
  return expected_form(*values.find(opt), "a duration from 100ms to 1h, such as 5s");
}

Expected<int> check_retries(const Values& values, Opt opt) {
  if (const auto count = parse_integer(values.find(opt)->text, 1, 100)) return *count;
  return expected_form(*values.find(opt), "a number from 1 to 100");
}

Expected<Duration> takeover_delay(const Values& values, Opt opt) {
  auto delay = duration(values, opt);
  if (!delay || *delay <= names::delay_max) return delay;
  return quoted_value_error(*values.find(opt), "the maximum takeover delay is 5m");
}

}  // namespace duckduckgoose::config::parser
