#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "os/process/containment.hpp"
#include "os/process/output_pipe.hpp"
#include "os/process/program.hpp"
#include "os/vip/virtual_address.hpp"
#include "raft/text.hpp"

namespace duckduckgoose::os {

/// The programs that a node runs while it is the goose, or that a runner runs while it holds its
/// service. The command runs without a shell. The hooks are shell commands.
struct Workload {
  std::vector<std::string> command;  ///< The command and its arguments. Empty: there is no command.
  /// The shell command that runs when the machine becomes the goose. Empty: none.
  std::string on_goose;
  /// The shell command that runs when the machine stops being the goose. Empty: none.
  std::string on_duck;
  std::string health_check;  ///< The health check: a shell command or a URL. Empty: none.
  /// The virtual IPs (--vip), which this machine holds only while its node is the goose.
  std::vector<VirtualAddress> addresses{};
  Containment containment;
  /// For a warm standby (--warm), how long the command has to exit when its node shuts down. A warm
  /// standby runs continuously, and the hooks tell it when its machine is the goose. None: the
  /// command is not a warm standby.
  std::optional<Duration> warm_stop_timeout{};
  /// Which of the command's processes receive SIGTERM. For hooks it is always the whole group.
  KillMode kill_mode = KillMode::group;
  /// The command gets a kill notice (process/kill_notice.hpp) if a lost lease leaves it little
  /// time.
  bool takes_kill_notice = false;
  /// Captures the health check's output. The keeper only passes the pipe to the check; the node or
  /// runner reads it. Null: the output is not captured.
  std::shared_ptr<OutputPipe> health_output{};
  /// True if the command runs in the foreground, as with `only --job`. It then receives Ctrl-C,
  /// inherits standard input, and can use the terminal.
  bool is_foreground = false;
  /// main()'s argv, for the titles of a foreground command's helper processes.
  std::span<char* const> main_args{};
};

/// True if the workload has virtual IPs and an AddressGuard covers all of them. The kernel then
/// stops responding on them when the lease expires, even if every process is dead or stopped.
[[nodiscard]] inline bool has_guarded_vips(const Workload& workload) {
  return !workload.addresses.empty() &&
         std::ranges::all_of(workload.addresses, &VirtualAddress::is_guarded);
}

/// The warning that `only` prints if `program` has exited without waiting for its children.
/// `names` lists those processes.
[[nodiscard]] inline std::string leftovers_warning(const std::string& program,
                                                   const std::string& names) {
  return "killed the background processes that " + program + " left behind (" + names +
         "), because another machine might run the command next; make the command stop them or "
         "wait "
         "for them (in a shell script, use `wait`; if the command sends email, use `sendmail "
         "-odf`)";
}

/// The environment entry that marks a command which `only --name` stops together with `service`.
[[nodiscard]] inline std::string beside_variable(const std::string& service) {
  return "DUCK_BESIDE=" + service;
}

/// Like beside_variable(), but only for a job.
[[nodiscard]] inline std::string job_beside_variable(const std::string& service) {
  return "DUCK_JOB_BESIDE=" + service;
}

/// Explains why the on-duck hook failed, as a phrase to put in parentheses in a log line.
/// `killed_after` is set to the hook's timeout if it was killed for exceeding it. The phrase then
/// warns that the service might still be running, because killing a hook such as `systemctl stop`
/// does not stop the service.
[[nodiscard]] inline std::string hook_failure_text(int exit_code,
                                                   const std::optional<Duration>& killed_after) {
  if (!killed_after) return describe_exit(exit_code);
  std::string time = duckduckgoose::to_text(*killed_after);
  time.insert(time.find_first_not_of("0123456789"), " ");
  return "it timed out and was killed after " + time +
         ", so whatever it was stopping might still be running; increase DUCK_STOP_TIMEOUT";
}

}  // namespace duckduckgoose::os
