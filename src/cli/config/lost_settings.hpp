#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "cli/args/command.hpp"

/// Explains why settings did not reach the node. Each of three machines would else found a cluster
/// alone, and have a goose of its own.
namespace duckduckgoose::cli {

/// The lines of this file are the environment of the service: EnvironmentFile= of its unit.
inline constexpr std::string_view settings_file = "/etc/default/duckduckgoose";

/// Why systemd ignores settings in `text`, which is the content of `settings_file`. Empty: it does
/// not. With an option, such as "JOIN", only this setting counts.
[[nodiscard]] std::string why_ignored(std::string_view text, std::string_view option = "");

/// The same for `settings_file` on this machine. Empty also if this process is no service.
[[nodiscard]] std::string why_lines_are_ignored(const Environment& environment,
                                                std::string_view option = "");

/// Why a DUCK_JOIN that somebody has written did not arrive: it is misspelt, or systemd ignores its
/// line. The message ends with a full stop or a question mark. None: no DUCK_JOIN is lost.
[[nodiscard]] std::optional<std::string> why_join_is_lost(const Environment& environment);

/// For a node that belongs to a cluster which no setting names: why that may be, and what to write.
[[nodiscard]] std::string how_to_name_cluster(const Environment& environment);

/// Says all that for a node that is about to start, and which other settings have no effect.
void warn_of_ignored_settings(const ParsedCommand& call);

}  // namespace duckduckgoose::cli
