#pragma once

#include <cstdint>

#include "base/types.hpp"

namespace duckduckgoose {

/// The scheduler state and CPU time of a process that has stopped responding. Source: proc(5), the
/// state in /proc/PID/stat.
struct ProcessSample {
  enum class State : std::uint8_t {
    ready,    ///< The process runs on a CPU, or waits for one (R).
    asleep,   ///< The process sleeps until an event wakes it (S).
    blocked,  ///< The process cannot be interrupted, mostly because it waits for a disk (D).
    stopped,  ///< SIGSTOP or a debugger has stopped the process (T, t).
  };
  State state = State::ready;
  Duration on_core{0};  ///< The CPU time that the process has used since its start.
};

}  // namespace duckduckgoose
