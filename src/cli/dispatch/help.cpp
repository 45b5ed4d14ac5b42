#include "cli/dispatch/dispatch.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <ranges>
#include <vector>

#include "cli/base/terminal.hpp"
#include "cli/commands/commands.hpp"

// packaging/manual.awk, packaging/texts.sh and tests/support/help_text.py parse this layout.
namespace duckduckgoose::cli {
namespace {

constexpr std::size_t help_columns = 80;
/// A term wider than this pushes only its own summary to the right, so that the other summaries do
/// not lose space.
constexpr std::size_t term_width_max = 24;

std::string wrapped(std::string_view line, std::size_t indent) {
  std::string text;
  for (const std::string& part : wrap_line(line, help_columns, indent)) text += part + "\n";
  return text;
}

/// Puts `prefix` before each line of `text`.
std::string prefixed(std::string_view prefix, std::string_view text) {
  std::string result;
  for (const auto line : std::views::split(text, '\n')) {
    result += fmt::format("{}{}\n", prefix, std::string_view{line});
  }
  return result;
}

std::string summary_row(std::string_view term, std::size_t width, std::string_view summary) {
  return fmt::format("  {:{}}  {}\n", term, width, summary);
}

std::string arguments_of(const Command& command) {
  std::string text;
  for (const Argument& it : command.arguments) {
    const std::string name{it.name};
    text += it.is_optional ? " [" + name + "]" : " " + name;
  }
  return text;
}

std::string usage_section(const Command& command) {
  std::string text = "Usage: " + full_name(command) + arguments_of(command);
  if (!command.options.empty()) text += " [OPTIONS]";
  if (command.takes_program) text += " -- CMD [ARGS]";
  if (command.name.empty()) text += "\n       duckduckgoose COMMAND [OPTIONS]";
  return text + "\n\n";
}

std::string description_section(const Command& command) {
  std::string text;
  for (const auto part : std::views::split(command.details, '\n')) {
    const std::string_view line{part};
    // The continuation lines of a list entry are aligned with its second column.
    text += wrapped(line, line.starts_with(' ') ? line.rfind("  ") + 2 : 0);
  }
  const auto has_variable = [](Opt opt) { return !spec_of(opt).variable.empty(); };
  if (std::ranges::any_of(command.options, has_variable)) {
    text += "\nAn option overrides its environment variable, which overrides the default.\n";
  }
  return text;
}

std::string command_sections() {
  constexpr std::size_t width = 18;
  std::string text;
  std::string_view group;
  for (const Command& command : all_commands()) {
    if (command.name.empty()) continue;
    if (command.group != group) text += fmt::format("\n{} commands:\n", command.group);
    group = command.group;
    std::string term = std::string{command.name} + arguments_of(command);
    if (command.takes_program) term += " -- CMD";
    if (term.size() > width) term = command.name;  // Its own help shows the arguments.
    text += summary_row(term, width, command.summary);
  }
  return text;
}

std::string term_of(Opt opt) {
  const OptionSpec& spec = spec_of(opt);
  std::string term{spec.flag};
  if (!spec.short_flag.empty()) term = std::string{spec.short_flag} + ", " + term;
  if (spec.has_value()) term += " " + std::string{spec.value};
  return term;
}

std::string option_details(const Command& command, Opt opt) {
  const OptionSpec& spec = spec_of(opt);
  const std::string indent(6, ' ');
  std::string text = "  " + term_of(opt) + "\n";
  const auto add = [&](const std::string& line) { text += wrapped(indent + line, indent.size()); };
  add(fmt::format("{}.{}{}", spec.summary, spec.details.empty() ? "" : " ", spec.details));
  if (opt == Opt::timeout) {
    add(fmt::format("Default: {}s", command.timeout / std::chrono::seconds{1}));
  }
  if (const std::string it = config::default_of(spec); !it.empty()) add("Default: " + it);
  if (!spec.variable.empty()) add(fmt::format("Environment: {}", spec.variable));
  return text;
}

std::string option_sections(const Command& command, HelpStyle style) {
  std::size_t width = 0;
  for (const Opt opt : options_of(command)) {
    width = std::max(width, std::min(term_of(opt).size(), term_width_max));
  }
  std::string text;
  for (const OptionGroup& group : option_groups_of(command)) {
    text += fmt::format("\n{}:\n", group.title);
    for (const Opt opt : group.options) {
      if (style == HelpStyle::summary) {
        text += summary_row(term_of(opt), width, spec_of(opt).summary);
      } else {
        text += (opt == group.options.front() ? "" : "\n") + option_details(command, opt);
      }
    }
  }
  return text;
}

std::string example_section(const Command& command) {
  std::string text = "\nExamples:";
  for (const config::Example& example : command.examples) {
    text += "\n" + prefixed("  # ", example.description) + prefixed("  ", example.line);
  }
  return text;
}

std::string exit_code_section() {
  std::string text = "\nExit codes:\n";
  const auto add = [&text](int code, std::string_view meaning, std::string_view suffix = "") {
    text += summary_row(fmt::format("{}{}", code, suffix), 5, meaning);
  };
  add(exit_code::success, "Success, or the answer is yes");
  add(exit_code::no, "The answer is no");
  add(exit_code::usage, "Invalid command line");
  add(exit_code::no_node, "No node responded");
  add(exit_code::system, "Operating system error");
  add(exit_code::in_use, "The data directory or the port is in use");
  add(exit_code::disk, "A disk read or write failed");
  add(exit_code::try_again, "There is no goose, or the request timed out; try again");
  add(exit_code::protocol, "Incompatible protocol");
  add(exit_code::unauthorised, "Not authorised");
  add(exit_code::configuration, "Invalid configuration or corrupt state file");
  add(exit_code::not_executable, "CMD is not executable, as in a shell");
  add(exit_code::not_found, "CMD was not found, as in a shell");
  add(exit_code::signalled, "Terminated by signal n, as in a shell", "+n");
  return text;
}

}  // namespace

std::string help_text(const Command& command, HelpStyle style) {
  const bool is_top_level = command.name.empty();
  const std::string lists =
      (is_top_level ? command_sections() : "") + option_sections(command, style);
  if (style == HelpStyle::summary) {
    return fmt::format("{}{}.\n{}\nRun `{} --help` for details and examples.\n",
                       usage_section(command), command.summary, lists, full_name(command));
  }
  return usage_section(command) + description_section(command) + lists + example_section(command) +
         (is_top_level ? exit_code_section() : "");
}

Expected<int> run_help(const ParsedCommand& call) {
  // The parser accepts the same spellings, and gives the same hints, as for `COMMAND --help`.
  std::vector<std::string> args{"--help"};
  if (!call.arguments.front().empty()) args.insert(args.begin(), call.arguments.front());
  const auto topic = parse(args, call.values.environment());
  if (!topic) return std::unexpected(topic.error());
  std::fputs(help_text(topic->command, HelpStyle::details).c_str(), stdout);
  return exit_code::success;
}

}  // namespace duckduckgoose::cli
