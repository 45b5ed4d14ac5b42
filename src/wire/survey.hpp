#pragma once

#include <optional>
#include <string>
#include <vector>

#include "wire/history.hpp"

/// What `duckduckgoose status --all --json` prints.
namespace duckduckgoose::wire {

/// Something that is wrong in a cluster, and how to mend it.
struct Finding {
  std::string code{};                ///< A word for programs: "unreachable" (docs/operating.md).
  std::vector<std::string> nodes{};  ///< The addresses of the nodes that have it.
  std::string what{};                ///< One sentence for people.
  /// The machines on which to type `command`. Empty: any machine.
  std::vector<std::string> on{};
  std::optional<std::string> command{};  ///< None: `what` says what to do.
  bool operator==(const Finding&) const = default;
};

/// A node that was asked.
struct SurveyedNode {
  std::string address{};
  std::optional<std::string> error{};  ///< Why it has not answered.
  std::string status{};                ///< The body of its /status. Empty: it has not answered.
};

/// The answers of all nodes.
struct Survey {
  std::optional<NamedGoose> goose{};  ///< None, which is null in the JSON: there is no goose.
  std::vector<Finding> findings{};    ///< The worst first.
  std::vector<Finding> notes{};       ///< Risks in the settings. Nothing is wrong yet.
  std::vector<SurveyedNode> nodes{};
};
/// One line. The status of each node is there as the node has sent it.
[[nodiscard]] std::string to_json(const Survey& survey);

}  // namespace duckduckgoose::wire
