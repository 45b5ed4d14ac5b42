#include "cli/config/check_options.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "os/process/program.hpp"
#include "wire/check_url.hpp"
#include "wire/duration.hpp"
#include "wire/error.hpp"
#include "wire/input.hpp"

namespace duckduckgoose::cli {
namespace {

/// Returns a shell command unchanged. A URL is validated, and loses any quotes around it and any
/// comment after it, because no shell will remove them.
Expected<std::string> command_or_url(const Values& values, Opt opt) {
  const auto given = values.find(opt);
  if (!given) return std::string{};
  std::string url = wire::normalize(given->text.substr(0, given->text.find(" #")));
  const std::size_t scheme = std::min(url.find(':'), url.size());
  url.replace(0, scheme, wire::to_lower(url.substr(0, scheme)));
  if (!os::is_url_check(url)) return given->text;
  const auto parsed = wire::parse_check_url(url);
  if (parsed) return url;
  return std::unexpected(
      CliError{exit_code::usage, given->source + ": " + parsed.error().reason, given->source});
}

std::optional<Duration> check_interval_in(const std::string& text) {
  using namespace std::chrono_literals;
  const auto interval = wire::parse_duration(text);
  if (!interval || *interval < 100ms || *interval > 1h) return std::nullopt;
  return *interval;
}

}  // namespace

Expected<CheckOptions> check_options_in(const Values& values) {
  CheckOptions options;
  const auto read = [&](Opt opt, auto parse, auto& to, std::string_view form) -> Expected<void> {
    const auto given = values.find(opt);
    if (!given) return {};
    if (const auto value = parse(given->text)) {
      to = *value;
      return {};
    }
    const std::string why = fmt::format("{}: invalid value {}: expected {}", given->source,
                                        wire::quoted(given->text), form);
    if (values.has_flag(opt)) return refuse(exit_code::usage, why);
    options.warnings.push_back(fmt::format("{}; using {}", why, spec_of(opt).default_text));
    return {};
  };
  const auto retries_in = [](const std::string& text) { return whole_number(text, 1, 100); };
  std::optional<Duration> timeout;
  for (const auto& done :
       {put(command_or_url(values, Opt::health), options.health),
        put(command_or_url(values, Opt::ready), options.ready),
        put(values.duration(Opt::health_timeout), timeout),
        read(Opt::health_interval, check_interval_in, options.interval,
             "a duration from 100ms to 1h, such as 5s"),
        read(Opt::health_retries, retries_in, options.retries, "a number from 1 to 100"),
        read(Opt::expect_spare, yes_or_no, options.expects_spare, "yes or no")}) {
    if (!done) return std::unexpected(done.error());
  }
  if (timeout == Duration{0}) {
    return refuse_value(*values.find(Opt::health_timeout), "the timeout must be greater than zero");
  }
  if (timeout) options.timeout = *timeout;
  return options;
}

}  // namespace duckduckgoose::cli
