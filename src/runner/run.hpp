#pragma once

#include "base/process_exit.hpp"
#include "runner/settings.hpp"

/// The process that waits for a name, and runs a command while the name is on this machine. It is
/// the child of a keeper, like a node, and speaks to the node of this machine (docs/protocol.md,
/// section 12).
namespace duckduckgoose::runner {

/// The main function of a runner: waits for the lease, and runs the command, until a signal or an
/// error ends the runner. After a normal stop the result has the exit code 0 and no message.
///
/// The other exit codes:
/// - the exit code of the command, with --once or --on-exit `stop`;
/// - 73 if another process listens on --probe-port;
/// - 74 if the runner cannot create its folder, or a socket in that folder;
/// - 75 if the keeper or the store's helper processes are dead, if the on-duck hook has failed at
///   the stop, or if a command of --once was stopped or never ran;
/// - 76 if the runner and the node have no common version of their protocol.
[[nodiscard]] ProcessExit run(const Settings& settings);

}  // namespace duckduckgoose::runner
