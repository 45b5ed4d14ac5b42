#include "node/names/apps_group.hpp"

#include <sys/stat.h>

#include <cerrno>
#include <cstdint>
#include <fstream>
#include <system_error>

#include "os/apps_group.hpp"

namespace duckduckgoose::node {
namespace {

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
  const auto group = os::apps_group_id();
  if (!group || !socket.peer_has_group(*group)) {
    const std::string why{os::not_in_apps_group};
    if (!group) {
      return why +
             ", and create that group with `groupadd --system duckduckgoose-apps`; in a container, "
             "run the program as the node's user instead";
    }
    if (!is_unmapped(*group)) return why + std::string{os::dropped_group_advice};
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
