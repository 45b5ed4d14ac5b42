#include "config/values.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <filesystem>
#include <system_error>
#include <utility>

#include "names/messages.hpp"
#include "wire/address.hpp"
#include "wire/duration.hpp"
#include "wire/error.hpp"
#include "wire/input.hpp"

namespace duckduckgoose::config {

std::string validate_path(std::string_view path) {
  if (path.starts_with('~')) return "starts with ~, which only a shell expands; use the full path";
  if (path.contains('$') || path.contains(" #")) return wire::describe_mistake(path);
  const std::string meant = wire::normalize(path);
  return meant == path ? "" : "contains stray characters; use " + meant;
}

bool is_placeholder(std::string_view value) {
  const auto is_letter = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); };
  const auto has_pair = [value](char open, char close) {
    const auto at = value.find(open);
    return at != std::string_view::npos && value.find(close, at + 1) != std::string_view::npos;
  };
  for (std::size_t at = 0; at + 1 < value.size(); ++at) {
    const char next = value[at + 1];
    const bool ends = at + 2 == value.size() || !is_letter(value[at + 2]);
    if (value[at] == '$' && (is_letter(next) || next == '(' || next == '_')) return true;
    if (value[at] == '%' && is_letter(next) && ends) return true;
  }
  return has_pair('{', '}') || has_pair('<', '>') || has_pair('`', '`');
}

std::unexpected<CommandError> invalid_value_error(const SettingValue& value,
                                                  std::string_view rule) {
  std::string mistake = wire::describe_mistake(value.text);
  // describe_mistake() misses two kinds of placeholder: it treats backquotes as stray quotes, and
  // it accepts %H, which other programs use.
  const bool has_hidden_one = mistake.empty() || value.text.contains('`');
  if (has_hidden_one && is_placeholder(value.text)) mistake = wire::describe_mistake("$");
  const std::string why =
      mistake.empty() ? std::string{rule} : wire::quoted(value.text) + " " + mistake;
  return std::unexpected(CommandError{exit_code::usage, value.source + ": " + why, value.source});
}

std::unexpected<CommandError> quoted_value_error(const SettingValue& value,
                                                 std::string_view problem) {
  return invalid_value_error(
      value, fmt::format("invalid value {}: {}", wire::quoted(value.text), problem));
}

std::optional<bool> parse_bool(std::string_view word) {
  constexpr std::array<std::string_view, 6> yes{"1", "true", "yes", "on", "y", "t"};
  constexpr std::array<std::string_view, 6> no{"0", "false", "no", "off", "n", "f"};
  const std::string typed = wire::to_lower(word);
  if (std::ranges::find(yes, typed) != yes.end()) return true;
  return std::ranges::find(no, typed) != no.end() ? std::optional{false} : std::nullopt;
}

Values::Values(Flags flags, Environment environment)
    : flags_{std::move(flags)}, environment_{std::move(environment)} {}

std::optional<SettingValue> Values::find_raw(Opt opt) const {
  const OptionSpec& spec = spec_of(opt);
  if (const auto flag = flags_.find(opt); flag != flags_.end()) {
    return SettingValue{.text = flag->second, .source = std::string{spec.flag}};
  }
  const auto text = spec.variable.empty() ? std::nullopt : environment_.find(spec.variable);
  if (!text) return std::nullopt;
  return SettingValue{.text = *text, .source = std::string{spec.variable}};
}

std::optional<SettingValue> Values::find(Opt opt) const {
  auto given = find_raw(opt);
  if (!given || (opt == Opt::host && is_placeholder(given->text))) return std::nullopt;
  if (spec_of(opt).setting.syntax == Syntax::plain) given->text = wire::normalize(given->text);
  return given->text.empty() && !has_flag(opt) ? std::nullopt : given;
}

Expected<bool> Values::is_on(Opt opt) const {
  const auto value = find(opt);
  if (!value) return false;
  if (has_flag(opt) && !spec_of(opt).has_value()) return true;
  if (const auto answer = parse_bool(value->text)) return *answer;
  return quoted_value_error(*value, "expected yes or no (or true/false, on/off, 1/0)");
}

std::optional<int> parse_integer(std::string_view text, int min, int max) {
  int number = 0;
  const char* const end = text.data() + text.size();
  const auto [last, error] = std::from_chars(text.data(), end, number);
  const bool is_one = error == std::errc{} && last == end && number >= min && number <= max;
  return is_one ? std::optional{number} : std::nullopt;
}

Expected<int> Values::number(Opt opt, int min, int max, int fallback,
                             std::string_view problem) const {
  const auto value = find(opt);
  const auto read = value ? parse_integer(value->text, min, max) : fallback;
  if (!read) return quoted_value_error(*value, problem);
  return *read;
}

Expected<std::optional<Duration>> Values::duration(Opt opt) const {
  const auto value = find(opt);
  if (!value) return std::nullopt;
  const auto read = wire::parse_duration(value->text);
  if (!read) return invalid_value_error(*value, read.error().reason);
  return *read;
}

Expected<std::optional<wire::Address>> Values::address(Opt opt) const {
  const auto value = find(opt);
  if (!value) return std::nullopt;
  auto read = wire::parse_address(value->text);
  if (!read) return invalid_value_error(*value, read.error().reason);
  return std::optional{*std::move(read)};
}

