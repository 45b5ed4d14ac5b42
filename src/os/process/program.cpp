#include "os/process/program.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstdlib>
#include <filesystem>
#include <sstream>
#include <string_view>
#include <system_error>
#include <tuple>

#include "os/descriptor.hpp"
#include "os/process/command_line.hpp"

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

bool is_folder(const std::string& path) {
  struct stat here{};
  return stat(path.c_str(), &here) == 0 && S_ISDIR(here.st_mode);
}

/// The paths where execvpe(3) looks for the program.
std::vector<std::string> candidates(const std::string& word) {
  if (word.find('/') != std::string::npos) return {word};
  const char* const path = std::getenv("PATH");  // NOLINT(concurrency-mt-unsafe)
  std::string_view rest{path != nullptr ? path : "/bin:/usr/bin"};
  std::vector<std::string> found;
  for (;;) {
    const std::size_t end = std::min(rest.find(':'), rest.size());
    const std::string folder{rest.substr(0, end)};
    found.push_back((folder.empty() ? "." : folder) + "/" + word);
    if (end == rest.size()) return found;
    rest.remove_prefix(end + 1);
  }
}

/// The file that a shell would run for `word`. Empty: no executable was found.
std::string executable(const std::string& word) {
  const std::vector<std::string> paths = candidates(word);
  const auto found = std::ranges::find_if(
      paths, [](const std::string& it) { return !is_folder(it) && access(it.c_str(), X_OK) == 0; });
  return found == paths.end() ? std::string{} : *found;
}

/// Explains why the kernel cannot run a script that exists and is executable. Empty: the script can
/// be run, or the file is not a script. Source: execve(2), "Interpreter scripts".
std::string flaw_in_script(const std::string& path) {
  constexpr std::string_view blanks = " \t";
  constexpr std::size_t line_max = 256;  // the kernel's limit for this line
  std::array<char, line_max> bytes{};
  const Descriptor file{open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)};
  const ssize_t size = file.is_open() ? read(file.get(), bytes.data(), bytes.size()) : 0;
  std::string_view line{bytes.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0))};
  if (!line.starts_with("#!")) return {};
  line = line.substr(2, line.find('\n') - 2);
  line.remove_prefix(std::min(line.find_first_not_of(blanks), line.size()));
  const std::string interpreter{line.substr(0, line.find_first_of(blanks))};
  const bool is_there = access(interpreter.c_str(), F_OK) == 0;
  if (line.ends_with('\r') && (!is_there || interpreter.ends_with("/env"))) {
    return "has Windows line endings, so its interpreter cannot be found; fix it with: sed -i "
           "'s/\\r$//' " +
           path;
  }
  return is_there ? "" : "needs the interpreter \"" + interpreter + "\", which does not exist";
}

std::string message_of(const std::string& word, const std::string& flaw) {
  std::string message = "\"" + word;
  return message.append("\" ").append(flaw);
}

/// True if the shell still expects a program name after this word, as after `exec` or `A=b`.
bool comes_before_program(std::string_view word) {
  constexpr std::array<std::string_view, 10> words{"exec", "!",    "{",     "if",    "then",
                                                   "else", "elif", "while", "until", "do"};
  return std::ranges::find(words, word) != words.end() || word.contains('=');
}

/// A best-effort list of the programs that a shell would run for `text`.
std::vector<std::string> programs_in(const std::string& text) {
  std::vector<std::string> found;
  std::string word;
  bool is_due = true;  // the next word is a program
  for (const char it : text + "\n") {
    const bool is_separator = std::string_view{"\n;&|()`"}.contains(it);
    if (!is_separator && it != ' ' && it != '\t') {
      if (it != '"' && it != '\'') word.push_back(it);
      continue;
    }
    if (is_due && !word.empty() && !comes_before_program(word)) {
      found.push_back(word);
      is_due = false;
    }
    word.clear();
    is_due = is_due || is_separator;
  }
  return found;
}

