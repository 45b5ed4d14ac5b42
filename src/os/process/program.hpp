#pragma once

#include <sys/types.h>

#include <array>
#include <csignal>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "os/exit_code.hpp"

namespace duckduckgoose::os {

/// The processes of a program that get SIGTERM when it has to end. Source: systemd.kill(5).
enum class KillMode : std::uint8_t {
  group,  ///< The whole process group gets SIGTERM, and all its processes have time to finish.
  mixed,  ///< Only the first process gets SIGTERM. When it has ended, the others are killed.
};

/// A program to start. The arguments are passed unchanged, without a shell.
struct Program {
  /// The program and its arguments. The program is searched in PATH.
  std::vector<std::string> words;
  /// The whole environment of the program, each entry as "NAME=value".
  std::vector<std::string> environment;
  /// The program inherits the descriptors above 2 that are not close-on-exec.
  bool keeps_descriptors = true;
  /// The program shares the standard input of this process. False: its input is empty.
  bool keeps_input = false;
  KillMode kill_mode = KillMode::group;
  /// The descriptor that receives standard output and standard error. -1: both are inherited.
  int output = -1;
};

/// The exit code that a shell would report for this status of waitpid(2).
[[nodiscard]] int exit_code_of(int status);

/// An exit code of exit_code_of() in words: "exit code 3", "signal 9".
[[nodiscard]] std::string how_ended(int exit_code);

/// The signals that a process passes on to the program that it runs.
inline constexpr std::array passed_on{SIGHUP, SIGINT, SIGTERM, SIGQUIT, SIGUSR1, SIGUSR2, SIGWINCH};

/// The signals by which logrotate and similar tools tell a service to open its log again.
inline constexpr std::array for_services{SIGHUP, SIGUSR1};

/// Returns the argument vector that runs `text` in a shell.
[[nodiscard]] std::vector<std::string> by_shell(const std::string& text);

/// True if a health or readiness check is a URL for the built-in probe, not a shell command.
[[nodiscard]] bool is_url_check(std::string_view check);

/// Returns the argument vector that runs a health or readiness check.
[[nodiscard]] std::vector<std::string> check_command(const std::string& check);

/// True if `words` come from by_shell(), and the shell would remain the main process instead of
/// replacing itself with the program. The shell remains if its command is more than one program
/// with plain arguments, and has no `exec`. This matters because a shell does not forward signals.
[[nodiscard]] bool stays_in_shell(const std::vector<std::string>& words);

/// Why a program cannot be started: a sentence, and the exit code that a shell would give.
struct CannotRun {
  int exit_code = exit_code::not_found;
  std::string message;
};
[[nodiscard]] std::expected<void, CannotRun> check_program(const std::string& word);

/// Sets the variable `name` in the environment `entries`, and removes an older entry with that
/// name.
void set_variable(std::vector<std::string>& entries, const std::string& name,
                  const std::string& value);

/// Returns the environment for a child program. It is the environment of this process, without the
/// variables that hold secrets or lead to the service manager. An entry of `more` replaces a
/// variable with the same name.
[[nodiscard]] std::vector<std::string> environment_with(const std::vector<std::string>& more);

/// The words as exec(3) needs them, with a null at the end. The pointers point into `words`.
[[nodiscard]] std::vector<char*> pointers_to(const std::vector<std::string>& words);

/// Adds `signal` to `set`, unless this process was started with the signal ignored. Such a signal
/// must stay ignored. For example, nohup(1) ignores SIGHUP, and a shell ignores SIGINT for
/// background jobs.
void add_unless_ignored(int signal, sigset_t& set);

/// Executes `program` in the calling process, which must be newly forked. The program gets its own
/// process group, default signal handlers, and the signal mask `mask`. The function never returns:
/// if exec fails, it writes the reason to standard error and exits.
[[noreturn]] void become(const Program& program, const sigset_t& mask);

/// Returns "CALL failed: why", with the text of errno.
[[nodiscard]] std::string last_error(const std::string& call);

/// Writes "duckduckgoose: MESSAGE" to standard error with one system call, so it also works just
/// before exec. The call may block if nobody reads. So a node and its keeper use their log instead,
/// which never blocks.
void say(const std::string& message);

}  // namespace duckduckgoose::os
