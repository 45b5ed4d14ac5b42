#include "cli/dispatch/command_table.hpp"

#include <algorithm>

#include "cli/dispatch/dispatch.hpp"

namespace duckduckgoose::cli {

std::vector<Opt> concat_options(std::initializer_list<std::span<const Opt>> lists) {
  std::vector<Opt> all;
  for (const auto& list : lists) all.insert(all.end(), list.begin(), list.end());
  return all;
}

std::span<const Command> all_commands() {
  static const std::vector<Command> commands = [] {
    std::vector<Command> all{everyday_commands().begin(), everyday_commands().end()};
    all.insert(all.end(), occasional_commands().begin(), occasional_commands().end());
    return all;
  }();
  return commands;
}

const Command* find_command(std::string_view name) {
  const auto commands = all_commands();
  const auto found = std::ranges::find(commands, name, &Command::name);
  return found == commands.end() ? nullptr : &*found;
}

std::vector<Opt> options_of(const Command& command) {
  std::vector<Opt> options = command.options;
  options.push_back(Opt::help);
  return options;
}

std::string full_name(const Command& command) {
  return command.name.empty() ? "duckduckgoose" : "duckduckgoose " + std::string{command.name};
}

}  // namespace duckduckgoose::cli