/// If `text` starts with a program path that contains spaces, and the part before the first space
/// is not itself a program, returns that path. Otherwise returns an empty string.
std::string split_path_in(const std::string& text) {
  std::size_t end = text.find(' ');
  if (!text.starts_with('/') || !executable(text.substr(0, end)).empty()) return {};
  while (end != std::string::npos && end < PATH_MAX) {
    end = text.find(' ', end + 1);
    if (std::string path = executable(text.substr(0, end)); !path.empty()) return path;
  }
  return {};
}

/// Explains why a shell will fail to run a script, because the shell only says "not found".
void explain(const std::string& text) {
  if (text.contains('\r')) {
    say("a command contains a carriage return, which the shell does not treat as a line ending; "
        "convert the file that defines it from Windows line endings to Unix line endings");
  }
  if (const std::string path = split_path_in(text); !path.empty()) {
    say(message_of(path,
                   "contains a space, so the shell splits it into separate words; quotes around "
                   "the entire command do not prevent this, so change the command to: exec \"" +
                       path + "\"" + text.substr(path.size())));
  }
  for (const std::string& word : programs_in(text)) {
    const std::string path = executable(word);
    const std::string flaw = path.empty() ? path : flaw_in_script(path);
    if (!flaw.empty()) say(message_of(path, flaw));
  }
}

/// Resets the signals that we handle or ignore, because ignored signals stay ignored across exec.
void restore_signals(const sigset_t& mask) {
  for (const int it : {SIGPIPE, SIGXFSZ, SIGCHLD, SIGTSTP, SIGTTIN, SIGTTOU})
    std::signal(it, SIG_DFL);
  pthread_sigmask(SIG_SETMASK, &mask, nullptr);
}

}  // namespace

std::string last_error(const std::string& call) {
  return call + " failed: " + std::generic_category().message(errno);
}

void say(const std::string& message) {
  const std::string line = "duckduckgoose: " + message + "\n";
  std::ignore = write(STDERR_FILENO, line.data(), line.size());
}

int exit_code_of(int status) {
  return WIFEXITED(status) ? WEXITSTATUS(status) : exit_code::signalled + WTERMSIG(status);
}

std::string how_ended(int exit_code) {
  return exit_code > exit_code::signalled
             ? "signal " + std::to_string(exit_code - exit_code::signalled)
             : "exit code " + std::to_string(exit_code);
}

std::vector<std::string> by_shell(const std::string& text) { return {"/bin/sh", "-c", text}; }

bool is_url_check(std::string_view check) {
  return check.starts_with("http://") || check.starts_with("https://") ||
         check.starts_with("tcp://");
}

/// A URL is probed in a child process so that a slow server cannot delay the caller. /proc/self/exe
/// still refers to this binary after a package upgrade or downgrade has replaced the file.
std::vector<std::string> check_command(const std::string& check) {
  if (!is_url_check(check)) return by_shell(check);
  return {"/proc/self/exe", "probe", check};
}

namespace {

/// A hint for users who assume that the command runs in a shell. Empty: `word` does not suggest
/// that mistake.
std::string advice_about(const std::string& word) {
  constexpr std::array<std::string_view, 6> of_shell{"cd",     "export", "source",
                                                     "ulimit", "umask",  "."};
  if (word.contains(' ')) {
    return "; pass the program and its arguments separately instead of quoting them together, or "
           "use sh -c '" +
           word + "'";
  }
  if (word.find('=') != std::string::npos && word.find('/') > word.find('=')) {
    return "; to set a variable, use env " + word + " CMD";
  }
  if (std::ranges::find(of_shell, word) == of_shell.end()) return {};
  return "; it is a shell builtin, so use sh -c '" + word + " ...'";
}

/// Updates PWD, as a shell would for the programs that it starts.
void correct_folder(std::vector<std::string>& environment) {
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
  if (program.words != by_shell(program.words.back())) return;
  const auto direct = simple_command(program.words.back());
  if (!direct) return;
  std::vector<std::string> environment = program.environment;
  correct_folder(environment);
  execvpe(direct->front().c_str(), pointers_to(*direct).data(), pointers_to(environment).data());
}

}  // namespace

