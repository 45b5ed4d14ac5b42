#pragma once

#include <cstdint>

#include "base/types.hpp"

namespace duckduckgoose {

/// The scheduler state and CPU time of a process that has stopped responding. Source: proc(5), the
/// state in /proc/PID/stat.
struct ProcessSample {
  enum class State : std::uint8_t {
    ready,     ///< Running, or waiting for a CPU (R).
    sleeping,  ///< In interruptible sleep, waiting for an event (S).
    blocked,   ///< In uninterruptible sleep, usually waiting for disk I/O (D).
    stopped,   ///< Stopped by SIGSTOP or a debugger (T, t).
  };
  State state = State::ready;
  Duration cpu_time{0};  ///< The total CPU time that the process has used.
};

}  // namespace duckduckgoose
