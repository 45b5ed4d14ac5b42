#pragma once

#include "config/machine.hpp"

/// The backend for UNIT=: starts, guards and stops systemd units.
namespace duckduckgoose::systemd {

using config::UnitProperties;

}  // namespace duckduckgoose::systemd