std::expected<void, CannotRun> check_program(const std::string& word) {
  const bool is_path = word.find('/') != std::string::npos;
  if (is_path && is_folder(word)) {
    return std::unexpected(CannotRun{exit_code::not_executable, "\"" + word + "\" is a directory"});
  }
  if (const std::string path = executable(word); !path.empty()) {
    const std::string flaw = flaw_in_script(path);
    if (flaw.empty()) return {};
    return std::unexpected(CannotRun{exit_code::not_found, message_of(word, flaw)});
  }
  const bool is_there = std::ranges::any_of(candidates(word), [](const std::string& it) {
    return !is_folder(it) && access(it.c_str(), F_OK) == 0;
  });
  if (is_there) {
    return std::unexpected(
        CannotRun{exit_code::not_executable, "\"" + word + "\" is not executable"});
  }
  return std::unexpected(CannotRun{
      exit_code::not_found,
      "cannot find program \"" + word + "\"" + (is_path ? "" : " in PATH") + advice_about(word)});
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

std::vector<char*> pointers_to(const std::vector<std::string>& words) {
  std::vector<char*> pointers;
  pointers.reserve(words.size() + 1);
  for (const std::string& word : words) {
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

bool stays_in_shell(const std::vector<std::string>& words) {
  if (words.empty() || words != by_shell(words.back()) || simple_command(words.back()))
    return false;
  std::istringstream text{words.back()};
  bool is_replaced = false;
  for (std::string word, before; text >> word; before = word) {
    // `exec 2>&1` starts nothing, and in a pipeline or background job `exec` replaces a subshell.
    if (before == "exec" && word.find_first_of("<>") == std::string::npos) is_replaced = true;
    if (word == "|" || word == "&") is_replaced = false;
  }
  return !is_replaced;
}

namespace {

/// A container image might have no shell. In that case, the error message names the user's command,
/// not just /bin/sh.
std::optional<std::string> why_not_run(const Program& program) {
  const auto can = check_program(program.words.front());
  if (can) return std::nullopt;
  const std::string& text = program.words.back();
  if (program.words != by_shell(text)) return can.error().message;
  if (const auto direct = simple_command(text)) {
    const auto can_without_shell = check_program(direct->front());
    if (!can_without_shell) return can_without_shell.error().message;
  }
  return can.error().message + ", but the command `" + text +
         "` needs a shell; to run without one, give only a program and its arguments, and put "
         "single quotes around arguments such as URLs";
}

Descriptor open_terminal() { return Descriptor{open("/dev/tty", O_RDONLY | O_NOCTTY | O_CLOEXEC)}; }

}  // namespace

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

void become(const Program& program, const sigset_t& mask) {
  setpgid(0, 0);
  // This has to happen while SIGTTOU is still ignored.
  if (program.takes_terminal) tcsetpgrp(open_terminal().get(), getpid());
  restore_signals(mask);
  const int nothing = program.keeps_input ? -1 : open("/dev/null", O_RDONLY);
  if (nothing > STDIN_FILENO) {
    dup2(nothing, STDIN_FILENO);
    close(nothing);
  }
  if (program.words.size() == by_shell("").size() && program.words[1] == by_shell("")[1]) {
    explain(program.words.back());
  }
  if (program.output >= 0) {
    dup2(program.output, STDOUT_FILENO);
    dup2(program.output, STDERR_FILENO);
  }
  if (!program.keeps_descriptors) closefrom(STDERR_FILENO + 1);
  skip_shell(program);
  const std::vector<char*> words = pointers_to(program.words);
  const std::vector<char*> variables = pointers_to(program.environment);
  execvpe(words.front(), words.data(), variables.data());
  const int exit_code = errno == ENOENT ? exit_code::not_found : exit_code::not_executable;
  const std::string error = last_error("running \"" + program.words.front() + "\"");
  say(why_not_run(program).value_or(error));
  _exit(exit_code);
}

}  // namespace duckduckgoose::os
