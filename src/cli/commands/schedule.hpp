#pragma once

#include "cli/base/vocabulary.hpp"
#include "runner/settings.hpp"

namespace duckduckgoose::cli {

/// Reads the options of `only --job` that are not about its command, and connects the job to this
/// process's standard input, its terminal and systemd.
[[nodiscard]] Expected<runner::Schedule> read_schedule(const Values& values,
                                                       int exit_code_elsewhere);

}  // namespace duckduckgoose::cli
