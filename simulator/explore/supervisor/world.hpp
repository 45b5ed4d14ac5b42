#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "base/types.hpp"

namespace duckduckgoose::sim {

/// Something that can happen to a supervised machine between any two of its events.
enum class Deviation : std::uint8_t {
  none,
  // A stall lasts until the matching `resume_` deviation, which can come between any two later
  // events. A short stall models a delayed process, and a long one a frozen process.
  stall_node,
  stall_keeper,
  stall_renewals,  ///< The lease is not renewed.
  resume_node,
  resume_keeper,
  resume_renewals,
  kill_node,
  kill_keeper,
  kill_command,
  slow_save,   ///< The node blocks on disk for less than a lease. Its watchdog thread still runs.
  stuck_save,  ///< The node blocks on disk for longer than a lease.
  handover,    ///< An operator moves the work to another machine.
  depose,      ///< The node sees a newer term and loses its lease immediately.
  supersede,   ///< A runner learns that another machine has a later turn.
  unhealthy,   ///< All health checks fail until the lease ends.
  sigterm,
  second_sigint,
  // These deviations happen only when a program starts, and change that program.
  program_fails,
  program_is_slow,  ///< The program takes half a lease.
  program_hangs,    ///< The program never exits and ignores SIGTERM.
};
[[nodiscard]] std::string_view to_text(Deviation deviation);

/// One machine with a workload, and the bounds of an exhaustive search over it.
struct SupervisorWorld {
  std::string_view name;

  bool has_hooks = true;  ///< --on-goose and --on-duck.
  bool has_check = false;
  bool has_address = false;
  bool is_warm = false;
  Duration delay{0};  ///< The takeover delay.

  /// True: the lease lasts until the work has stopped, like a runner's. False: it expires on time,
  /// like a leader's.
  bool is_runner = false;
  bool is_alone = false;  ///< No other machine can take the work.

  /// A fixed deviation that is applied when the command first runs. The other deviations follow it.
  /// With Deviation::none, they come earlier, from the node's start onwards.
  Deviation plot = Deviation::none;
  int deviations_max = 2;         ///< The end of a stall does not count towards this limit.
  std::size_t states_factor = 1;  ///< Scales the state limit, to reach a rare transition.
  std::vector<Deviation> deviations{};
};

[[nodiscard]] std::span<const SupervisorWorld> supervisor_worlds();

}  // namespace duckduckgoose::sim
