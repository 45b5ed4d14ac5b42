#pragma once

#include <cstddef>
#include <string>

#include "config/values.hpp"
#include "os/process/containment.hpp"

/// The parsers used by the table in option.cpp. Each is called only if its option has a value.
namespace duckduckgoose::config::parser {

[[nodiscard]] Expected<std::string> text(const Values& values, Opt opt);
/// Returns a shell command unchanged. A URL is validated and stripped of surrounding quotes and any
/// trailing comment, because no shell will remove them.
[[nodiscard]] Expected<std::string> command_or_url(const Values& values, Opt opt);
[[nodiscard]] Expected<bool> flag_or_bool(const Values& values, Opt opt);
[[nodiscard]] Expected<bool> strict_bool(const Values& values, Opt opt);
/// The index of the value in OptionSpec::choices, whose order must match the field's enum.
[[nodiscard]] Expected<std::size_t> choice(const Values& values, Opt opt);
[[nodiscard]] Expected<os::ContainLevel> level(const Values& values, Opt opt);
[[nodiscard]] Expected<Duration> duration(const Values& values, Opt opt);
[[nodiscard]] Expected<Duration> check_timeout(const Values& values, Opt opt);
[[nodiscard]] Expected<Duration> check_interval(const Values& values, Opt opt);
[[nodiscard]] Expected<int> check_retries(const Values& values, Opt opt);
[[nodiscard]] Expected<Duration> takeover_delay(const Values& values, Opt opt);

}  // namespace duckduckgoose::config::parser
