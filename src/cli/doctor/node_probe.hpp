#pragma once

#include <cstdint>
#include <vector>

#include "cli/args/values.hpp"
#include "cli/doctor/answers.hpp"

namespace duckduckgoose::cli {

/// How much a node is asked: for everything, or only for its status.
enum class Depth : std::uint8_t { all, status };

/// Asks the nodes at their addresses, many at the same time, and writes the answers beside these.
/// All questions to a node together take at most `limit`. Nodes that have not answered before are
/// not asked again for their status alone.
void interview_all(const Values& values, Duration limit, Depth depth,
                   std::vector<NodeAnswer>& nodes);

}  // namespace duckduckgoose::cli
