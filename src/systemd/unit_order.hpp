#pragma once

#include <vector>

#include "systemd/systemd.hpp"

namespace duckduckgoose::systemd {

/// Reduces After= to the order that the units themselves impose on each other. Our drop-ins also
/// add the order from the installed service file, which a new file would replace. `systemctl show`
/// does not distinguish these two sources, so this function also reads the unit files.
[[nodiscard]] std::vector<UnitProperties> with_native_order(
    const std::vector<UnitProperties>& units);

}  // namespace duckduckgoose::systemd
