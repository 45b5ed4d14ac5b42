#pragma once

#include <sys/types.h>

namespace duckduckgoose::os {

/// Lets the parent of this process hear at once when this process has died. Otherwise the kernel
/// first takes its memory apart, which takes about a millisecond. To be called before this process
/// has threads or opens files.
///
/// How:    starts a child that shares the memory of this process, has none of its files and never
///         runs any code of it. The child ends 10 ms after this process, and the memory with it.
/// Errors: none. Without the child the parent only hears later.
/// Source: clone(2), CLONE_VM; pidfd_open(2).
void hold_memory_beyond_death();

/// True for the child that hold_memory_beyond_death() has started. This process must not kill it
/// together with the processes of the goose.
[[nodiscard]] bool holds_memory(pid_t child);

}  // namespace duckduckgoose::os
