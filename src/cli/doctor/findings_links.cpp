#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cli/client/status_text.hpp"
#include "cli/doctor/findings.hpp"
#include "wire/ids.hpp"

/// The rules about the connections between nodes.
namespace duckduckgoose::cli::rules {

void find_cut_links(const Evidence& it, Findings& found) {
  std::map<NodeId, std::map<NodeId, std::string>> cuts;
  for (const ProbedNode* const member : it.members) {
    for (const wire::MemberStatus& other : member->status->members) {
      const bool results =
          std::ranges::find(it.members, other.id, &ProbedNode::id) != it.members.end();
      if (other.connected || !results || other.id == member->id) continue;
      if (found.is_blamed(member->id) || found.is_blamed(other.id)) continue;
      const std::string why = other.trouble.value_or("no response");
      cuts[member->id].try_emplace(other.id, why);
      cuts[other.id].try_emplace(member->id, why);
    }
  }
  const auto address_of = [&](NodeId id) {
    return (*std::ranges::find(it.members, id, &ProbedNode::id))->address;
  };
  while (!cuts.empty()) {
    const auto worst =
        std::ranges::max_element(cuts, {}, [](const auto& cut) { return cut.second.size(); });
    if (worst->second.empty()) return;
    const auto [node, others] = *worst;
    std::vector<std::string> names;
    for (const auto& [other, why] : others) {
      names.push_back(address_of(other));
      cuts[other].erase(node);
    }
    cuts.erase(node);
    found.add("cut_off", address_of(node),
              "is not connected to " + abbreviate_list(names) + ": " + others.begin()->second,
              {"duckduckgoose status " + names.front(), true});
  }
}

void find_closed_pairs(const Evidence& it, Findings& found) {
  for (const auto& [there, back] : it.results.pairs) {
    if (!there.has_failed() || !back.has_failed()) continue;
    found.add(
        "cut_off", there.from,
        fmt::format("cannot open a new connection to {} ({}) or accept one from it ({}), so they "
                    "cannot reconnect after a restart; open the port in their firewalls",
                    back.from, there.result->why.value_or("failed"),
                    back.result->why.value_or("failed")),
        {"nft list ruleset; ss -ltn", true});
  }
}

void note_untested_pairs(const ProbeResults& results, Findings& found) {
  std::set<std::string> noted;
  for (const PairTest& pair : results.pairs) {
    if (std::ranges::any_of(pair, &DialTest::has_passed)) continue;
    const bool is_suspect = std::ranges::any_of(
        pair, [](const DialTest& it) { return it.has_failed() || it.is_relayed; });
    for (const DialTest& it : pair) {
      if (it.result || !(it.is_too_old || is_suspect) || !noted.insert(it.from).second) continue;
      const std::string_view why = !it.is_too_old  ? "did not complete a test of"
                                   : it.is_relayed ? "or its relay is too old to test"
                                                   : "is too old to test";
      found.add(
          "settings", it.from,
          fmt::format("{} new connections to other voters, so a closed firewall might go unnoticed",
                      why),
          {});
    }
  }
}

}  // namespace duckduckgoose::cli::rules
