#pragma once

#include <string>
#include <vector>

#include "supervise/supervisor/job_settings.hpp"

namespace duckduckgoose::cli {

/// The marks by which machines compare their settings of one service (names::Report::job). Settings
/// that may differ between machines, such as the priority and the interface, have none. Two
/// spellings of a setting have the same mark.
///
/// `program` is the command as the user has written it, or the unit's id if `settings.unit` is set.
/// `uses_library`: the command of --warm uses the library, so this program has supplied the hooks.
[[nodiscard]] std::vector<std::string> marks_of(const supervise::JobSettings& settings,
                                                const std::string& program, bool uses_library);

}  // namespace duckduckgoose::cli
