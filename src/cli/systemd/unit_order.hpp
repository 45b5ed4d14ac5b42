#pragma once

#include <vector>

#include "cli/systemd/systemd.hpp"

namespace duckduckgoose::cli {

/// Reduces After= to the order that the units themselves impose on each other. Our drop-in files
/// add the order of the installed service file, which a new file replaces, and `systemctl show`
/// does not tell the two apart. So this also reads the unit files.
[[nodiscard]] std::vector<UnitProperties> in_their_own_order(
    const std::vector<UnitProperties>& units);

}  // namespace duckduckgoose::cli
