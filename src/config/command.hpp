#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"
#include "config/command_error.hpp"
#include "config/option.hpp"
#include "config/values.hpp"

namespace duckduckgoose::config {

struct Command;

/// The amount of help to print.
enum class HelpStyle : std::uint8_t {
  summary,  ///< `-h` prints one line per command or option.
  details,  ///< `--help` adds descriptions, defaults, environment variables and examples.
};

/// A parsed command line.
struct ParsedCommand {
  const Command& command;  ///< The entry in the table of commands.
  Values values;
  /// One string per entry of Command::arguments, in order. An omitted optional argument is empty.
  std::vector<std::string> arguments{};
  std::vector<std::string> program{};  ///< The words after `--`, unchanged.
  std::optional<HelpStyle> help{};  ///< The help to print instead of running the command, if any.
  /// The `argv` of main(). os::set_title() overwrites that memory to change the name that ps(1)
  /// shows for a child process.
  std::span<char* const> main_args{};
  bool has_dashes = false;  ///< The command line has `--`, even if no words follow it.
};

/// An example in a command's help.
struct Example {
  /// The command line, as a user types it. The help does not wrap it, because only the author knows
  /// where a backslash and a newline are safe.
  std::string_view line{};
  /// The comment above the command line. It is not wrapped either.
  std::string_view description{};
};

/// A positional argument of a command, such as NODE in `duckduckgoose remove NODE`.
struct Argument {
  std::string_view name{};  ///< The placeholder in the help, such as "NODE".
  /// Space-separated values for shell completion. Empty: none are offered.
  std::string_view choices{};
  bool is_optional = false;
  /// True if the argument, which must be the last one, takes any number of files. Each file gets
  /// its own entry in ParsedCommand::arguments.
  bool is_file_list = false;
};

/// One CLI command. The table of commands (dispatch/command_table.hpp) drives the help, the shell
/// completions and the dispatch.
struct Command {
  std::string_view name{};   ///< "status". Empty for the command that runs a node.
  std::string_view group{};  ///< The heading in the help: "Status" for "Status commands".
  std::vector<Argument> arguments{};
  bool takes_program = false;  ///< True if the command runs a program, which follows `--`.
  std::string_view summary{};  ///< One line for the command list in the help.
  /// The description for `--help`, which wraps each line. A line that starts with two spaces is a
  /// list entry, with two or more spaces between its term and its text.
  std::string_view details{};
  std::vector<Opt> options{};  ///< The options that the command takes, besides --help.
  std::vector<Example> examples{};
  Duration timeout{0};  ///< The default for --timeout, if the command takes it.
  /// Runs the command and returns the process's exit code.
  Expected<int> (*run)(const ParsedCommand& call) = nullptr;

  [[nodiscard]] bool takes(Opt opt) const {
    return std::ranges::find(options, opt) != options.end();
  }
};

}  // namespace duckduckgoose::config
