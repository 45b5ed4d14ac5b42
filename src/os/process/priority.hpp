#pragma once

#include <sys/types.h>

/// Gives our own processes precedence over the programs that they supervise, so that a busy program
/// cannot starve them and the OOM killer chooses them last. Whatever is not permitted is silently
/// skipped. Source: sched(7); proc(5), oom_score_adj.
namespace duckduckgoose::os {

/// Lowers the nice value and the OOM score of this process. Threads and children that start later
/// inherit both. Call this once, before starting any thread.
void raise_priority();

/// Returns to the values that raise_priority() found. Call this in a child that is about to execute
/// one of the user's programs.
void restore_priority();

/// Raises the priority of a keeper that lacks the privilege to do so, and that of its node or
/// runner and its helper processes. The keeper must already have called raise_priority().
void raise_priority_of(pid_t keeper);

}  // namespace duckduckgoose::os
