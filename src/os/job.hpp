#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "os/process/containment.hpp"
#include "os/process/program.hpp"
#include "os/vip/virtual_address.hpp"
#include "raft/text.hpp"

namespace duckduckgoose::os {

/// The programs that run on the goose: a command without a shell, and hooks, which are shell
/// commands.
struct Job {
  std::vector<std::string> command;  ///< The command and its arguments. Empty: there is no command.
  /// The shell command that runs when the machine becomes the goose. Empty: none.
  std::string on_goose;
  /// The shell command that runs when the machine stops being the goose. Empty: none.
  std::string on_duck;
  std::string health;  ///< The shell command of the health check. Empty: none.
  /// The virtual addresses (--vip) that this machine has only while its node is the goose.
  std::vector<VirtualAddress> addresses{};
  Containment containment;
  /// Set if the command is a warm standby (--warm): the command runs all the time, and the hooks
  /// tell it when its machine is the goose. The value is the time that the command gets to stop
  /// when its node ends.
  std::optional<Duration> warm{};
  /// Which processes of the command get SIGTERM. A hook always gets it as a whole group.
  KillMode kill_mode = KillMode::group;
};

/// True if the job has virtual addresses, and the machine stops answering at all of them when its
/// lease ends, whatever happens to its processes.
[[nodiscard]] inline bool frees_addresses(const Job& job) {
  return !job.addresses.empty() && std::ranges::all_of(job.addresses, &VirtualAddress::is_guarded);
}

/// Says why the on-duck hook has failed, in words that can stand in brackets. `killed_after`: the
/// hook's timeout, if the hook was killed because of it. If the hook is `systemctl stop`, the
/// service runs on meanwhile.
[[nodiscard]] inline std::string why_hook_failed(int exit_code,
                                                 const std::optional<Duration>& killed_after) {
  if (!killed_after) return how_ended(exit_code);
  std::string time = duckduckgoose::to_text(*killed_after);
  time.insert(time.find_first_not_of("0123456789"), " ");
  return "it was killed after " + time +
         ", so what it started to stop may still run; give it more time: DUCK_STOP_TIMEOUT";
}

}  // namespace duckduckgoose::os
