#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "cli/doctor/answers.hpp"
#include "wire/survey.hpp"

/// For findings*.cpp and survey.cpp: what the rules share.
namespace duckduckgoose::cli::rules {

using Members = std::vector<const NodeAnswer*>;

/// A command, and where to type it.
struct Remedy {
  std::optional<std::string> command{};  ///< None: the sentence says what to do.
  bool is_on_node = false;               ///< On the machine of the node. Otherwise on any machine.
};

/// Collects findings. Nodes about which the same is to be said share one.
class Findings {
 public:
  /// `clause` goes on after the names of the nodes: "refused the connection".
  void add(std::string_view code, const std::string& node, const std::string& clause,
           const Remedy& remedy);

  /// The same for a node whose other troubles may be effects of this one.
  void blame(const NodeAnswer& node, std::string_view code, const std::string& clause,
             const Remedy& remedy);
  [[nodiscard]] bool blames(NodeId id) const { return blamed_.contains(id); }

  [[nodiscard]] std::vector<wire::Finding> all() && { return std::move(all_); }

 private:
  using Key = std::tuple<std::string, std::string, std::optional<std::string>>;

  std::vector<wire::Finding> all_;
  std::map<Key, std::size_t> places_;  ///< In `all_`.
  std::set<NodeId> blamed_;
};

/// The answers, and what follows from them for more than one rule.
struct Evidence {
  const Answers& answers;
  Members members;
  std::optional<KnownGoose> goose;
};

/// The port of a node that was started by hand on this machine. None: systemd starts it.
[[nodiscard]] std::optional<std::string> port_by_hand(const Evidence& it,
                                                      const std::string& address);

/// The node was asked at an address of this machine.
[[nodiscard]] bool is_asked_here(const NodeAnswer& node);

/// False for a node that is never the goose.
[[nodiscard]] bool may_lead(const wire::Status& status);
[[nodiscard]] bool is_cordoned(const wire::Status& status);

void find_other_secrets(const Evidence& it, Findings& found);

void find_lost_names(const Evidence& it, Findings& found);
void find_ill_names(const Evidence& it, Findings& found);
void find_lonely_names(const Evidence& it, Findings& found);

/// Finds what does no harm yet: slow machines, old versions, other jobs and wrong clocks.
void find_reconciliation(const Evidence& it, Findings& found);

}  // namespace duckduckgoose::cli::rules
