#pragma once

#include <sys/types.h>

#include <expected>
#include <functional>
#include <string>

#include "os/process/program.hpp"

/// Starts programs in a PID namespace of their own. When the init process (PID 1) of a namespace
/// dies, the kernel kills all other processes in the namespace, and only then reports the death.
/// The init process dies together with its parent. Source: pid_namespaces(7), prctl(2)
/// PR_SET_PDEATHSIG.
namespace duckduckgoose::os {

/// Checks that this process can create a PID namespace. The error says why it cannot.
[[nodiscard]] std::expected<void, std::string> try_pid_namespace();

/// Starts `program` in a new PID namespace, as the child of a small init process. The error names
/// the system call that failed. The init process does this:
/// - It calls `may_start`, and starts the program only if the result is true.
/// - It forwards SIGHUP, SIGINT, SIGTERM, SIGQUIT, SIGUSR1, SIGUSR2 and SIGWINCH to the program.
/// - If the program ends by itself and leaves living processes behind, it calls `left_others`. The
///   argument is the PID of the init process in the caller's namespace.
/// - It exits when the program ends, with the program's exit code, or 128 plus the signal number.
[[nodiscard]] std::expected<pid_t, std::string> start_in_pid_namespace(
    const Program& program, const sigset_t& mask, const std::function<bool()>& may_start,
    const std::function<void(pid_t)>& left_others);

}  // namespace duckduckgoose::os
