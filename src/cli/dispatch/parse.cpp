#include "cli/dispatch/dispatch.hpp"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <deque>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

#include "config/did_you_mean.hpp"
#include "wire/address.hpp"
#include "wire/error.hpp"
#include "wire/input.hpp"

namespace duckduckgoose::cli {
namespace {

std::string see_help(const Command& command) { return "; see `" + full_name(command) + " --help`"; }

CommandError usage(std::string message) {
  return {.exit_code = exit_code::usage, .message = std::move(message)};
}

/// The length in bytes of the leading dashes of `word`, including the typographic dashes that chat
/// tools, wikis and word processors substitute for two hyphens.
std::size_t dashes_of(std::string_view word) {
  constexpr std::array<std::string_view, 8> long_dashes{"\u2014", "\u2015", "\u2043", "\u2500",
                                                        "\u2e3a", "\u2e3b", "\ufe58", "\ufe63"};
  std::size_t bytes = 0;
  while (bytes < word.size()) {
    const std::string_view next = word.substr(bytes, 3);
    const bool is_long = std::ranges::find(long_dashes, next) != long_dashes.end() ||
                         (next.size() == 3 && next.front() != '-' && wire::normalize(next) == "-");
    if (!is_long && next.front() != '-') break;
    bytes += is_long ? 3 : 1;
  }
  return bytes;
}

/// The flag to suggest for an option with typographic dashes. `typed` is the text after the dashes.
std::string flag_meant(const Command& command, std::string_view typed) {
  const std::string name = wire::normalize(typed.substr(0, typed.find('=')));
  std::vector<std::string_view> flags;
  std::string typed_flag = "--" + name;
  for (const Opt opt : options_of(command)) {
    const OptionSpec& spec = spec_of(opt);
    if (spec.flag.substr(2) == name) return std::string{spec.flag};
    flags.push_back(spec.flag);
    const bool is_short = !spec.short_flag.empty() && name.starts_with(spec.short_flag.substr(1));
    if (is_short) typed_flag = spec.short_flag;
  }
  const std::string_view meant = config::closest_match("--" + name, flags);
  return meant.empty() ? typed_flag : std::string{meant};
}

/// Chat tools, wikis and word processors mangle the dashes and quotes of a pasted command. An
/// option then arrives as an argument, and quoted text as several words.
std::optional<CommandError> word_processor_error(const Command& command,
                                                 const std::vector<std::string>& args) {
  bool is_text = false;  // Whether the word is the value of a free-text option.
  for (const std::string& word : args) {
    const std::size_t dashes = dashes_of(word);
    if (!is_text && word.find_first_not_of('-') < dashes) {
      return usage(wire::quoted(word) + " starts with a typographic dash; use " +
                   flag_meant(command, std::string_view{word}.substr(dashes)));
    }
    const std::string_view value =
        std::string_view{word}.substr(dashes > 0 ? word.find('=') + 1 : 0);  // npos + 1 is 0
    const std::string text = wire::normalize(value);
    const bool is_cut = !value.contains(' ') && (text.starts_with('"') || text.starts_with('\''));
    if (is_cut && value.front() != text.front()) {
      return usage(wire::quoted(word) +
                   " starts with a typographic quote, which the shell does not recognise; use " +
                   text.front() + " instead");
    }
    const auto spec = std::ranges::find(config::all_options(), word, &OptionSpec::flag);
    is_text = spec != config::all_options().end() && spec->has_value() &&
              spec->setting.syntax != config::Syntax::plain;
  }
  return std::nullopt;
}

/// The error for several words that arrived as one, because they were quoted or were separated by
/// non-breaking spaces copied from a web page.
CommandError is_one_word(std::string_view word) {
  return usage(wire::quoted(wire::normalize(word)) +
               " was passed as a single argument; remove any quotes and retype the spaces, which "
               "might be non-breaking spaces");
}

CommandError no_such_command(const std::vector<std::string>& args) {
  const std::string& word = args.front();
  if (word.starts_with("DUCK_") && word.contains('=')) {
    const std::size_t value = word.find('=') + 1;
    return usage("environment variables must come before the program name: " +
                 word.substr(0, value) + shell_quote(word.substr(value)) + " duckduckgoose");
  }
  if (wire::normalize(word).contains(' ')) return is_one_word(word);
  const std::string advice = suggest_command(args);
  return usage("unknown command " + wire::quoted(word) + "; " +
               (advice.empty() ? "see `duckduckgoose --help`" : advice));
}

/// Explains an option that the command does not have. `all` is every word after the command.
CommandError unknown_option(const Command& command, const std::string& word,
                            const std::vector<std::string>& all) {
  const auto later = std::ranges::find_if(
      all, [](const std::string& it) { return !it.empty() && find_command(it) != nullptr; });
  if (command.name.empty() && later != all.end()) {
    return usage(fmt::format("the command must come first: duckduckgoose {} {} ...", *later,
                             shell_quote(word)));
  }
  const std::string flag = wire::normalize(word.substr(0, word.find('=')));
  if (flag.contains(' ')) return is_one_word(word);
  if (command.name == "run" && flag == spec_of(Opt::node).flag) {
    return usage(
        "`run` does not take --node because it uses only the local node (or no node, with "
        "--elector); use --port to specify the local node's port");
  }
  std::vector<std::string_view> flags;
  for (const Opt opt : options_of(command)) flags.push_back(spec_of(opt).flag);
  // Another command's option is not a typo: `leave --name b` does not mean --node.
  const bool is_known = std::ranges::find(config::all_options(), flag, &OptionSpec::flag) !=
                        config::all_options().end();
  std::string_view meant = is_known ? "" : config::closest_match(flag, flags);
  // The manual's terms for these two differ from the options' names.
  if (flag == "--service" || flag == "--election-timeout") {
    meant = spec_of(flag == "--service" ? Opt::name : Opt::promise).flag;
    if (std::ranges::count(flags, meant) == 0) meant = "";
  }
  std::string advice = meant.empty() ? see_help(command) : fmt::format("; did you mean {}?", meant);
  if (meant.empty() && flag == "--election-timeout")
    advice = "; to change the election timeout, run `duckduckgoose set promise TIME`";
  return usage(
      fmt::format("`{}` has no option {}{}", full_name(command), wire::quoted(flag), advice));
}

/// Explains a word that CLI11 did not recognise: an unknown option or an extra argument.
CommandError not_expected(const Command& command, const std::string& word,
                          const std::vector<std::string>& all) {
  if (word.starts_with('-') && word != "-") return unknown_option(command, word, all);
  if (command.name.empty() && find_command(word) != nullptr) {
    return usage("the command must come first: duckduckgoose " + word + " ...");
  }
  const auto here = std::ranges::find(all, word);
  if (config::parse_bool(word) && here != all.begin() && std::prev(here)->starts_with('-')) {
    return usage(*std::prev(here) + " takes no value: omit " + wire::quoted(word) +
                 " to turn the option on, or omit the option to leave it off" + see_help(command));
  }
  const bool joins = std::ranges::find(all, spec_of(Opt::join).flag) != all.end();
  if (joins && wire::parse_address(word)) {
    return usage("separate the --join addresses with commas, not spaces: --join a:4001," + word);
  }
  const std::string words = full_name(command);
  const std::string surplus = fmt::format("`{}` does not take {}", words, wire::quoted(word));
  if (command.takes_program) {
    return usage(
        surplus +
        " as an argument; put -- before the command to run, or --name before a service name");
  }
  if (!command.arguments.empty()) {
    return usage(
        fmt::format("{} as an extra argument; run the command once for each {}{}", surplus,
                    command.arguments.back().name,
                    command.takes(Opt::name)
                        ? fmt::format(", or use --name for a service: `{} --name NAME NODE`", words)
                        : see_help(command)));
  }
  if (!command.takes(Opt::node)) return usage(surplus + " as an argument" + see_help(command));
  const std::string option = "--node " + shell_quote(word);
  const std::string advice = command.name == "leave"
                                 ? "it takes --node instead, but be aware that " + option +
                                       " would remove that node from the cluster permanently"
                                 : "if that is the node you want to contact, use " + option;
  return usage(surplus + " as an argument; " + advice + see_help(command));
}

/// Wraps CLI11 for the options of one command. It only collects the words. Validation is left to
/// the Values class, which can name the source of an invalid value.
class OptionReader {
 public:
  explicit OptionReader(const Command& command) : command_{command} {
    app_.set_help_flag();
    for (const Opt opt : options_of(command)) {
      const OptionSpec& spec = spec_of(opt);
      std::string names{spec.flag};
      if (!spec.short_flag.empty()) names += "," + std::string{spec.short_flag};
      if (spec.has_value()) {
        given_[opt] = app_.add_option(names, texts_[opt])->take_last();
      } else {
        given_[opt] = app_.add_flag(names);
        given_[opt]->disable_flag_override();
      }
    }
    for (const Argument& it : command.arguments) {
      const std::string name{it.name};
      if (it.is_file_list) {
        app_.add_option(name, files_);
      } else {
        arguments_.push_back(app_.add_option(name, argument_texts_.emplace_back()));
      }
    }
  }

