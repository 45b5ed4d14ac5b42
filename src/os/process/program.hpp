#pragma once

#include <sys/types.h>

#include <array>
#include <csignal>
#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "os/exit_code.hpp"

namespace duckduckgoose::os {

/// The processes of a program that get SIGTERM when it has to end. Source: systemd.kill(5).
enum class KillMode : std::uint8_t {
  group,  ///< The whole process group gets SIGTERM, and all its processes have time to finish.
  mixed,  ///< Only the first process gets SIGTERM. When it has ended, the others are killed.
};

/// A program to start. Its words go to it as they are, without a shell.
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
};

/// The exit code that a shell would report for this status of waitpid(2).
[[nodiscard]] int exit_code_of(int status);

/// An exit code of exit_code_of() in words: "exit code 3", "signal 9".
[[nodiscard]] std::string how_ended(int exit_code);

/// The signals that a process passes on to the program that it runs.
inline constexpr std::array passed_on{SIGHUP, SIGINT, SIGTERM, SIGQUIT, SIGUSR1, SIGUSR2, SIGWINCH};

/// The signals by which logrotate and similar tools tell a service to open its log again.
inline constexpr std::array for_services{SIGHUP, SIGUSR1};

/// The words that run `text` in a shell.
[[nodiscard]] std::vector<std::string> by_shell(const std::string& text);

/// True if these words are those of by_shell(), and the shell stays the first process: its text is
/// more than one program with plain arguments, and has no `exec`. A shell passes no signal on.
[[nodiscard]] bool stays_in_shell(const std::vector<std::string>& words);

/// Why a program cannot be started: a sentence, and the exit code that a shell would give.
struct CannotRun {
  int exit_code = exit_code::not_found;
  std::string message;
};
[[nodiscard]] std::expected<void, CannotRun> check_program(const std::string& word);

/// Sets the entry "name=value", and removes an older one with that name.
void set_variable(std::vector<std::string>& entries, const std::string& name,
                  const std::string& value);

/// The environment for a program: that of this process, without its secrets and its channels to the
/// service manager. Entries of `more` replace those with the same name.
[[nodiscard]] std::vector<std::string> environment_with(const std::vector<std::string>& more);

/// The words as exec(3) needs them, with a null at the end. The pointers point into `words`.
[[nodiscard]] std::vector<char*> pointers_to(const std::vector<std::string>& words);

/// Adds the signal to the set, except if this process was started with it ignored: nohup(1) does
/// that with SIGHUP, and a shell with SIGINT for programs in the background. It stays ignored then.
void add_unless_ignored(int signal, sigset_t& set);

/// Turns a new process into the program. It gets a process group of its own, and the default signal
/// handling with the blocked signals of `mask`. Never returns: if the program cannot be started,
/// this writes the reason to standard error and exits.
[[noreturn]] void become(const Program& program, const sigset_t& mask);

/// Returns "CALL failed: why", with the text of errno.
[[nodiscard]] std::string last_error(const std::string& call);

/// Writes "duckduckgoose: SENTENCE" to standard error in one call, so a process can also use it
/// just before it becomes another program. May block if nobody reads. A node and its keeper use
/// their log instead, which never blocks.
void say(const std::string& message);

}  // namespace duckduckgoose::os