Expected<std::vector<std::string>> Values::list(Opt opt) const {
  const auto value = find(opt);
  if (!value) return std::vector<std::string>{};
  std::vector<std::string> items = wire::split_list(value->text);
  if (items.empty() || !wire::describe_mistake(value->text).empty()) {
    return quoted_value_error(*value, "expected a comma-separated list");
  }
  return items;
}

Expected<std::optional<std::string>> Values::choice(Opt opt) const {
  const auto value = find(opt);
  if (!value) return std::nullopt;
  std::string word = wire::to_lower(value->text);
  if (word == "warning") word = "warn";  // most other programs' name for this log level
  const std::vector<std::string> known = wire::split_list(spec_of(opt).choices);
  if (std::ranges::find(known, word) == known.end()) {
    const std::string others = fmt::format("{}", fmt::join(known.begin(), known.end() - 1, ", "));
    return quoted_value_error(*value, fmt::format("expected {} or {}", others, known.back()));
  }
  return word;
}

Expected<std::optional<std::string>> Values::name() const {
  const auto value = find(Opt::name);
  if (!value) return std::nullopt;
  const auto is_right = check_name(value->text, UppercasePolicy::allowed);
  if (!is_right) return std::unexpected(is_right.error());
  return value->text;
}

Expected<std::uint16_t> Values::port() const {
  const auto value = find(Opt::port);
  if (!value) return wire::port_default;
  if (value->text == "0") return std::uint16_t{0};
  const auto read = wire::parse_port(value->text);
  if (!read) return invalid_value_error(*value, read.error().reason);
  return *read;
}

Expected<SettingValue> Values::data_directory() const {
  if (auto value = find(Opt::data)) {
    if (wire::normalize(value->text).empty()) {
      return invalid_value_error(*value, "the data directory path is empty");
    }
    const std::string problem = validate_path(value->text);
    std::error_code error;
    if (!problem.empty() && !std::filesystem::exists(value->text, error)) {
      return invalid_value_error(*value, wire::quoted(value->text) + " " + problem);
    }
    return *std::move(value);
  }
  const auto port_number = port();
  if (!port_number) return std::unexpected(port_number.error());
  if (const auto state = environment_.find("STATE_DIRECTORY")) {
    // systemd passes all StateDirectory= paths, separated by colons.
    return SettingValue{.text = state->substr(0, state->find(':')), .source = "STATE_DIRECTORY"};
  }
  if (*port_number == 0) {
    return refuse(exit_code::usage,
                  "--port 0 requires --data DIR, because the default data directory is named after "
                  "the port number");
  }
  const std::filesystem::path mine =
      std::filesystem::path{"duckduckgoose"} / std::to_string(*port_number);
  const auto base = environment_.find("XDG_STATE_HOME");
  // The XDG Base Directory Specification says to ignore relative paths.
  if (base && base->starts_with('/')) {
    return SettingValue{.text = (std::filesystem::path{*base} / mine).string(),
                        .source = "default"};
  }
  const auto home = environment_.find("HOME");
  if (!home) {
    return refuse(
        exit_code::configuration,
        "cannot choose a data directory because HOME is not set; specify one with --data DIR");
  }
  return SettingValue{.text = (std::filesystem::path{*home} / ".local/state" / mine).string(),
                      .source = "default"};
}

Expected<std::string> Values::node_address() const {
  const auto given = address(Opt::node);
  if (!given) return std::unexpected(given.error());
  if (*given) return wire::to_text(**given);
  const auto port_number = port();
  if (!port_number) return std::unexpected(port_number.error());
  if (*port_number == 0) {
    return refuse(exit_code::usage,
                  "cannot determine the node's port because DUCK_PORT is 0; use --node HOST:PORT");
  }
  return "localhost:" + std::to_string(*port_number);
}

Expected<void> check_name(const std::string& typed, UppercasePolicy uppercase,
                          std::string_view prefix) {
  const auto refused = [&](const std::string& why, std::string_view meant) {
    return refuse(exit_code::usage, "{} {}: {}{}", prefix, wire::quoted(typed), why,
                  meant.empty() ? "" : "; use " + std::string{meant});
  };
  constexpr std::string_view of_unit = ".service";
  std::string meant = uppercase == UppercasePolicy::allowed ? typed : wire::to_lower(typed);
  if (meant.starts_with("duckduckgoose@")) meant.erase(0, meant.find('@') + 1);
  if (meant.ends_with(of_unit)) meant.erase(meant.size() - of_unit.size());
  meant = meant.substr(0, meant.find('@'));
  if (!names::is_valid_name(meant)) meant.clear();
  if (typed.ends_with(of_unit)) {
    return refused("this is the name of a systemd unit", meant);
  }
  if (typed.contains('@')) {
    return refused("it must not contain @, because a service is not tied to one machine", meant);
  }
  if (!names::is_valid_name(typed)) {
    const std::string letters =
        uppercase == UppercasePolicy::allowed ? "letters" : "lowercase letters";
    return refused("expected 1 to 64 " + letters +
                       ", digits, '.', '_' or '-', starting with a letter or a digit",
                   "");
  }
  if (typed != meant) {
    return refused(
        "it contains uppercase letters, so it would not match " + meant + " on other machines",
        meant);
  }
  return {};
}

}  // namespace duckduckgoose::config
