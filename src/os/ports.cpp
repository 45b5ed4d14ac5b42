#include "os/ports.hpp"

#include <unistd.h>

#include <charconv>
#include <sstream>
#include <string>

#include "os/process/processes.hpp"

namespace duckduckgoose::os {

bool is_trusted_port(std::uint16_t port) {
  constexpr std::string_view listens = "0A";
  constexpr int hexadecimal = 16;
  bool is_ours = false;
  for (const char* table : {"/proc/self/net/tcp", "/proc/self/net/tcp6"}) {
    std::istringstream lines{read_pseudo_file(table)};
    std::string line;
    std::getline(lines, line);  // skip the header
    while (std::getline(lines, line)) {
      std::istringstream columns{line};
      std::string number, local, remote, state, queues, timer, retries;
      uid_t owner = 0;
      columns >> number >> local >> remote >> state >> queues >> timer >> retries >> owner;
      const std::string_view digits = std::string_view{local}.substr(local.rfind(':') + 1);
      std::uint16_t found = 0;
      std::from_chars(digits.data(), digits.data() + digits.size(), found, hexadecimal);
      if (!columns || state != listens || found != port) continue;
      if (owner != 0 && owner != geteuid()) return false;
      is_ours = true;
    }
  }
  return is_ours;
}

}  // namespace duckduckgoose::os
