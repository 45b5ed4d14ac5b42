#include "config/ignored_settings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <vector>

#include "config/error_output.hpp"
#include "config/text.hpp"
#include "os/runner_unit.hpp"
#include "os/text_file.hpp"
#include "raft/text.hpp"
#include "wire/error.hpp"
#include "wire/input.hpp"

namespace duckduckgoose::config {
namespace {

std::string_view without_indentation(std::string_view line) {
  return line.substr(std::min(line.find_first_not_of(" \t"), line.size()));
}

/// The part of a line that should be the variable name, including the "=". The rest is never
/// logged, because a hook might contain a password. In a unit file line such as
/// "Environment=DUCK_JOIN=", the name comes second.
std::string_view beginning_of(std::string_view line) {
  auto mark = line.find_first_of("=:");
  if (line.substr(0, mark) == "Environment") mark = line.find_first_of("=:", mark + 1);
  return mark == std::string_view::npos ? line : line.substr(0, mark + 1);
}

/// True if the start of a line looks like an attempt to set `option`: "DUCK_JOIN=", "export
/// DUCK_JOIN=", "duck-join:", "--join ". An empty `option` matches any of our settings.
bool means(std::string_view beginning, std::string_view option) {
  std::string typed = wire::to_upper(wire::normalize(beginning));
  std::ranges::replace(typed, '-', '_');
  return typed.contains("DUCK_" + std::string{option}) ||
         typed.starts_with("__" + std::string{option});
}

/// True if the line is one of our settings without the DUCK_ prefix. Other programs do not use
/// these names.
bool lacks_prefix(std::string_view beginning, std::string_view option) {
  constexpr std::array<std::string_view, 6> ours{
      "EXPECT=", "JOIN=", "VIP=", "ON_GOOSE=", "ON_DUCK=", "HEALTH="};
  return std::ranges::find(ours, beginning) != ours.end() && beginning.starts_with(option);
}

/// True if a line that is meant to set one of our variables is not valid syntax for systemd.
bool is_lost(std::string_view beginning) {
  const auto after_name = beginning.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_");
  const auto mark = beginning.find_first_not_of(" \t", after_name);
  return mark == std::string_view::npos || beginning[mark] != '=';
}

/// Explains why systemd ignores a line that is neither a comment nor a continued value. `place` is
/// the line's location. Empty: the line is not ignored, or is unrelated to `option`.
std::string why_line_is_ignored(std::string_view line, const std::string& place,
                                bool follows_comment, std::string_view option) {
  const std::string_view beginning = beginning_of(line);
  if (lacks_prefix(beginning, option)) {
    return place + " has no effect without the DUCK_ prefix; use DUCK_" + std::string{beginning};
  }
  if (!means(beginning, option)) return {};
  if (follows_comment) {
    return "systemd before version 254 ignores " + place +
           " because the comment above it ends with a backslash";
  }
  if (!is_lost(beginning)) return {};
  return "systemd ignores " + place + " because it starts with " + wire::quoted(beginning) +
         " and is not a plain NAME=VALUE assignment";
}

std::string without_quoting(std::string_view text) {
  std::string bare{text};
  std::erase_if(bare, [](char c) { return std::string_view{" \t\r\n\"'\\"}.contains(c); });
  return bare;
}

/// Removes the value at the start of `text`, which is part of an EnvironmentFile=, and returns it.
/// Quotes are special only before the first unquoted character.
std::string take_value(std::string_view& text) {
  std::string value;
  std::size_t kept = 0;  // The length without trailing spaces.
  char quote = 0;
  bool is_bare = false;
  for (; !text.empty() && (quote != 0 || (text.front() != '\n' && text.front() != '\r'));
       text.remove_prefix(1)) {
    const char c = text.front();
    const bool is_space = quote == 0 && (c == ' ' || c == '\t');
    if (quote != 0 ? c == quote : !is_bare && (c == '"' || c == '\'')) {
      quote = quote == 0 ? c : char{0};
    } else if (!is_space || is_bare) {
      is_bare = quote == 0;
      const bool escapes = c == '\\' && text.size() > 1 && quote != '\'' &&
                           (quote == 0 || std::string_view{"\"\\`$\n"}.contains(text[1]));
      if (escapes) text.remove_prefix(1);
      if (!escapes || text.front() != '\n') value += text.front();
      if (!is_space) kept = value.size();
    }
  }
  value.resize(kept);
  return value;
}

/// True if the value of `variable` comes from the configuration file at `path`. systemd also reads
/// that file for a runner whose user cannot read it.
bool comes_from(const std::string& path, const Environment& environment,
                std::string_view variable) {
  const auto file = os::read_text_file(path, os::settings_bytes_max);
  if (!file) return file.error() == EACCES && environment.has("INVOCATION_ID");
  return sets_variable(file->text, variable, environment.find(variable).value_or(""));
}

}  // namespace

std::string why_ignored(std::string_view text, std::string_view option, std::string_view path) {
  const std::string file{path};
  const wire::Encoding encoding = wire::encoding_of(text);
  if (encoding == wire::Encoding::utf16) {
    return "systemd cannot read " + file + " because it is encoded in UTF-16; save it as UTF-8";
  }
  if (encoding == wire::Encoding::utf8_with_bom) {
    return "systemd ignores line 1 of " + file +
           " because it starts with a byte order mark (BOM); save the file as UTF-8 without a BOM";
  }
  bool follows_comment = false;  // Whether the previous line is a comment or a value
  bool follows_value = false;    // that ends with a backslash, and so continues on this line.
  int number = 0;
  for (const std::string_view indented : split_lines(text)) {
    ++number;
    const std::string_view line = without_indentation(indented);
    const bool is_comment = !follows_value && (line.starts_with('#') || line.starts_with(';'));
    if (!is_comment && !wire::is_utf8(line)) {
      return "systemd ignores all of " + file + " because line " + std::to_string(number) +
             " is not valid UTF-8; save the file as UTF-8";
    }
    if (!is_comment && !follows_value) {
      const std::string place = "line " + std::to_string(number) + " of " + file;
      std::string why = why_line_is_ignored(line, place, follows_comment, option);
      if (!why.empty()) return why;
    }
    const bool continues = line.ends_with('\\');
    follows_comment = continues && (is_comment || follows_comment);
    follows_value = continues && !follows_comment;
  }
  return {};
}

std::string why_ignored_locally(const Environment& environment, std::string_view option,
                                std::string_view path) {
  const bool is_service = environment.has("DUCK_ALONE");  // set by the node's unit
  if (!is_service) return {};
  return why_ignored(os::read_or_empty(std::string{path}, os::settings_bytes_max), option, path);
}

std::optional<std::string> why_join_is_missing(const Environment& environment) {
  for (const Environment::UnknownVariable& it : environment.unknown_variables()) {
    if (it.suggestion == spec_of(Opt::join).variable) return it.warning();
  }
  const std::string why = why_ignored_locally(environment, "JOIN");
  return why.empty() ? std::nullopt : std::optional{why + ";"};
}

std::string join_advice(const Environment& environment) {
  const auto why = why_join_is_missing(environment);
  const std::string nodes = " the cluster's nodes in " + std::string{settings_file} +
                            " (for example, DUCK_JOIN=a:4001,b:4001,c:4001 and DUCK_EXPECT=3), or ";
  const std::string alone =
      "set DUCK_ALONE=yes to run a single node; for a container, pass these variables with --env";
  if (!why) return "list" + nodes + alone;
  return *why + (why->ends_with('?') ? " List" : " list") + nodes + "remove the ignored line and " +
         alone;
}

std::vector<std::string> ignored_setting_warnings(const Values& values, std::string_view path) {
  const Environment& environment = values.environment();
  std::vector<std::string> messages;
  for (const auto& it : environment.unknown_variables()) messages.push_back(it.warning());
  messages.push_back(why_ignored_locally(environment, "", path));
  const auto hosts = values.find(Opt::allowed_hosts);
  if (hosts && hosts->text.contains('*')) {
    messages.push_back(hosts->source + ": wildcards (*) never match; list each host name in full");
  }
  const auto host = values.find_raw(Opt::host);
  if (host && is_placeholder(host->text)) {
    messages.push_back("ignoring " + host->source + ": " + wire::quoted(host->text) +
                       " is an unexpanded placeholder; set it to the machine's name");
  }
  std::erase(messages, "");
  return messages;
}

void warn_of_ignored_settings(const ParsedCommand& call) {
  for (const std::string& it : ignored_setting_warnings(call.values)) {
    print_problem(&call.command, call.values, LogLevel::warn, it);
  }
}

Environment::Variables variables_in_environment_file(std::string_view text) {
  Environment::Variables variables;
  while (!text.empty()) {
    text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
    const bool is_comment = text.starts_with('#') || text.starts_with(';');
    const std::size_t end =
        std::min(text.find_first_of(is_comment ? "\r\n" : "=\r\n"), text.size());
    std::string name{text.substr(0, end)};
    text.remove_prefix(end);
    if (!text.starts_with('=')) continue;
    text.remove_prefix(1);
    name.erase(name.find_last_not_of(" \t") + 1);
    std::string value = take_value(text);
    if (is_alnum_or(name, "_")) variables[name] = std::move(value);
  }
  return variables;
}

bool sets_variable(std::string_view text, std::string_view variable, std::string_view value) {
  const std::string wanted = std::string{variable} + "=" + without_quoting(value);
  std::string seen;  // A value can continue on the next lines.
  for (const std::string_view line : split_lines(text)) {
    std::string bare = without_quoting(line);
    if (seen.empty() && bare.starts_with("export")) bare.erase(0, bare.find("DUCK_"));
    seen += bare;
    if (!wanted.starts_with(seen)) seen = wanted.starts_with(bare) ? bare : "";
    if (seen == wanted) return true;
  }
  return false;
}

std::optional<std::string> ignored_variables_warning(const ParsedCommand& call, const Values& used,
                                                     const std::string& name,
                                                     const std::string& node_unit) {
  const Environment& environment = call.values.environment();
  std::vector<std::string_view> variables;
  std::vector<std::string_view> flags;
  for (const OptionSpec& it : all_options()) {
    const auto given = call.values.find(it.opt);
    if (!given || given == used.find(it.opt)) continue;
    const bool is_for_node = it.opt == Opt::on_change ||  // A runner never inherits this hook.
                             comes_from(std::string{settings_file}, environment, it.variable) ||
                             comes_from("/etc/default/" + node_unit, environment, it.variable);
    if (is_for_node) continue;
    variables.push_back(it.variable);
    flags.push_back(it.flag);
  }
  if (variables.empty()) return std::nullopt;
  const bool reads_file = call.program.empty() && !call.values.has_flag(Opt::unit);
  const std::string instead =
      reads_file ? fmt::format("set {} in {}/{}", variables.size() == 1 ? "it" : "them",
                               os::names_directory, name)
                 : "use " + joined(flags);
  return fmt::format(
      "ignoring {} from the environment, because such variables might be intended for the node "
      "rather than this service; {} instead",
      joined(variables), instead);
}

}  // namespace duckduckgoose::config
