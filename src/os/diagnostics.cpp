#include "os/diagnostics.hpp"

#include <unistd.h>

#include <cerrno>
#include <system_error>
#include <tuple>

namespace duckduckgoose::os {

std::string last_error(const std::string& call) {
  return call + " failed: " + std::generic_category().message(errno);
}

void print_error(const std::string& message) {
  const std::string line = "duckduckgoose: " + message + "\n";
  std::ignore = write(STDERR_FILENO, line.data(), line.size());
}

}  // namespace duckduckgoose::os
