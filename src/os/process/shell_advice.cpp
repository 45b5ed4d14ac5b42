#include "os/process/shell_advice.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <climits>
#include <cstdlib>
#include <sstream>
#include <string_view>

#include "base/password.hpp"
#include "os/descriptor.hpp"
#include "os/diagnostics.hpp"
#include "os/process/command_line.hpp"

namespace duckduckgoose::os {
namespace {

bool is_directory(const std::string& path) {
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
    const std::string directory{rest.substr(0, end)};
    found.push_back((directory.empty() ? "." : directory) + "/" + word);
    if (end == rest.size()) return found;
    rest.remove_prefix(end + 1);
  }
}

/// The file that a shell would run for `word`. Empty: no executable was found.
std::string executable(const std::string& word) {
  const std::vector<std::string> paths = candidates(word);
  const auto found = std::ranges::find_if(paths, [](const std::string& it) {
    return !is_directory(it) && access(it.c_str(), X_OK) == 0;
  });
  return found == paths.end() ? std::string{} : *found;
}

/// Explains why the kernel cannot run a script that exists and is executable. Empty: the script can
/// be run, or the file is not a script. Source: execve(2), "Interpreter scripts".
std::string validate_script(const std::string& path) {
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

}  // namespace

bool stays_in_shell(const std::vector<std::string>& argv) {
  if (argv.empty() || argv != shell_argv(argv.back()) || simple_command(argv.back())) return false;
  std::istringstream text{argv.back()};
  bool is_replaced = false;
  for (std::string word, before; text >> word; before = word) {
    // `exec 2>&1` starts nothing, and in a pipeline or background job `exec` replaces a subshell.
    if (before == "exec" && word.find_first_of("<>") == std::string::npos) is_replaced = true;
    if (word == "|" || word == "&") is_replaced = false;
  }
  return !is_replaced;
}

std::expected<void, ExecError> check_program(const std::string& word) {
  const bool is_path = word.find('/') != std::string::npos;
  if (is_path && is_directory(word)) {
    return std::unexpected(ExecError{exit_code::not_executable, "\"" + word + "\" is a directory"});
  }
  if (const std::string path = executable(word); !path.empty()) {
    const std::string flaw = validate_script(path);
    if (flaw.empty()) return {};
    return std::unexpected(ExecError{exit_code::not_found, message_of(word, flaw)});
  }
  const bool is_there = std::ranges::any_of(candidates(word), [](const std::string& it) {
    return !is_directory(it) && access(it.c_str(), F_OK) == 0;
  });
  if (is_there) {
    return std::unexpected(
        ExecError{exit_code::not_executable, "\"" + word + "\" is not executable"});
  }
  const std::string shown = without_password(word);
  return std::unexpected(ExecError{
      exit_code::not_found,
      "cannot find program \"" + shown + "\"" + (is_path ? "" : " in PATH") + advice_about(shown)});
}

void explain_command(const std::string& text) {
  if (text.contains('\r')) {
    print_error(
        "a command contains a carriage return, which the shell does not treat as a line ending; "
        "convert the file that defines it from Windows line endings to Unix line endings");
  }
  if (const std::string path = split_path_in(text); !path.empty()) {
    print_error(
        message_of(path,
                   "contains a space, so the shell splits it into separate words; quotes around "
                   "the entire command do not prevent this, so change the command to: exec \"" +
                       path + "\"" + without_password(text.substr(path.size()))));
  }
  for (const std::string& word : programs_in(text)) {
    const std::string path = executable(word);
    const std::string flaw = path.empty() ? path : validate_script(path);
    if (!flaw.empty()) print_error(message_of(path, flaw));
  }
}

/// A container image might have no shell. In that case, the error message names the user's command,
/// not just /bin/sh.
std::optional<std::string> diagnose_exec(const std::vector<std::string>& argv) {
  const auto can = check_program(argv.front());
  if (can) return std::nullopt;
  const std::string& text = argv.back();
  if (argv != shell_argv(text)) return can.error().message;
  if (const auto direct = simple_command(text)) {
    const auto can_without_shell = check_program(direct->front());
    if (!can_without_shell) return can_without_shell.error().message;
  }
  return can.error().message + ", but the command `" + without_password(text) +
         "` needs a shell; to run without one, give only a program and its arguments, and put "
         "single quotes around arguments such as URLs";
}

}  // namespace duckduckgoose::os
