#include "cli/dispatch/dispatch.hpp"

#include <utility>
#include <vector>

namespace duckduckgoose::cli {
namespace {

/// The groups that apply to this kind of command. They can include options that it does not take.
std::vector<OptionGroup> candidate_groups(const Command& command) {
  const bool starts_a_node = command.takes(Opt::join);
  if (starts_a_node) {
    // Indexed by Group.
    std::vector<OptionGroup> groups{{"Options"},
                                    {"Service options"},
                                    {"Cluster options"},
                                    {"Network and security options"},
                                    {"Election options"},
                                    {"Virtual IP and hook options"},
                                    {"Health check options"},
                                    {"Process options"},
                                    {"External store options"},
                                    {"General options"}};
    for (const OptionSpec& it : config::all_options())
      groups.at(std::to_underlying(it.setting.group)).options.push_back(it.opt);
    return groups;
  }
  if (!command.takes(Opt::node)) return {};
  return {{"Connection options", {Opt::node, Opt::timeout, Opt::secret_file, Opt::insecure}}};
}

}  // namespace

std::vector<OptionGroup> option_groups_of(const Command& command) {
  std::vector<Opt> ungrouped = options_of(command);
  std::vector<OptionGroup> groups;
  for (const OptionGroup& candidate : candidate_groups(command)) {
    OptionGroup group{.title = candidate.title};
    for (const Opt opt : candidate.options) {
      if (std::erase(ungrouped, opt) > 0) group.options.push_back(opt);
    }
    if (!group.options.empty()) groups.push_back(std::move(group));
  }
  if (!ungrouped.empty()) groups.insert(groups.begin(), OptionGroup{"Options", ungrouped});
  return groups;
}

}  // namespace duckduckgoose::cli
