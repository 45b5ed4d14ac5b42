#pragma once

#include <string>

#include "systemd/unit_properties.hpp"

/// The settings of a unit that can keep the commands in our drop-in from working. The "+" prefix
/// exempts those commands from User= and from most sandboxing, but they still get the unit's root
/// directory, mounts and working directory. See "Command lines" in systemd.service(5).
///
/// Each function returns a message that names the setting and the fix. Empty: nothing is wrong.
namespace duckduckgoose::systemd {

/// Why our commands cannot work in the unit's file system. `program` is the path of this binary.
[[nodiscard]] std::string why_sandbox_blocks_guard(const UnitProperties& unit,
                                                   const std::string& program);
/// A warning if the guard cannot reach the runner, and so has to ask the node on the default port.
[[nodiscard]] std::string sandbox_warning(const UnitProperties& unit);
/// Why our commands cannot enter the unit's working directory. This accesses the directory.
[[nodiscard]] std::string why_working_directory_blocks_guard(const UnitProperties& unit);

}  // namespace duckduckgoose::systemd