  Expected<void> read(const std::vector<std::string>& args) {
    try {
      app_.parse(std::vector<std::string>{args.rbegin(), args.rend()});
    } catch (const CLI::ExtrasError&) {
      return std::unexpected(not_expected(command_, app_.remaining().front(), args));
    } catch (const CLI::ParseError& error) {
      return std::unexpected(error_for(error));
    }
    return {};
  }

  [[nodiscard]] Expected<Values::Flags> flags() const {
    Values::Flags flags;
    for (const auto& [opt, option] : given_) {
      if (option->count() == 0) continue;
      const std::string_view flag = spec_of(opt).flag;
      if (option->count() > 1) {
        return refuse(exit_code::usage, "{} was specified more than once", flag);
      }
      const auto text = texts_.find(opt);
      flags[opt] = text == texts_.end() ? "" : text->second;
    }
    return flags;
  }

  [[nodiscard]] std::vector<std::string> arguments() const {
    const auto given = std::ranges::count_if(
        arguments_, [](const CLI::Option* option) { return option->count() > 0; });
    std::vector<std::string> all{argument_texts_.begin(), argument_texts_.begin() + given};
    all.insert(all.end(), files_.begin(), files_.end());
    return all;
  }

 private:
  CommandError error_for(const CLI::ParseError& error) const {
    const std::string text = error.what();
    for (const auto& [opt, option] : given_) {
      const std::string flag{spec_of(opt).flag};
      const bool names_it = text.starts_with(flag + ":") || text.starts_with(flag + " ") ||
                            text.starts_with(flag.substr(2) + " ");
      if (!names_it) continue;
      const std::string_view value = spec_of(opt).value;
      if (value.empty()) return usage(flag + " takes no value" + see_help(command_));
      return usage(
          fmt::format("{0} requires a value: {0} {1}{2}", flag, value, see_help(command_)));
    }
    return usage("cannot parse the command line: " + text + see_help(command_));
  }

