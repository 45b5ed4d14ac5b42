#include "os/apps_group.hpp"

#include <fstream>
#include <sstream>
#include <string>

namespace duckduckgoose::os {

/// getgrnam() could block the loop on a directory server.
std::optional<std::uint32_t> apps_group_id() {
  std::ifstream groups{"/etc/group"};
  for (std::string line; std::getline(groups, line);) {
    if (!line.starts_with("duckduckgoose-apps:")) continue;
    std::istringstream rest{line.substr(line.find(':', line.find(':') + 1) + 1)};
    if (std::uint32_t id = 0; rest >> id) return id;
  }
  return std::nullopt;
}

}  // namespace duckduckgoose::os
