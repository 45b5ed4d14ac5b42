#pragma once

#include <sys/types.h>

#include <expected>
#include <functional>
#include <string>

#include "os/process/program.hpp"

/// Starts each program in its own PID namespace. When a namespace's init process (PID 1) dies, the
/// kernel kills every other process in it before reporting the death. The init process in turn dies
/// with its parent. Source: pid_namespaces(7); prctl(2), PR_SET_PDEATHSIG.
namespace duckduckgoose::os {

/// Checks that this process can create a PID namespace.
[[nodiscard]] std::expected<void, std::string> try_pid_namespace();

/// Starts `program` in a new PID namespace, as the child of a small init process. The error names
/// the system call that failed. The init process:
/// - Calls `may_start`, and starts the program only if that returns true.
/// - Forwards SIGHUP, SIGINT, SIGTERM, SIGQUIT, SIGUSR1, SIGUSR2 and SIGWINCH to the program.
/// - Calls `left_orphans` if the program exits on its own and leaves processes running. The
///   argument is the init process's PID in the caller's namespace.
/// - Exits with the program, using its exit code or 128 plus the signal number.
[[nodiscard]] std::expected<pid_t, std::string> start_in_pid_namespace(
    const Program& program, const sigset_t& mask, const std::function<bool()>& may_start,
    const std::function<void(pid_t)>& left_orphans);

}  // namespace duckduckgoose::os
