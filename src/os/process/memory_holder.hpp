#pragma once

#include <sys/types.h>

namespace duckduckgoose::os {

/// Lets the parent learn of this process's death sooner. Normally the kernel frees a dead process's
/// memory first, which takes about a millisecond. Call this before starting threads or opening
/// files.
///
/// The function starts a child that shares our address space and so keeps it in use. The child has
/// no open files, runs no application code, and exits 10 ms after this process; only then is the
/// memory freed. If the child cannot be started, the only consequence is that the parent is
/// notified later.
///
/// Source: clone(2), CLONE_VM; pidfd_open(2).
void start_memory_holder();

/// True for the child from start_memory_holder(), which must not be killed along with the
/// goose's processes.
[[nodiscard]] bool is_memory_holder(pid_t child);

}  // namespace duckduckgoose::os
