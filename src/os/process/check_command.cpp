#include "os/process/check_command.hpp"

#include "base/password.hpp"
#include "os/process/command_line.hpp"

namespace duckduckgoose::os {

bool is_url_check(std::string_view check) {
  return check.starts_with("http://") || check.starts_with("https://") ||
         check.starts_with("tcp://");
}

bool echoes_password(std::string_view check) {
  const std::string_view first = check.substr(0, check.find(' ', check.find_first_not_of(' ')));
  const bool is_assignment = first.find('=') < first.find(':');
  return !is_url_check(check) && !is_assignment && without_password(first) != first;
}

/// A URL is probed in a child process so that a slow server cannot delay the caller. /proc/self/exe
/// still refers to this binary after a package upgrade or downgrade has replaced the file.
std::vector<std::string> check_command(const std::string& check) {
  if (!is_url_check(check)) return shell_argv(check);
  return {"/proc/self/exe", "probe", check};
}

}  // namespace duckduckgoose::os
