#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "os/process/processes.hpp"

namespace duckduckgoose::os {

/// Gets a process's PID, and its descriptor from open_process().
using OnProcess = std::function<void(pid_t, const Descriptor&)>;

/// Reads /proc once, and calls `on_found` for each process that has the run's ID or is in its
/// cgroup, unless it started before `began` (in clock ticks), or is this process or one of its
/// ancestors. False: there is certainly no such process.
///
/// The sweep starts after the call. Threads that call at about the same time share one sweep, so
/// `on_found` can run in any of them.
[[nodiscard]] bool sweep_for_run(const std::string& run_id, std::uint64_t began,
                                 const OnProcess& on_found);

}  // namespace duckduckgoose::os
