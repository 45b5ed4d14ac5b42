#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cli/client/status_text.hpp"
#include "cli/doctor/findings.hpp"

/// The rules for names.
namespace duckduckgoose::cli::rules {

namespace {

/// The cordoned machines that wait for the name, if no others do.
std::vector<std::string> cordoned_runners(const Evidence& it, const wire::SharedName& name) {
  std::vector<std::string> cordoned;
  for (const wire::WaitingNode& node : name.waiting) {
    const auto member = std::ranges::find(it.members, node.id, &NodeAnswer::id);
    if (member == it.members.end() || !is_cordoned(*(*member)->status)) return {};
    cordoned.push_back((*member)->address);
  }
  return cordoned;
}

std::string cordon_text(const std::vector<std::string>& cordoned) {
  return few_of(cordoned) + (cordoned.size() == 1 ? " is cordoned" : " are cordoned");
}

/// A machine has a runner for the name, and does not take it for a while.
bool is_refused_somewhere(const Evidence& it, const std::string& name) {
  return std::ranges::any_of(it.members, [&](const NodeAnswer* member) {
    const auto& ill = member->figures.ill_names;
    return std::ranges::find(ill, name) != ill.end();
  });
}

}  // namespace

void find_lost_names(const Evidence& it, Findings& found) {
  if (!it.goose) return;
  for (const wire::SharedName& name : it.answers.names) {
    if (name.goose && !name.free_in_ms) continue;
    std::string why = wire::trouble_with(name);
    Remedy remedy;  // without a command, `why` says what to type
    if (!name.cause) remedy.command = "duckduckgoose wait --name " + name.name;
    const bool is_open = why.empty() || name.runners == 0;
    if (const auto cordoned = cordoned_runners(it, name); is_open && !cordoned.empty()) {
      why = cordon_text(cordoned);
      remedy.command = "duckduckgoose uncordon " + cordoned.front();
    }
    found.add("name_nowhere", it.goose->name,
              "has no machine for the name " + name.name + (why.empty() ? "" : ": " + why), remedy);
  }
}

void find_unhealthy_names(const Evidence& it, Findings& found) {
  for (const NodeAnswer* const member : it.members) {
    const std::string& address = member->status->address;
    for (const std::string& name : member->figures.ill_names) {
      const auto shared = std::ranges::find(it.answers.names, name, &wire::SharedName::name);
      // It is on no machine, and that was said with the reason.
      if (shared != it.answers.names.end() && shared->cause && shared->runners == 0) continue;
      found.add("name_unhealthy", address, "cannot do the work of the name " + name,
                {fmt::format("duckduckgoose status --name {} {}", name, address)});
    }
  }
}

/// A cluster of one node has no other machine for its names.
void find_names_without_failover(const Evidence& it, Findings& found) {
  if (it.members.size() < 2) return;
  std::map<std::pair<std::string, std::vector<std::string>>, std::vector<std::string>> names;
  for (const wire::SharedName& name : it.answers.names) {
    const auto cordoned = cordoned_runners(it, name);
    if (!name.goose || name.free_in_ms || cordoned.size() < name.waiting.size()) continue;
    if (is_refused_somewhere(it, name.name)) continue;
    const std::string machine = place_of(*name.goose);
    names[{machine, cordoned}].push_back(name.name);
  }
  for (const auto& [place, alone] : names) {
    const auto& [machine, cordoned] = place;
    const bool are_several = alone.size() > 1;
    const std::string clause = "is the only machine for the " +
                               std::string{are_several ? "names " : "name "} + few_of(alone);
    if (cordoned.empty()) {
      found.add("name_alone", machine,
                clause + ": start " + (are_several ? "their runners" : "its runner") +
                    " on another one with `systemctl enable --now duckduckgoose@NAME`",
                {});
    } else {
      found.add("name_alone", machine, clause + ", because " + cordon_text(cordoned),
                {"duckduckgoose uncordon " + cordoned.front()});
    }
  }
}

}  // namespace duckduckgoose::cli::rules
