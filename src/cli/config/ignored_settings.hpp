#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/args/command.hpp"

/// Explains why settings in /etc/default/duckduckgoose did not reach the node. If DUCK_JOIN got
/// lost unnoticed, each of three machines would found a cluster alone, and have a goose of its own.
namespace duckduckgoose::cli {

/// The settings of the installed node: the EnvironmentFile= of its systemd unit.
inline constexpr std::string_view settings_file = "/etc/default/duckduckgoose";

/// Says why systemd ignores a setting in `text`, which is the content of `settings_file`. Empty:
/// systemd ignores none. With an `option`, such as "JOIN", only lines that mean this setting count.
[[nodiscard]] std::string why_ignored(std::string_view text, std::string_view option = "",
                                      std::string_view path = settings_file);

/// Says why systemd ignores a setting in this machine's `settings_file`, as why_ignored() does. The
/// result is also empty if this process does not run as the systemd service, because only the
/// service reads that file.
[[nodiscard]] std::string why_lines_are_ignored(const Environment& environment,
                                                std::string_view option = "",
                                                std::string_view path = settings_file);

/// Explains why a DUCK_JOIN that the user has written did not reach this process: the variable is
/// misspelt, or systemd ignores its line. The message ends with a full stop or a question mark.
/// None: there is no sign of such a DUCK_JOIN.
[[nodiscard]] std::optional<std::string> why_join_is_lost(const Environment& environment);

/// The advice to print if a node needs other nodes but has no DUCK_JOIN. It says why the setting
/// may not have reached the process, and what to write.
[[nodiscard]] std::string how_to_name_cluster(const Environment& environment);

/// One warning for each setting of a node that has no effect: unknown variables, lines that systemd
/// ignores, and placeholders that nothing has replaced.
[[nodiscard]] std::vector<std::string> ignored_settings(const Values& values,
                                                        std::string_view path = settings_file);
/// Reports ignored_settings() before a node starts.
void warn_of_ignored_settings(const ParsedCommand& call);

/// The variables that systemd reads from an EnvironmentFile= with this text (systemd.exec(5)).
[[nodiscard]] Environment::Variables variables_in_environment_file(std::string_view text);

/// True if `text`, the content of a configuration file, sets the environment variable to `value`.
/// Quotes, backslashes and spaces are not compared, because systemd and shells remove some of them.
[[nodiscard]] bool sets_variable(std::string_view text, std::string_view variable,
                                 std::string_view value);

/// The warning about the environment variables in `call` that the runner of the service `name`
/// ignores. `used` has the values that the runner uses. Variables from the configuration file of
/// the node, whose systemd unit is `node_unit`, are left out. None: no variable is left.
[[nodiscard]] std::optional<std::string> ignored_variables_warning(const ParsedCommand& call,
                                                                   const Values& used,
                                                                   const std::string& name,
                                                                   const std::string& node_unit);

}  // namespace duckduckgoose::cli
