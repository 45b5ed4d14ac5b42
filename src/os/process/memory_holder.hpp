#pragma once

#include <sys/types.h>

namespace duckduckgoose::os {

/// Makes the kernel report the death of this process to its parent sooner. Normally the kernel
/// first frees the memory of a dead process, which takes about a millisecond. Call this before the
/// process starts threads or opens files.
///
/// How:    starts a child that shares the memory of this process, so the memory stays in use. The
///         child has no open files and runs no code of this program. It ends 10 ms after this
///         process, and only then is the memory freed.
/// Errors: none. If the child cannot be started, the parent only learns of the death later.
/// Source: clone(2), CLONE_VM; pidfd_open(2).
void hold_memory_beyond_death();

/// True for the child that hold_memory_beyond_death() has started. This process must not kill it
/// together with the processes of the goose.
[[nodiscard]] bool holds_memory(pid_t child);

}  // namespace duckduckgoose::os
