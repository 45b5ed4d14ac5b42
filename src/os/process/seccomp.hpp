#pragma once

#include <sys/types.h>

/// A seccomp filter, such as systemd's SystemCallFilter=, can kill a process for a system call that
/// is only an optimisation. Source: seccomp(2).
namespace duckduckgoose::os {

[[nodiscard]] bool has_seccomp_filter(pid_t process);

/// False if this process's filter would kill it for `attempt`, which a child process tries. Call
/// this before starting any other child or thread, because it briefly resets SIGCHLD.
[[nodiscard]] bool survives_seccomp(void (*attempt)());

}  // namespace duckduckgoose::os
