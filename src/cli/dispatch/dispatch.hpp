#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cli/base/vocabulary.hpp"

/// Turns a command line into a command: the command table, the parser, the help and the shell
/// completions.
namespace duckduckgoose::cli {

/// All commands. The first one has no name and runs a node.
[[nodiscard]] std::span<const Command> all_commands();

/// The command with this name. Null: there is none.
[[nodiscard]] const Command* find_command(std::string_view name);

/// A hint for when the first word is not a command. It suggests a command with a similar name, or
/// our equivalent of another tool's command. Empty: there is no match, or a wrong guess would be
/// dangerous.
[[nodiscard]] std::string suggest_command(const std::vector<std::string>& args);

/// All options of the command, including --help.
[[nodiscard]] std::vector<Opt> options_of(const Command& command);

/// Options that the help lists under one heading.
struct OptionGroup {
  std::string_view title{};  ///< The heading, which must end in "options" or be "Options".
  std::vector<Opt> options{};
};

/// The options of options_of(), grouped by task. Each option is in exactly one group.
[[nodiscard]] std::vector<OptionGroup> option_groups_of(const Command& command);

/// How a user types the command: "duckduckgoose remove".
[[nodiscard]] std::string full_name(const Command& command);

/// Parses a command line, excluding the program name. An error has exit code 2 and says what is
/// wrong, what the user might have meant, and where to read more.
[[nodiscard]] Expected<ParsedCommand> parse(const std::vector<std::string>& args,
                                            const Environment& environment);

/// The help for a command, at most 80 columns wide. The help for the unnamed command also lists all
/// other commands.
[[nodiscard]] std::string help_text(const Command& command, HelpStyle style);

/// The completion script for "bash", "zsh" or "fish", generated from the command table. None: the
/// shell is not supported.
[[nodiscard]] std::optional<std::string> completion_script(std::string_view shell);

}  // namespace duckduckgoose::cli
