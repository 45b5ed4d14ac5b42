#pragma once

#include <set>
#include <string>
#include <vector>

#include "cli/args/work_settings.hpp"

namespace duckduckgoose::cli {

/// The marks by which machines compare their settings of one service (names::Report::job). Settings
/// that may differ between machines, such as the priority and the interface, have none. Two
/// spellings of a setting have the same mark.
///
/// `program` is the command as the user has written it, or the ids of the job's units. `sharing`
/// has the other services whose files name one of those units.
[[nodiscard]] std::vector<std::string> marks_of(const WorkSettings& work,
                                                const std::string& program,
                                                const std::set<std::string>& sharing);

}  // namespace duckduckgoose::cli
