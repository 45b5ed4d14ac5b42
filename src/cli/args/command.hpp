#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"
#include "cli/args/cli_error.hpp"
#include "cli/args/option.hpp"
#include "cli/args/values.hpp"

namespace duckduckgoose::cli {

struct Command;

/// A parsed command line.
struct ParsedCommand {
  const Command& command;
  Values values;
  std::vector<std::string> arguments;  ///< At most as many as the command takes.
  std::vector<std::string> program;    ///< The words after `--`, unchanged.
  /// The words of main(), because os::show_as() writes to their memory.
  std::span<char* const> main_words{};
};

/// A command line, and what it does.
struct Example {
  std::string_view line{};
  std::string_view effect{};
};

/// An argument without a flag.
struct Argument {
  std::string_view name{};  ///< "NODE"
  /// The words to choose from, with blanks between them. Empty: any word.
  std::string_view words{};
  bool is_optional = false;  ///< If it is missing, its value is empty.
};

/// One command. The help, the completions and the dispatch are all made from these.
struct Command {
  std::string_view name{};  ///< "status". Empty: be a node.
  std::vector<Argument> arguments{};
  bool takes_program = false;  ///< It runs the program after `--`.
  std::string_view summary{};  ///< One line, for the list of commands.
  std::string_view details{};  ///< More help, with its line ends.
  std::vector<Opt> options{};  ///< Besides --help.
  std::vector<Example> examples{};
  Duration timeout{0};  ///< The default of --timeout, if the command has that option.
  Expected<int> (*run)(const ParsedCommand& call) = nullptr;

  [[nodiscard]] bool takes(Opt opt) const {
    return std::ranges::find(options, opt) != options.end();
  }
};

}  // namespace duckduckgoose::cli
