#pragma once

#include "base/process_exit.hpp"
#include "runner/settings.hpp"

/// The process that waits for a name, and runs a command while the name is on this machine. It is
/// the child of a keeper, like a node, and speaks to the node of this machine (docs/protocol.md,
/// section 12).
namespace duckduckgoose::runner {

/// Waits and runs until it is told to stop, or has to end. After a normal stop the exit code is 0
/// and the sentence is empty.
///
/// Errors: the exit code of the command, as the settings say; 74 if no folder takes the run
/// marker; 75 if the keeper is dead; 76 if the node speaks no version that this program knows.
[[nodiscard]] ProcessExit run(const Settings& settings);

}  // namespace duckduckgoose::runner
