#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "base/types.hpp"

namespace duckduckgoose::sim {

/// A thing that may happen to a supervised machine between any two of its events.
enum class Deviation : std::uint8_t {
  none,
  // A stall lasts until its Deviation::resume_, which may come between any two later events. So a
  // short stall is a process that comes late, and a long one a process that is frozen.
  stall_node,
  stall_keeper,
  stall_renewals,  ///< The lease is not renewed.
  resume_node,
  resume_keeper,
  resume_renewals,
  kill_node,
  kill_keeper,
  kill_command,
  slow_save,   ///< The node waits for its disk for less than a lease. Its watchdog thread works.
  stuck_save,  ///< The node waits for its disk for longer than a lease.
  handover,    ///< An operator moves the work to another machine.
  depose,      ///< The node hears of a newer term, and loses its lease at once.
  unhealthy,   ///< All health checks fail until the lease ends.
  sigterm,
  second_sigint,
  // These deviations happen only when a program starts, and change that program.
  program_fails,
  program_is_slow,  ///< The program needs half a lease.
  program_hangs,    ///< The program runs for ever, and ignores SIGTERM.
};
[[nodiscard]] std::string_view to_text(Deviation deviation);

/// One machine with a job, and the limits of a search through all that can happen to it.
struct SupervisorWorld {
  std::string_view name;

  bool has_hooks = true;  ///< --on-goose and --on-duck.
  bool has_check = false;
  bool has_address = false;
  bool is_warm = false;
  Duration delay{0};  ///< The takeover delay.

  /// True: the lease ends only when the work has ended, like that of a runner. False: it ends with
  /// its time, like that of a leader.
  bool is_runner = false;
  bool is_alone = false;  ///< No other machine can take the work.

  /// This happens when the command runs for the first time, and the deviations come after it. With
  /// Deviation::none they come before, from the start of the node on.
  Deviation plot = Deviation::none;
  int deviations_max = 2;         ///< The end of a stall does not count.
  std::size_t states_factor = 1;  ///< Multiplies the limit of states, to reach a rare transition.
  std::vector<Deviation> deviations{};
};

[[nodiscard]] std::span<const SupervisorWorld> supervisor_worlds();

}  // namespace duckduckgoose::sim
