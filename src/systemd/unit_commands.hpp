#pragma once

#include <span>
#include <string>

#include "systemd/unit.hpp"

/// The hidden commands that a runner uses to start and stop its systemd units. In both, `name` is
/// the service's name and `units` are in start order.
namespace duckduckgoose::systemd {

/// `unit follow`, the command of a service with UNIT=. Starts the units one at a time, and keeps
/// running for as long as all of them do. On SIGTERM, or when one unit stops, it stops them in
/// reverse order. It survives a `systemctl restart` of a unit. Returns the exit code.
[[nodiscard]] int follow_units(const std::string& name, std::span<const Unit> units);

/// `unit end`, the first part of the on-duck hook of a service with UNIT=. `unit follow` might have
/// been killed and left its units running. This kills ordinary units and stops oneshot units.
/// Returns the exit code, which is 0 only if nothing is left of any unit.
[[nodiscard]] int terminate_units(const std::string& name, std::span<const Unit> units);

/// Kills or stops the recorded units of a runner that was killed together with its keeper.
void terminate_abandoned_units(const std::string& name);

}  // namespace duckduckgoose::systemd
