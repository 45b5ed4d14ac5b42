#include "cli/dispatch/dispatch.hpp"

#include <utility>
#include <vector>

namespace duckduckgoose::cli {
namespace {

/// The groups that suit this kind of command. They can include options that it does not take.
std::vector<OptionGroup> candidate_groups(const Command& command) {
  const bool starts_a_node = command.takes(Opt::join);
  if (starts_a_node) {
    return {
        {"Service options", {Opt::name, Opt::unit, Opt::takeover_delay, Opt::expect_spare}},
        {"Cluster options",
         {Opt::join, Opt::expect, Opt::cluster, Opt::data, Opt::alone, Opt::leave_on_stop}},
        {"Network and security options",
         {Opt::port, Opt::listen, Opt::advertise, Opt::allowed_hosts, Opt::secret_file,
          Opt::insecure}},
        {"Election options",
         {Opt::promise, Opt::priority, Opt::host, Opt::witness, Opt::observer, Opt::no_keeper}},
        {"Virtual IP and hook options", {Opt::vip, Opt::on_goose, Opt::on_duck, Opt::on_change}},
        {"Health check options",
         {Opt::health, Opt::ready, Opt::health_interval, Opt::health_retries, Opt::health_timeout,
          Opt::start_timeout}},
        {"Process options",
         {Opt::on_exit, Opt::once, Opt::warm, Opt::stop_timeout, Opt::grace, Opt::kill_mode,
          Opt::contain}},
        {"External store options",
         {Opt::elector, Opt::lease, Opt::probe_port, Opt::kubernetes_service, Opt::kubernetes_node,
          Opt::kubernetes_pod}},
        {"General options", {Opt::log_level, Opt::log_format, Opt::help}},
    };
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
