#pragma once

#include <sys/types.h>

#include <expected>
#include <functional>
#include <string>

#include "os/process/program.hpp"

/// Starts programs in a PID namespace of their own. When the first process of such a namespace
/// dies, the kernel first kills all others in it, and only then reports the death. The first
/// process dies with the process that started it. Source: pid_namespaces(7), prctl(2)
/// PR_SET_PDEATHSIG.
namespace duckduckgoose::os {

/// Tries to make such a namespace here. Error: why that is not possible.
[[nodiscard]] std::expected<void, std::string> try_pid_namespace();

/// Starts the program in a namespace of its own, as a child of the first process there. That
/// process passes SIGHUP, SIGINT, SIGTERM, SIGQUIT, SIGUSR1, SIGUSR2 and SIGWINCH on to the
/// program. It ends when the program ends, with the program's exit code, or with 128 and the number
/// of its signal. It calls `may_start` before it starts the program. If the program ends by itself
/// and leaves living processes behind, it calls `left_others` with its own id as the caller sees
/// it. Error: the call that failed.
[[nodiscard]] std::expected<pid_t, std::string> start_in_pid_namespace(
    const Program& program, const sigset_t& mask, const std::function<bool()>& may_start,
    const std::function<void(pid_t)>& left_others);

}  // namespace duckduckgoose::os
