#pragma once

#include <optional>
#include <string>
#include <vector>

#include "wire/history.hpp"

/// The output of `duckduckgoose status --all --json`.
namespace duckduckgoose::wire {

/// Something that is wrong in a cluster, and how to mend it.
struct Finding {
  std::string code{};                ///< A word for programs: "unreachable" (docs/monitoring.md).
  std::vector<std::string> nodes{};  ///< The addresses of the nodes that the finding is about.
  std::string what{};                ///< One sentence for people.
  /// The machines on which to type `command`. Empty: any machine.
  std::vector<std::string> on{};
  /// The shell command that mends the fault. None: `what` says what to do.
  std::optional<std::string> command{};
  bool operator==(const Finding&) const = default;
};

/// A node that was asked.
struct SurveyedNode {
  std::string address{};
  std::optional<std::string> error{};  ///< Why the node has not answered. None: it has answered.
  std::string status{};  ///< The body of the node's answer to /status. Empty: it has not answered.
};

/// The answers of all nodes.
struct Survey {
  /// The goose of the cluster. None, which is null in the JSON: there is no goose.
  std::optional<NamedGoose> goose{};
  std::vector<Finding> findings{};  ///< All that is wrong, the worst first.
  std::vector<Finding> notes{};     ///< Risks in the settings. Nothing is wrong yet.
  std::vector<SurveyedNode> nodes{};
};
/// The survey as one line of JSON. The status of each node is there as the node has sent it.
[[nodiscard]] std::string to_json(const Survey& survey);

}  // namespace duckduckgoose::wire