  const Command& command_;
  CLI::App app_;
  std::map<Opt, std::string> texts_;
  std::map<Opt, CLI::Option*> given_;
  std::deque<std::string> argument_texts_;  ///< CLI11 keeps references to them.
  std::vector<CLI::Option*> arguments_;
  std::vector<std::string> files_;  ///< The values of an Argument::is_file_list.
};

/// Normalises the arguments of `set`, such as "promise=2s", "promise = 2 s" or "promise: 2s", to
/// two words: the setting and its value. Any options follow them.
std::vector<std::string> with_one_value(std::vector<std::string> args) {
  const auto options =
      std::ranges::find_if(args, [](const std::string& it) { return dashes_of(it) > 0; });
  std::string text;
  for (auto it = args.begin(); it != options; ++it) text += (text.empty() ? "" : " ") + *it;
  const std::size_t end = text.find_first_of(" =:");
  if (end == std::string::npos) return args;
  const std::size_t value = std::min(text.find_first_not_of(" =:", end), text.size());
  std::vector<std::string> read{text.substr(0, end)};
  if (value < text.size()) read.push_back(text.substr(value));
  read.insert(read.end(), options, args.end());
  return read;
}

}  // namespace

Expected<ParsedCommand> parse(const std::vector<std::string>& args,
                              const Environment& environment) {
  // The words after `--` are kept from CLI11, which would alter some of them ("[a,b]", "").
  const auto dashes = std::ranges::find(args, "--");
  std::vector<std::string> mine{args.begin(), dashes};

  const Command* command = find_command("");
  if (!mine.empty() && mine.front() == "--version") mine.front() = "version";
  if (!mine.empty() && dashes_of(mine.front()) == 0) {
    command = find_command(wire::to_lower(wire::normalize(mine.front())));
    if (command == nullptr || command->name.empty()) return std::unexpected(no_such_command(mine));
    mine.erase(mine.begin());
  }
  if (command->name == "set") mine = with_one_value(std::move(mine));
  if (auto why = word_processor_error(*command, mine)) return std::unexpected(*std::move(why));
  OptionReader reader{*command};
  if (auto read = reader.read(mine); !read) return std::unexpected(read.error());
  auto flags = reader.flags();
  if (!flags) return std::unexpected(flags.error());
  ParsedCommand call{.command = *command, .values = Values{*std::move(flags), environment}};
  if (call.values.has_flag(Opt::help)) {
    // CLI11 does not report which name of an option was used.
    const bool is_long =
        std::ranges::any_of(mine, [](const std::string& it) { return it.starts_with("--help"); });
    call.help = is_long ? HelpStyle::details : HelpStyle::summary;
    return call;
  }
  if (command->takes_program) {
    call.has_dashes = dashes != args.end();
    if (call.has_dashes) call.program.assign(std::next(dashes), args.end());
    const bool may_be_in_file = command->name == "run" &&
                                (call.values.has_flag(Opt::name) || call.values.find(Opt::elector));
    if (call.program.empty() && !may_be_in_file) {
      return refuse(exit_code::usage, "`{0}` requires a command after `--`: {0} -- CMD{1}",
                    full_name(*command), see_help(*command));
    }
  } else if (dashes != args.end()) {
    return refuse(exit_code::usage, "`{}` takes no arguments after `--`{}", full_name(*command),
                  see_help(*command));
  }
  call.arguments = reader.arguments();
  for (std::size_t place = 0; place < command->arguments.size(); ++place) {
    const Argument& it = command->arguments[place];
    if (it.is_file_list) break;
    if (place == call.arguments.size()) call.arguments.emplace_back();
    // Catches `history -5`, a habit from other tools. CLI11 treats it as a numeric argument.
    if (it.name == "NODE" && call.arguments[place].starts_with('-')) {
      return std::unexpected(not_expected(*command, call.arguments[place], mine));
    }
    if (!call.arguments[place].empty() || it.is_optional) continue;
    return std::unexpected(usage("`" + full_name(*command) + "` requires a " +
                                 std::string{it.name} + " argument" + see_help(*command)));
  }
  return call;
}

}  // namespace duckduckgoose::cli
