#pragma once

#include <sys/types.h>

#include <array>
#include <csignal>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "os/exit_code.hpp"

namespace duckduckgoose::os {

/// Which of a program's processes receive SIGTERM when it is stopped. Source: systemd.kill(5).
enum class KillMode : std::uint8_t {
  group,  ///< The whole process group gets SIGTERM, and all its processes have time to finish.
  mixed,  ///< Only the main process gets SIGTERM. Once it exits, the others are killed.
};

/// A program to start. The arguments are passed unchanged, without a shell.
struct Program {
  /// The program, which is looked up in PATH, and its arguments.
  std::vector<std::string> argv;
  /// The complete environment, as "NAME=value" entries.
  std::vector<std::string> environment;
  /// The program inherits the descriptors above 2 that are not close-on-exec.
  bool keeps_descriptors = true;
  /// The program shares the standard input of this process. False: its input is empty.
  bool keeps_input = false;
  /// The program becomes the terminal's foreground job.
  bool takes_terminal = false;
  KillMode kill_mode = KillMode::group;
  /// The processes that have left the group get SIGTERM too: see Terminator.
  bool terminates_other_groups = false;
  /// The descriptor that receives standard output and standard error. -1: both are inherited.
  int output_fd = -1;
  /// main()'s argv, which the init process of a PID namespace erases from its title. Empty: it
  /// keeps the title.
  std::span<char* const> main_args{};
};

/// Converts a waitpid(2) status to the exit code that a shell would report.
[[nodiscard]] int exit_code_of(int status);

/// Describes a result of exit_code_of(): "exit code 3", "signal 9".
[[nodiscard]] std::string describe_exit(int exit_code);

/// The signals that are forwarded to a running program.
inline constexpr std::array forwarded_signals{SIGHUP,  SIGINT,  SIGTERM, SIGQUIT,
                                              SIGUSR1, SIGUSR2, SIGWINCH};

/// The signals that logrotate and similar tools send to make a service reopen its log.
inline constexpr std::array reopen_signals{SIGHUP, SIGUSR1};

/// Sets the variable `name` in `entries`, replacing any existing value.
void set_variable(std::vector<std::string>& entries, const std::string& name,
                  const std::string& value);

/// Returns the environment for a child: our own, minus the variables that hold secrets or give
/// access to the service manager. Entries in `more` override variables of the same name.
[[nodiscard]] std::vector<std::string> environment_with(const std::vector<std::string>& more);

/// Returns a null-terminated array for exec(3). The pointers point into `argv`.
[[nodiscard]] std::vector<char*> to_exec_array(const std::vector<std::string>& argv);

/// Adds `signal` to `set`, unless this process was started with the signal ignored. Such a signal
/// must stay ignored. For example, nohup(1) ignores SIGHUP, and a shell ignores SIGINT for
/// background jobs.
void add_unless_ignored(int signal, sigset_t& set);

/// True if this process is in the foreground of a terminal that no other program needs.
[[nodiscard]] bool has_terminal_to_itself();

/// Executes `program` in the calling process, which must be freshly forked. The program gets its
/// own process group, default signal handlers, the priority that we started with, and the signal
/// mask `mask`. If exec fails, prints the reason to standard error and exits.
[[noreturn]] void exec_program(const Program& program, const sigset_t& mask);

}  // namespace duckduckgoose::os
