#pragma once

#include <cstdint>

#include "base/types.hpp"

namespace duckduckgoose {

/// The state of a silent process, as the kernel shows it. Source: proc(5), the state in
/// /proc/PID/stat.
struct ProcessSample {
  enum class State : std::uint8_t {
    ready,    ///< It has a core, or waits for one (R).
    asleep,   ///< It waits until something wakes it (S).
    blocked,  ///< It waits for a page or a file from a disk, mostly (D).
    stopped,  ///< By SIGSTOP or a debugger (T, t).
  };
  State state = State::ready;
  Duration on_core{0};  ///< The time that it had a core, since its start.
};

}  // namespace duckduckgoose
