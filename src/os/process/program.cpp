#include "os/process/program.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <string_view>
#include <system_error>

#include "os/descriptor.hpp"
#include "os/diagnostics.hpp"
#include "os/process/command_line.hpp"
#include "os/process/priority.hpp"
#include "os/process/shell_advice.hpp"
#include "os/run_result.hpp"

namespace duckduckgoose::os {
namespace {

std::string_view name_in(std::string_view entry) { return entry.substr(0, entry.find('=')); }

/// True for variables that children must not inherit: our secrets and our channels to the service
/// manager. They do inherit CREDENTIALS_DIRECTORY, because systemd puts the credentials for all of
/// a unit's programs there.
bool is_ours_alone(std::string_view name) {
  constexpr std::array<std::string_view, 6> channels{"NOTIFY_SOCKET", "WATCHDOG_USEC",
                                                     "WATCHDOG_PID",  "LISTEN_FDS",
                                                     "LISTEN_PID",    "LISTEN_FDNAMES"};
  return name.starts_with("DUCK_SECRET") || std::ranges::find(channels, name) != channels.end();
}

/// Resets the signals that we handle or ignore, because ignored signals stay ignored across exec.
void restore_signals(const sigset_t& mask) {
  for (const int it : {SIGPIPE, SIGXFSZ, SIGCHLD, SIGTSTP, SIGTTIN, SIGTTOU})
    std::signal(it, SIG_DFL);
  pthread_sigmask(SIG_SETMASK, &mask, nullptr);
}

/// Updates PWD, as a shell would for the programs that it starts.
void update_pwd(std::vector<std::string>& environment) {
  constexpr std::string_view name = "PWD=";
  std::error_code error;
  const auto known = std::ranges::find_if(
      environment, [name](const std::string& it) { return it.starts_with(name); });
  const bool is_right = known != environment.end() && (*known)[name.size()] == '/' &&
                        std::filesystem::equivalent(known->substr(name.size()), ".", error);
  if (is_right) return;
  const std::string here = std::filesystem::current_path(error).string();
  if (!error) set_variable(environment, "PWD", here);
}

/// Bypasses a shell that would only start one program and wait for it, because the program would
/// survive if that shell and its parent were killed. Returns only if the shell is still needed, for
/// example to report why the program cannot be started.
void skip_shell(const Program& program) {
  if (program.argv != shell_argv(program.argv.back())) return;
  const auto direct = simple_command(program.argv.back());
  if (!direct) return;
  std::vector<std::string> environment = program.environment;
  update_pwd(environment);
  execvpe(direct->front().c_str(), to_exec_array(*direct).data(),
          to_exec_array(environment).data());
}

Descriptor open_terminal() { return Descriptor{open("/dev/tty", O_RDONLY | O_NOCTTY | O_CLOEXEC)}; }

}  // namespace

int exit_code_of(int status) {
  return WIFEXITED(status) ? WEXITSTATUS(status) : exit_code::signalled + WTERMSIG(status);
}

std::string describe_exit(int exit_code) {
  const auto signal = RunResult{exit_code}.signal();
  return signal ? "signal " + std::to_string(*signal) : "exit code " + std::to_string(exit_code);
}

std::vector<std::string> environment_with(const std::vector<std::string>& more) {
  std::vector<std::string> all = more;
  for (char** entry = environ; entry != nullptr && *entry != nullptr; ++entry) {
    const std::string_view name = name_in(*entry);
    const bool is_replaced =
        std::ranges::find(more, name, [](const auto& it) { return name_in(it); }) != more.end();
    if (!is_ours_alone(name) && !is_replaced) all.emplace_back(*entry);
  }
  return all;
}

std::vector<char*> to_exec_array(const std::vector<std::string>& argv) {
  std::vector<char*> pointers;
  pointers.reserve(argv.size() + 1);
  for (const std::string& word : argv) {
    pointers.push_back(const_cast<char*>(word.c_str()));  // NOLINT(*-const-cast): as exec(3) has it
  }
  pointers.push_back(nullptr);
  return pointers;
}

void set_variable(std::vector<std::string>& entries, const std::string& name,
                  const std::string& value) {
  std::erase_if(entries, [&name](const std::string& it) { return name_in(it) == name; });
  entries.push_back(name + "=" + value);
}

void add_unless_ignored(int signal, sigset_t& set) {
  struct sigaction now{};
  const bool is_ignored = sigaction(signal, nullptr, &now) == 0 && now.sa_handler == SIG_IGN;
  if (!is_ignored) sigaddset(&set, signal);
}

/// If this process leads the foreground group, a shell has started it as a job of its own. Only a
/// pipe can then lead to another program that needs the terminal, such as a pager.
bool has_terminal_to_itself() {
  const auto is_pipe = [](int descriptor) {
    struct stat file{};
    return fstat(descriptor, &file) == 0 && S_ISFIFO(file.st_mode);
  };
  return tcgetpgrp(open_terminal().get()) == getpid() && !is_pipe(STDOUT_FILENO) &&
         !is_pipe(STDERR_FILENO);
}

void exec_program(const Program& program, const sigset_t& mask) {
  setpgid(0, 0);
  // This has to happen while SIGTTOU is still ignored.
  if (program.takes_terminal) tcsetpgrp(open_terminal().get(), getpid());
  restore_signals(mask);
  const int nothing = program.keeps_input ? -1 : open("/dev/null", O_RDONLY);
  if (nothing > STDIN_FILENO) {
    dup2(nothing, STDIN_FILENO);
    close(nothing);
  }
  if (program.argv.size() == shell_argv("").size() && program.argv[1] == shell_argv("")[1]) {
    explain_command(program.argv.back());
  }
  if (program.output_fd >= 0) {
    dup2(program.output_fd, STDOUT_FILENO);
    dup2(program.output_fd, STDERR_FILENO);
  }
  if (!program.keeps_descriptors) closefrom(STDERR_FILENO + 1);
  restore_priority();
  skip_shell(program);
  const std::vector<char*> argv = to_exec_array(program.argv);
  const std::vector<char*> variables = to_exec_array(program.environment);
  execvpe(argv.front(), argv.data(), variables.data());
  const int exit_code = errno == ENOENT ? exit_code::not_found : exit_code::not_executable;
  const std::string error = last_error("running \"" + program.argv.front() + "\"");
  print_error(diagnose_exec(program.argv).value_or(error));
  _exit(exit_code);
}

}  // namespace duckduckgoose::os
