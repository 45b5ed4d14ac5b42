#include "cli/dispatch/dispatch.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace duckduckgoose::cli {
namespace {

constexpr std::size_t column_width_max = 24;  ///< A longer left side gets a line of its own.

using Entry = std::pair<std::string, std::string>;

/// Two columns. The left one is as wide as its longest entry.
std::string columns(const std::vector<Entry>& entries) {
  std::size_t width = 0;
  for (const auto& [left, right] : entries) {
    if (left.size() <= column_width_max) width = std::max(width, left.size());
  }
  std::string text;
  for (const auto& [left, right] : entries) {
    const std::size_t used = left.size() <= width ? left.size() : 0;
    text += "  " + left;
    if (used == 0) text += "\n  ";
    text += std::string(width - used + 2, ' ') + right + "\n";
  }
  return text;
}

Entry entry_of(const Command& command, Opt opt) {
  const OptionSpec& spec = spec_of(opt);
  std::string left{spec.flag};
  if (!spec.short_flag.empty()) left = std::string{spec.short_flag} + ", " + left;
  if (spec.has_value()) left += " " + std::string{spec.value};
  std::string right{spec.summary};
  if (opt == Opt::timeout) {
    right += " (" + std::to_string(command.timeout / std::chrono::seconds{1}) + "s)";
  } else if (!spec.default_text.empty()) {
    right += " (" + std::string{spec.default_text} + ")";
  }
  if (!spec.variable.empty()) right += " [" + std::string{spec.variable} + "]";
  return {std::move(left), std::move(right)};
}

std::string arguments_of(const Command& command) {
  std::string text;
  for (const Argument& it : command.arguments) {
    const std::string name{it.name};
    text += it.is_optional ? " [" + name + "]" : " " + name;
  }
  return text;
}

std::string usage_line(const Command& command) {
  std::string text = words_of(command) + arguments_of(command);
  if (!command.options.empty()) text += " [OPTIONS]";
  if (command.takes_program) text += " -- CMD [ARGS]";
  return text;
}

std::string list_of_commands() {
  std::vector<Entry> entries;
  for (const Command& command : all_commands()) {
    if (command.name.empty()) continue;
    std::string left = std::string{command.name} + arguments_of(command);
    if (command.takes_program) left += " -- CMD";
    if (left.size() > column_width_max) left = command.name;  // its own --help has the rest
    entries.emplace_back(std::move(left), command.summary);
  }
  return columns(entries);
}

std::string exit_codes() {
  return fmt::format(
      "  {} yes    {} no    {} usage    {} nobody answers    {} system error\n"
      "  {} data directory or port in use    {} disk refused\n"
      "  {} try again: no goose, or no answer in time    {} protocol    {} not authorised\n"
      "  {} configuration, or record damaged    {}, {}, {}+n as a shell: not executable, not "
      "found, signal n\n",
      exit_code::success, exit_code::no, exit_code::usage, exit_code::nobody, exit_code::system,
      exit_code::in_use, exit_code::disk, exit_code::try_again, exit_code::protocol,
      exit_code::unauthorised, exit_code::configuration, exit_code::not_executable,
      exit_code::not_found, exit_code::signalled);
}

}  // namespace

std::string help_text(const Command& command) {
  std::string text = "Usage: " + usage_line(command) + "\n";
  if (command.name.empty()) text += "       duckduckgoose COMMAND [OPTIONS]\n";
  text += "\n" + std::string{command.details} + "\n";
  if (command.name.empty())
    text += "\nCommands (each has a --help of its own):\n" + list_of_commands();

  std::vector<Entry> options;
  for (const Opt opt : options_of(command)) options.push_back(entry_of(command, opt));
  text += "\nOptions (each wins over its [VARIABLE], and that over the default in parentheses):\n" +
          columns(options);

  text += "\nExamples:\n";
  for (const Example& example : command.examples) {
    text += "  " + std::string{example.line} + "\n";
    if (!example.effect.empty()) text += "      " + std::string{example.effect} + "\n";
  }
  if (command.name.empty()) text += "\nExit codes:\n" + exit_codes();
  return text;
}

}  // namespace duckduckgoose::cli
