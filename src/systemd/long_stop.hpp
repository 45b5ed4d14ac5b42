#pragma once

#include "systemd/unit_properties.hpp"

namespace duckduckgoose::systemd {

/// True if the unit raises TimeoutStopSec= above 90 s, as the units of databases do so that they
/// are not killed while saving. Reads the unit's files.
[[nodiscard]] bool asks_for_long_stop(const UnitProperties& unit);

}  // namespace duckduckgoose::systemd
