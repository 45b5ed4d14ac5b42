#include "config/service_file.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <optional>
#include <set>
#include <system_error>
#include <utility>

#include "config/did_you_mean.hpp"
#include "config/option.hpp"
#include "config/text.hpp"
#include "config/values.hpp"
#include "config/workload.hpp"
#include "names/messages.hpp"
#include "os/text_file.hpp"
#include "wire/error.hpp"
#include "wire/input.hpp"

namespace duckduckgoose::config {
namespace {

/// Strips a pair of enclosing quotes. If the same quote character also appears inside, the quotes
/// enclose separate words and are kept as part of the command.
std::string unquoted(std::string_view value) {
  const char quote = value.empty() ? ' ' : value.front();
  const bool is_quoted =
      value.size() > 1 && (quote == '"' || quote == '\'') && value.back() == quote;
  if (!is_quoted) return std::string{value};
  std::string text;
  const std::string_view inside = value.substr(1, value.size() - 2);
  for (std::size_t i = 0; i < inside.size(); ++i) {
    if (inside[i] == quote) return std::string{value};
    const bool is_escaped = quote == '"' && inside[i] == '\\' && i + 1 < inside.size() &&
                            std::string_view{"\"\\$`"}.contains(inside[i + 1]);
    text += inside[is_escaped ? ++i : i];
  }
  return text;
}

/// Strips a trailing comment. A '#' inside quotes is literal. An unquoted command is left
/// unchanged, because the shell handles comments itself.
std::string_view without_comment(std::string_view value, bool is_command) {
  const bool is_quoted = value.starts_with('"') || value.starts_with('\'');
  if (is_quoted) {
    const auto end = value.find(value.front(), 1);
    const bool is_followed = end != std::string_view::npos && value.size() > end + 1 &&
                             blanks.contains(value[end + 1]) &&
                             trimmed(value.substr(end + 1)).starts_with('#');
    return is_followed ? value.substr(0, end + 1) : value;
  }
  return is_command ? value : trimmed(value.substr(0, value.find(" #")));
}

/// Splits the text into numbered lines. A trailing backslash joins a line to the next.
std::vector<std::pair<int, std::string>> lines_of(std::string_view text) {
  std::vector<std::pair<int, std::string>> lines;
  bool continues = false;
  int number = 0;
  for (const std::string_view untrimmed : split_lines(wire::without_bom(text))) {
    ++number;
    std::string line{trimmed(untrimmed)};
    // A comment can also appear between continued lines, if someone has commented out an option. In
    // that position ';' does not start a comment, because it might be shell syntax.
    const bool is_comment = line.starts_with('#') || (!continues && line.starts_with(';'));
    if (is_comment && continues) continues = line.ends_with('\\');
    if (is_comment || (line.empty() && !continues)) continue;
    const bool joins = line.ends_with('\\');
    if (joins) line.back() = ' ';
    if (continues) {
      lines.back().second += line;
    } else {
      lines.emplace_back(number, std::move(line));
    }
    continues = joins;
  }
  return lines;
}

/// Looks up a DUCK_* variable in the options table. Null: there is no such variable.
const OptionSpec* spec_of_variable(std::string_view variable) {
  const auto options = all_options();
  const auto spec = std::ranges::find(options, variable, &OptionSpec::variable);
  return variable.empty() || spec == options.end() ? nullptr : &*spec;
}

/// True for the DUCK_* variables that are valid in a service file.
bool is_for_names(std::string_view variable) {
  const OptionSpec* const spec = spec_of_variable(variable);
  const Scope scope = spec == nullptr ? Scope::none : spec->setting.scope;
  return scope != Scope::none && scope != Scope::node;
}

constexpr std::string_view duck_prefix = "DUCK_";

/// The keys that define what a service runs. A file needs exactly one of them.
constexpr std::array<std::string_view, 3> words{"CMD", "UNIT", "HOLD"};

/// The setting that the user probably meant by `typed`: DUCK_VIP for VIP, VPI or DUCKVIP, and CMD
/// for DUCK_CMD. Empty: there is no close match.
std::string setting_meant_by(std::string_view typed) {
  std::vector<std::string_view> known{words.begin(), words.end()};
  known.insert(known.end(), {"DUCK_CMD", "DUCK_UNIT", "DUCK_HOLD"});
  for (const OptionSpec& it : all_options()) {
    if (!is_for_names(it.variable)) continue;
    known.push_back(it.variable);
    known.push_back(it.variable.substr(duck_prefix.size()));
  }
  std::string meant{closest_match(typed, known)};
  if (meant.starts_with(duck_prefix)) meant.erase(0, duck_prefix.size());
  const bool is_whole = meant.empty() || std::ranges::find(words, meant) != words.end();
  return is_whole ? meant : std::string{duck_prefix} + meant;
}

/// Explains why a setting is ignored in a service file, and how to fix it. The fix is not applied
/// automatically: the service might have been running without the setting for a long time, and a
/// wrong address or check would take it down.
std::string why_ignored_here(const std::string& key, std::string_view value) {
  if (spec_of_variable(key) != nullptr) {
    return "ignoring " + key + ": it is a node setting and has no effect on a service";
  }
  if (key == "USER" || key == "GROUP") {
    return "ignoring " + key + ": the command runs as the user of its systemd unit";
  }
  // The line might have been copied from a unit file: Environment=DUCK_VIP=10.0.0.7@eth0
  const std::string inner = wire::to_upper(value.substr(0, value.find('=')));
  const std::string meant = setting_meant_by(key == "ENVIRONMENT" ? inner : key);
  if (!key.starts_with(duck_prefix)) {
    // Anyone can read this warning, and the "key" might be a Base64 password from a wrapped
    // command.
    if (meant.empty() && value.find_first_not_of('=') == std::string_view::npos)
      return "ignoring this line: it is not a setting; to continue a line, end it with a backslash";
    return "ignoring unknown setting " + key +
           (meant.empty() ? "" : " (did you mean " + meant + "?)") +
           "; to pass an environment variable to the command, set it with "
           "`systemctl edit duckduckgoose@NAME`";
  }
  return Environment::UnknownVariable{key, meant}.warning();
}

/// The warning about an invalid value that does not stop the runner. Empty: there is none.
std::string why_value_is_ignored(const std::string& key, const std::string& value) {
  const auto work =
      read_workload_fields(Values{{}, Environment{Environment::Variables{{key, value}}}});
  return work && !work->warnings.empty() ? work->warnings.front().public_text : "";
}

std::string why_repeated(const std::string& key) {
  const bool is_list = key == "UNIT" || key == spec_of(Opt::vip).variable;
  return key + " is set more than once, so the earlier value is ignored; " +
         (is_list ? "list all values on one line, separated by commas" : "keep only one line");
}

/// True if a shell runs the value of this setting.
bool is_command(std::string_view key) {
  const OptionSpec* const spec = spec_of_variable(key);
  return key == "CMD" || (spec != nullptr && spec->setting.syntax == Syntax::shell);
}

constexpr std::string_view example = "CMD=/usr/local/bin/worker";

struct Assignment {
  std::string key;  ///< In upper case, with '-' replaced by '_'.
  std::string value;
  std::string variable;  ///< The key in its original case, because curl needs https_proxy.
};

/// Parses one line. None: the line is not an assignment.
std::optional<Assignment> setting_in(std::string_view line) {
  if (line.starts_with("export ") || line.starts_with("export\t")) line = trimmed(line.substr(7));
  const auto parts = split_key_value(line);
  if (!parts) return std::nullopt;
  std::string variable{trimmed(parts->first)};
  std::ranges::replace(variable, '-', '_');
  std::string key = wire::to_upper(variable);
  if (!is_alnum_or(key, "_")) return std::nullopt;
  std::string value = unquoted(without_comment(trimmed(parts->second), is_command(key)));
  return Assignment{std::move(key), std::move(value), std::move(variable)};
}

bool is_foreign_variable(std::string_view key) {
  return !key.starts_with(duck_prefix) && std::ranges::find(words, key) == words.end();
}

/// A store is unlikely to need a variable with this name, so the user probably meant a setting.
bool looks_like_setting(const std::string& key) {
  return key == "USER" || key == "GROUP" || key == "ENVIRONMENT" || key == "KILLMODE" ||
         is_for_names(std::string{duck_prefix} + key);
}

StoreConfig store_in_service_file(std::string_view text) {
  StoreConfig store;
  for (const auto& [number, line] : lines_of(text)) {
    const auto setting = setting_in(line);
    if (!setting) continue;
    if (setting->key == spec_of(Opt::elector).variable) store.location = setting->value;
    if (setting->key == spec_of(Opt::lease).variable) store.lease = setting->value;
    if (is_foreign_variable(setting->key)) store.variables[setting->variable] = setting->value;
  }
  return store.location.empty() ? StoreConfig{} : store;
}

std::string cannot_be_read(const std::string& path, int error) {
  const std::string why = error == 0        ? "not a regular file"
                          : error == EACCES ? "permission denied"
                                            : std::generic_category().message(error);
  return "cannot read " + path + " (" + why + ")";
}

/// A file whose lines end only in carriage returns must be rejected, because the generator would
/// not find and guard its units.
bool has_only_carriage_returns(std::string_view text) {
  text = text.substr(0, text.find_last_not_of(" \t\r\n") + 1);
  return !text.contains('\n') && trimmed(text).contains('\r');
}

Expected<ServiceFile> parse_whole_file(const os::TextFile& file, const std::string& path) {
  if (wire::encoding_of(file.text) == wire::Encoding::utf16)
    return refuse(exit_code::configuration, wire::utf16_error(path));
  if (file.text.contains('\0'))
    return refuse(exit_code::configuration, "{} is not a text file: it contains a zero byte", path);
  if (has_only_carriage_returns(file.text)) {
    return refuse(exit_code::configuration,
                  "{} uses carriage returns (CR) as line ends; save it with Unix line ends (LF)",
                  path);
  }
  if (!file.is_truncated) return parse_service_file(file.text, path);
  return refuse(exit_code::configuration,
                "{} is larger than 1 MiB; it should contain only a few lines, such as {}", path,
                example);
}

bool is_mount(std::string_view unit) {
  return unit.ends_with(".mount") || unit.ends_with(".automount");
}

/// Completes a unit name as systemctl(1) does: "nginx" becomes nginx.service. Empty: the name is
/// not valid for a service.
std::string unit_of(const std::string& value) {
  if (!is_alnum_or(value, ":-_.\\@") || value.front() == '-' || is_mount(value)) return {};
  return value.ends_with(".service") ? value : value + ".service";
}

/// Strips the trailing comment that without_comment() leaves to the shell.
std::string_view without_shell_comment(std::string_view command) {
  char quote = 0;
  for (std::size_t i = 0; i + 1 < command.size(); ++i) {
    const char it = command[i];
    if (it == '\\' && quote != '\'') {
      ++i;
    } else if (quote != 0) {
      if (it == quote) quote = 0;
    } else if (it == '"' || it == '\'') {
      quote = it;
    } else if (blanks.contains(it) && command[i + 1] == '#') {
      return trimmed(command.substr(0, i));
    }
  }
  return command;
}

/// The file's settings, except for UNIT, in a form that can be compared.
Environment::Variables effective_settings(const ServiceFile& file) {
  Environment::Variables all = file.external_store.variables;
  all["CMD"] = without_shell_comment(file.command);
  for (const auto& [key, value] : file.settings) {
    if (!value.empty()) all[key] = is_command(key) ? without_shell_comment(value) : value;
  }
  return all;
}

}  // namespace

std::string value_in_service_file(std::string_view text, std::string_view key) {
  std::string value;
  for (const auto& [number, line] : lines_of(text)) {
    const auto setting = setting_in(line);
    if (setting && setting->key == key) value = setting->value;
  }
  return value;
}

std::expected<std::vector<std::string>, std::string> parse_units(std::string_view value) {
  constexpr std::size_t units_max = 32;
  std::vector<std::string> units;
  for (const std::string& word : wire::split_list(value)) {
    if (is_mount(word)) {
      return std::unexpected(
          "mount units are not supported because duckduckgoose cannot stop a hung machine from "
          "writing to a shared disk; keep the data on each machine, or on a network share that is "
          "always mounted on all machines");
    }
    std::string unit = unit_of(word);
    if (unit.empty()) {
      return std::unexpected(
          "expected one or more systemd services separated by commas, such as "
          "redis.service,nginx.service");
    }
    if (std::ranges::find(units, unit) != units.end()) {
      return std::unexpected(unit + " is listed twice");
    }
    if (units.size() == units_max) {
      return std::unexpected(fmt::format("a service can have at most {} units", units_max));
    }
    units.push_back(std::move(unit));
  }
  return units;
}

std::vector<std::string> units_in_service_file(std::string_view text) {
  // The runner rejects a file in UTF-16, but its units must stay guarded, or they would start at
  // boot. Unit names are ASCII, so it is enough to drop the bytes that UTF-8 text never contains.
  std::string plain{text};
  std::erase_if(plain, [](char it) { return it == '\0' || it == '\xfe' || it == '\xff'; });
  std::vector<std::string> units;
  for (const std::string& word : wire::split_list(value_in_service_file(plain, "UNIT"))) {
    if (word.starts_with('#') || word.starts_with(';')) break;  // a comment might mention any unit
    std::string unit = unit_of(word);
    if (unit.empty() || std::ranges::find(units, unit) != units.end()) continue;
    units.push_back(std::move(unit));
  }
  return units;
}

std::map<std::string, std::string> service_file_texts() {
  std::map<std::string, std::string> texts;
  std::error_code error;
  for (const auto& it : std::filesystem::directory_iterator{names_directory, error}) {
    const std::string name = it.path().filename();
    if (!names::is_valid_name(name) || !it.is_regular_file(error)) continue;
    texts[name] = os::read_or_empty(it.path(), os::settings_bytes_max);
  }
  return texts;
}

Expected<ServiceFile> parse_service_file(std::string_view text, const std::string& path) {
  constexpr std::size_t warnings_max = 100;
  ServiceFile file;
  file.path = path;
  file.external_store = store_in_service_file(text);
  std::optional<std::string> command;
  bool only_holds = false;
  std::set<std::string> known;
  for (const auto& [number, line] : lines_of(text)) {
    const std::string place = "line " + std::to_string(number) + " of " + path;
    const auto setting = setting_in(line);
    if (!setting) {
      return refuse(exit_code::configuration,
                    "{}: invalid line starting with {}: expected a setting such as {}", place,
                    wire::quoted(line.substr(0, line.find(' '))), example);
    }
    const auto& [key, value, variable] = *setting;
    const bool is_for_script = file.external_store.variables.contains(variable);
    const bool may_warn = file.warnings.size() < warnings_max;
    if (!known.insert(is_for_script ? variable : key).second && may_warn) {
      file.warnings.push_back(place + ": " + why_repeated(key));
    }
    if (key == "CMD") {
      command = value;
    } else if (key == "UNIT") {
      auto units = parse_units(value);
      if (!units) {
        return refuse(exit_code::configuration, "{}: invalid UNIT {}: {}", place,
                      wire::quoted(value), units.error());
      }
      file.units = *std::move(units);
    } else if (key == "HOLD") {
      const auto holds = value.empty() ? false : parse_bool(value);
      if (!holds) {
        return refuse(exit_code::configuration, "{}: invalid HOLD {}: expected yes or no", place,
                      wire::quoted(value));
      }
      only_holds = *holds;
    } else if (is_for_names(key)) {
      const std::string why = why_value_is_ignored(key, value);
      file.settings[key] = why.empty() ? value : "";
      if (!why.empty() && may_warn) file.warnings.push_back(fmt::format("{}: {}", place, why));
    } else if (may_warn && (!is_for_script || looks_like_setting(key))) {
      file.warnings.push_back(place + ": " + why_ignored_here(key, value));
    }
  }
  const bool has_command = command && !trimmed(*command).empty();
  const int kinds = int{has_command} + int{!file.units.empty()} + int{only_holds};
  if (kinds > 1) {
    return refuse(exit_code::configuration,
                  "{} sets more than one of CMD, UNIT and HOLD=yes; keep only one of them", path);
  }
  if (kinds == 0) {
    // The ignored line might be a misspelt CMD, or an ExecStart= copied from a unit.
    const std::string ignored = file.warnings.empty() ? "" : "; " + file.warnings.front();
    return refuse(
        exit_code::configuration,
        "{} does not define what to run; set {} for a command, UNIT=nginx.service for a "
        "systemd unit, or HOLD=yes for a service without a program, such as a virtual IP{}",
        path, example, ignored);
  }
  file.command = command.value_or("");
  return file;
}

Expected<ServiceFile> read_service_file_for(const std::string& name, const std::string& directory) {
  const std::string path = directory + "/" + name;
  const auto file = os::read_text_file(path, os::settings_bytes_max);
  if (!file) {
    return refuse(exit_code::configuration,
                  "no command to run for {}: {}; add a line such as {} to that file, or specify a "
                  "command after --; a runner beside an application needs --health instead",
                  name, cannot_be_read(path, file.error()), example);
  }
  return parse_whole_file(*file, path);
}

Expected<ServiceFile> read_service_file(const std::string& path) {
  const auto file = os::read_text_file(path, os::settings_bytes_max);
  if (!file) return refuse(exit_code::configuration, cannot_be_read(path, file.error()));
  return parse_whole_file(*file, path);
}

std::string changed_file_warning(const ServiceFile& loaded) {
  const std::string fails = ", so the runner will fail at its next start; ";
  const auto text = os::read_text_file(loaded.path, os::settings_bytes_max);
  if (!text) return cannot_be_read(loaded.path, text.error()) + fails + "restore the file";
  const auto file = parse_whole_file(*text, loaded.path);
  // A mistyped setting is ignored, so it shows only as a new warning.
  if (file && file->units == loaded.units && file->warnings.size() <= loaded.warnings.size() &&
      effective_settings(*file) == effective_settings(loaded))
    return {};
  if (!file || !read_workload_fields(Values{{}, Environment{file->settings}}))
    return loaded.path + " is invalid" + fails + "run `duckduckgoose validate`";
  return "the settings in " + loaded.path +
         " have changed since the runner started; run `duckduckgoose validate`, then restart the "
         "runner to apply them";
}

std::expected<StoreConfig, std::string> read_trusted_store(const std::string& name,
                                                           const std::string& directory) {
  const std::string path = directory + "/" + name;
  const auto file = os::read_text_file(path, os::settings_bytes_max);
  if (!file && file.error() == EACCES) {
    return std::unexpected(cannot_be_read(path, EACCES) +
                           "; if the service uses an external store, retry with sudo");
  }
  if (!file || file->is_truncated) return StoreConfig{};
  if (wire::encoding_of(file->text) == wire::Encoding::utf16)
    return std::unexpected(wire::utf16_error(path));
  StoreConfig store = store_in_service_file(file->text);
  if (!store.location.empty() && !file->is_trusted) {
    return std::unexpected(
        path +
        " can be modified by another user, so its DUCK_ELECTOR setting was ignored for security "
        "reasons; run this command as that user, or specify the external store with --elector");
  }
  // The caller's working directory might be world-writable.
  if (store.location.starts_with("script:") && !store.location.starts_with("script:/")) {
    return std::unexpected(path + " has a relative path in DUCK_ELECTOR; use an absolute path");
  }
  return store;
}

}  // namespace duckduckgoose::config
