#pragma once

#include <vector>

#include "cli/doctor/answers.hpp"
#include "wire/survey.hpp"

namespace duckduckgoose::cli {

/// All that is wrong in a cluster according to the answers of its nodes, the worst first, each with
/// the command that mends it. Nodes with the same trouble share a finding. A cause hides its
/// effects: a node that is cut off is named once, and not again for each of its links.
/// docs/operating.md lists the codes.
[[nodiscard]] std::vector<wire::Finding> findings_in(const Answers& answers);

/// The risks that the nodes and their runners see in their own settings. Nothing is wrong yet, so
/// they do not change the exit code.
[[nodiscard]] std::vector<wire::Finding> notes_in(const Answers& answers);

}  // namespace duckduckgoose::cli
