#include "os/process/check_command.hpp"

#include "os/process/command_line.hpp"

namespace duckduckgoose::os {

bool is_url_check(std::string_view check) {
  return check.starts_with("http://") || check.starts_with("https://") ||
         check.starts_with("tcp://");
}

/// A URL is probed in a child process so that a slow server cannot delay the caller. /proc/self/exe
/// still refers to this binary after a package upgrade or downgrade has replaced the file.
std::vector<std::string> check_command(const std::string& check) {
  if (!is_url_check(check)) return shell_argv(check);
  return {"/proc/self/exe", "probe", check};
}

}  // namespace duckduckgoose::os
