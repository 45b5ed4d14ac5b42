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
  std::vector<std::string> command;  ///< Empty: there is no command. The same for the hooks.
  std::string on_goose;
  std::string on_duck;
  std::string health;
  /// This machine has them only while its node is the goose.
  std::vector<VirtualAddress> addresses{};
  Containment containment;
  /// Set: the command is a standby (--warm). It runs all the time, and the hooks tell it when its
  /// machine is the goose. When its node ends, it has so long to end too.
  std::optional<Duration> warm{};
  KillMode kill_mode = KillMode::group;  ///< Of the command. A hook gets SIGTERM as a group.
};

/// The machine has addresses, and none of them is there any more when its lease ends, whatever
/// happens to its processes.
[[nodiscard]] inline bool frees_addresses(const Job& job) {
  return !job.addresses.empty() && std::ranges::all_of(job.addresses, &VirtualAddress::is_guarded);
}

/// Why the on-duck hook has failed, to stand in brackets. `killed_after`: its time, if it was
/// killed because that was over. If the hook is `systemctl stop`, the service runs on meanwhile.
[[nodiscard]] inline std::string why_hook_failed(int exit_code,
                                                 const std::optional<Duration>& killed_after) {
  if (!killed_after) return how_ended(exit_code);
  std::string time = duckduckgoose::to_text(*killed_after);
  time.insert(time.find_first_not_of("0123456789"), " ");
  return "it was killed after " + time +
         ", so what it started to stop may still run; give it more time: DUCK_STOP_TIMEOUT";
}

}  // namespace duckduckgoose::os
