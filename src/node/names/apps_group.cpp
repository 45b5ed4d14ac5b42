#include "node/names/apps_group.hpp"

#include <sys/stat.h>

#include <cerrno>
#include <cstdint>
#include <fstream>
#include <sstream>
#include <system_error>

namespace duckduckgoose::node {
namespace {

/// The ID of duckduckgoose-apps. getgrnam() could block the loop on a directory server.
std::optional<std::uint32_t> apps_group_id() {
  std::ifstream groups{"/etc/group"};
  for (std::string line; std::getline(groups, line);) {
    if (!line.starts_with("duckduckgoose-apps:")) continue;
    std::istringstream rest{line.substr(line.find(':', line.find(':') + 1) + 1)};
    if (std::uint32_t id = 0; rest >> id) return id;
  }
  return std::nullopt;
}

/// True if this process's user namespace has no ID for the group, as with PrivateUsers=yes.
bool is_unmapped(std::uint32_t group) {
  std::ifstream map{"/proc/self/gid_map"};
  for (std::uint64_t first = 0, outside = 0, count = 0; map >> first >> outside >> count;) {
    if (first <= group && group < first + count) return false;
  }
  return map.is_open();
}

}  // namespace

bool is_application(const names::RunnerHello& hello) {
  return hello.is_library() && !hello.job && !hello.records && !hello.hook && hello.vips.empty();
}

std::optional<std::string> why_group_refuses(const net::LocalConnection& socket,
                                             const std::string& service_file) {
  const auto group = apps_group_id();
  if (!group || !socket.peer_has_group(*group)) {
    std::string why =
        "this user is not allowed to use the library; add SupplementaryGroups=duckduckgoose-apps "
        "to the [Service] section of the program's systemd unit";
    if (!group) {
      return why +
             ", and create that group with `groupadd --system duckduckgoose-apps`; in a container, "
             "run the program as the node's user instead";
    }
    if (!is_unmapped(*group)) {
      return why +
             "; if the program changes its own user, as uWSGI and gunicorn can, also run `usermod "
             "--append --groups duckduckgoose-apps USER`, and give gunicorn --initgroups";
    }
    return why +
           "; the node's sandbox also hides that group, so enable and restart the node's unit, or "
           "set PrivateUsers=no in it if you have customised it";
  }
  // A dangling link is still a service file, and an inaccessible directory might contain one.
  struct stat found{};
  const int error = lstat(service_file.c_str(), &found) == 0 ? 0 : errno;
  if (error == ENOENT) return std::nullopt;
  const std::string rule = "members of duckduckgoose-apps can join only services without a file";
  if (error == 0) {
    return rule + ", but " + service_file +
           " exists; use another name, or delete the file if no runner uses it";
  }
  return rule + ", but the node cannot check " + service_file + ": " +
         std::generic_category().message(error) + "; let all users enter its directories";
}

}  // namespace duckduckgoose::node
