#include "cli/dispatch/dispatch.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/commands/commands.hpp"
#include "wire/error.hpp"

namespace duckduckgoose::cli {
namespace {

std::string flags_of(const Command& command) {
  std::vector<std::string_view> flags;
  for (const Opt opt : options_of(command)) flags.push_back(spec_of(opt).flag);
  return fmt::format("{}", fmt::join(flags, " "));
}

/// The values to offer for an argument, separated by spaces.
std::string choices_for(const Argument& argument) {
  if (argument.name != "COMMAND") return std::string{argument.choices};
  std::vector<std::string_view> names;
  for (const Command& it : all_commands().subspan(1)) names.push_back(it.name);
  return fmt::format("{}", fmt::join(names, " "));
}

/// Makes the text safe to put in single quotes.
std::string without_apostrophes(std::string_view text) {
  std::string rest{text};
  std::erase(rest, '\'');
  return rest;
}

std::string bash_script() {
  std::string without_words;
  std::string values;
  for (const OptionSpec& spec : config::all_options()) {
    if (!spec.has_value()) continue;
    std::string pattern{spec.flag};
    if (!spec.short_flag.empty()) pattern += "|" + std::string{spec.short_flag};
    const std::string how = spec.opt == Opt::data          ? "-d"
                            : spec.opt == Opt::secret_file ? "-f"
                            : spec.choices.empty()         ? ""
                                                           : fmt::format("-W '{}'", spec.choices);
    if (how.empty()) {
      without_words += (without_words.empty() ? "" : "|") + pattern;
    } else {
      values +=
          fmt::format("    {}) COMPREPLY=($(compgen {} -- \"$word\")); return ;;\n", pattern, how);
    }
  }
  values += "    " + without_words + ") return ;;\n";
  std::string commands;
  std::string names;
  for (const Command& command : all_commands()) {
    if (command.name.empty()) continue;
    names += " " + std::string{command.name};
    std::string words = flags_of(command);
    for (const Argument& it : command.arguments) {
      if (const auto choices = choices_for(it); !choices.empty()) words += " " + choices;
    }
    const bool takes_files = std::ranges::any_of(command.arguments, &Argument::is_file_list);
    commands += fmt::format("    {}) words='{}'{} ;;\n", command.name, words,
                            takes_files ? "; compopt -o default 2>/dev/null" : "");
  }
  const Command& node = *find_command("");
  commands += "    *) words='" + flags_of(node) + "'\n       (( COMP_CWORD == 1 )) && words+='" +
              names + "' ;;\n";
  return "# bash completion for duckduckgoose\n"
         "_duckduckgoose() {\n"
         "  local word=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD-1]} words\n"
         "  COMPREPLY=()\n"
         "  case $before in\n" +
         values +
         "  esac\n"
         "  case ${COMP_WORDS[1]} in\n" +
         commands +
         "  esac\n"
         "  COMPREPLY=($(compgen -W \"$words\" -- \"$word\"))\n"
         "}\n"
         "complete -F _duckduckgoose duckduckgoose\n";
}

/// One option for _arguments; see zshcompsys(1).
std::string zsh_option(const OptionSpec& spec) {
  std::string summary;
  for (const char c : without_apostrophes(spec.summary)) {
    if (c == '[' || c == ']' || c == ':') summary += '\\';
    summary += c;
  }
  std::string text = "'" + std::string{spec.flag} + "[" + summary + "]";
  if (spec.has_value()) {
    text += ":" + without_apostrophes(spec.flag.substr(2)) + ":";
    if (spec.opt == Opt::data) text += "_files -/";
    if (spec.opt == Opt::secret_file) text += "_files";
    if (!spec.choices.empty()) text += "(" + std::string{spec.choices} + ")";
  }
  return text + "'";
}

std::string zsh_arguments(const Command& command) {
  std::string text = "_arguments";
  for (const Opt opt : options_of(command)) text += " \\\n        " + zsh_option(spec_of(opt));
  for (std::size_t place = 0; place < command.arguments.size(); ++place) {
    const Argument& it = command.arguments[place];
    text += it.is_file_list
                ? " \\\n        '*:FILE:_files'"
                : fmt::format(" \\\n        '{}:{}:({})'", place + 1, it.name, choices_for(it));
  }
  return text;
}

std::string zsh_script() {
  std::string described;
  std::string cases;
  for (const Command& command : all_commands()) {
    if (command.name.empty()) continue;
    described += fmt::format("    '{}:{}'\n", command.name, without_apostrophes(command.summary));
    cases += "    " + std::string{command.name} + ")\n      shift words; (( CURRENT-- ))\n      " +
             zsh_arguments(command) + " ;;\n";
  }
  return "#compdef duckduckgoose\n"
         "_duckduckgoose() {\n"
         "  local -a commands=(\n" +
         described +
         "  )\n"
         "  (( CURRENT == 2 )) && _describe command commands\n"
         "  case $words[2] in\n" +
         cases + "    *)\n      " + zsh_arguments(*find_command("")) +
         " ;;\n"
         "  esac\n"
         "}\n"
         "if [[ $funcstack[1] == _duckduckgoose ]]; then _duckduckgoose \"$@\"; "
         "else compdef _duckduckgoose duckduckgoose; fi\n";
}

std::string fish_script() {
  const std::string begin = "complete -c duckduckgoose";
  std::string text = "# fish completion for duckduckgoose\n" + begin + " -f\n";
  for (const Command& command : all_commands()) {
    const std::string name{command.name};
    if (!name.empty()) {
      text += fmt::format("{} -n __fish_use_subcommand -a {} -d '{}'\n", begin, name,
                          without_apostrophes(command.summary));
    }
    const std::string when = name.empty() ? " -n __fish_use_subcommand"
                                          : " -n '__fish_seen_subcommand_from " + name + "'";
    for (const Opt opt : options_of(command)) {
      const OptionSpec& spec = spec_of(opt);
      text += begin + when + " -l " + std::string{spec.flag.substr(2)};
      if (!spec.short_flag.empty()) text += " -s " + std::string{spec.short_flag.substr(1)};
      if (spec.has_value()) text += " -r";
      if (!spec.choices.empty()) text += " -a '" + std::string{spec.choices} + "'";
      if (spec.opt == Opt::data) text += " -a '(__fish_complete_directories)'";
      if (spec.opt == Opt::secret_file) text += " -F";
      text += " -d '" + without_apostrophes(spec.summary) + "'\n";
    }
    for (const Argument& it : command.arguments) {
      const std::string choices = choices_for(it);
      if (it.is_file_list) text += fmt::format("{}{} -F\n", begin, when);
      if (!choices.empty()) text += fmt::format("{}{} -a '{}'\n", begin, when, choices);
    }
  }
  return text;
}

}  // namespace

std::optional<std::string> completion_script(std::string_view shell) {
  if (shell == "bash") return bash_script();
  if (shell == "zsh") return zsh_script();
  if (shell == "fish") return fish_script();
  return std::nullopt;
}

Expected<int> run_completion(const ParsedCommand& call) {
  auto script = completion_script(call.arguments.front());
  if (!script) {
    return refuse(exit_code::usage, "unsupported shell {}: expected bash, zsh or fish",
                  wire::quoted(call.arguments.front()));
  }
  std::fputs(script->c_str(), stdout);
  return exit_code::success;
}

}  // namespace duckduckgoose::cli
