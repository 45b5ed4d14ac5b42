#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/command.hpp"

/// Explains why settings in /etc/default/duckduckgoose did not reach the node. If DUCK_JOIN were
/// silently dropped, each of three machines would bootstrap its own cluster and elect its own
/// goose.
namespace duckduckgoose::config {

/// The installed node's configuration file: the EnvironmentFile= of its systemd unit.
inline constexpr std::string_view settings_file = "/etc/default/duckduckgoose";

/// Explains why systemd ignores a setting in `text`, the contents of `settings_file`. Empty:
/// nothing is ignored. If `option` is given, such as "JOIN", only lines meant to set it are
/// checked.
[[nodiscard]] std::string why_ignored(std::string_view text, std::string_view option = "",
                                      std::string_view path = settings_file);

/// Applies why_ignored() to this machine's `settings_file`. The result is also empty if this
/// process is not running as the node's systemd unit, because only that unit reads the file.
[[nodiscard]] std::string why_ignored_locally(const Environment& environment,
                                              std::string_view option = "",
                                              std::string_view path = settings_file);

/// Explains why a DUCK_JOIN that the user set did not reach this process: the variable is misspelt,
/// or systemd ignores its line. The message ends with punctuation, so more text can follow. None:
/// there is no sign that the user tried to set it.
[[nodiscard]] std::optional<std::string> why_join_is_missing(const Environment& environment);

/// The advice to print when a node needs peers but has no DUCK_JOIN. It explains why the setting
/// might not have reached the process, and how to fix that.
[[nodiscard]] std::string join_advice(const Environment& environment);

/// One warning for each node setting that has no effect: unknown variables, lines that systemd
/// ignores, and unexpanded placeholders.
[[nodiscard]] std::vector<std::string> ignored_setting_warnings(
    const Values& values, std::string_view path = settings_file);
/// Reports ignored_setting_warnings() before a node starts.
void warn_of_ignored_settings(const ParsedCommand& call);

/// The variables that systemd reads from an EnvironmentFile= with this text (systemd.exec(5)).
[[nodiscard]] Environment::Variables variables_in_environment_file(std::string_view text);

/// True if `text`, the content of a configuration file, sets the environment variable to `value`.
/// Quotes, backslashes and spaces are not compared, because systemd and shells remove some of them.
[[nodiscard]] bool sets_variable(std::string_view text, std::string_view variable,
                                 std::string_view value);

/// A warning about the environment variables in `call` that the runner for service `name` ignores.
/// `used` holds the values that the runner does use. Variables from the node's configuration file
/// are left out; `node_unit` is the node's systemd unit. None: there is nothing to warn about.
[[nodiscard]] std::optional<std::string> ignored_variables_warning(const ParsedCommand& call,
                                                                   const Values& used,
                                                                   const std::string& name,
                                                                   const std::string& node_unit);

}  // namespace duckduckgoose::config
