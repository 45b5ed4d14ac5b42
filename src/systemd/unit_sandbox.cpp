#include "systemd/unit_sandbox.hpp"

#include <fmt/format.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <sstream>

#include "config/text.hpp"
#include "config/workload.hpp"
#include "os/run_directory.hpp"
#include "systemd/systemd.hpp"

namespace duckduckgoose::systemd {
namespace {

/// The setting that hides the machine's `path` from our commands, or makes it read-only if they
/// `must_write` there, followed by the fix. The innermost mount decides. Empty: there is none.
std::string obstacle_to(const UnitProperties& unit, const std::string& path,
                        bool must_write = false) {
  std::string obstacle;
  for (const std::string key : {"RootDirectory", "RootImage"}) {
    const std::string root = property_of(unit, key);
    if (root.size() <= 1 || property_of(unit, "RootDirectoryStartOnly") == "yes") continue;
    obstacle = fmt::format(
        "{}= hides {}; add RootDirectoryStartOnly=yes to the unit, but note that its other "
        "commands, such as ExecStop=, then run outside that root",
        key, path);
  }
  std::size_t depth = 0;
  for (const std::string key :
       {"TemporaryFileSystem", "MountImages", "BindReadOnlyPaths", "BindPaths"}) {
    for (const std::string& mount : list_items(unit, {key})) {
      // A mount is "[-]SOURCE:TARGET[:OPTIONS]", or "TARGET[:OPTIONS]" for a temporary file system.
      std::istringstream fields{mount.substr(mount.starts_with('-') ? 1 : 0)};
      std::string source;
      std::string target;
      if (key != "TemporaryFileSystem") std::getline(fields, source, ':');
      std::getline(fields, target, ':');
      if (target.size() < depth || (target != "/" && !(path + "/").starts_with(target + "/")))
        continue;
      depth = target.size();
      obstacle = source == target && !(must_write && key == "BindReadOnlyPaths")
                     ? ""
                     : fmt::format("{0}= {1} {2}; add {3}={2} to the unit", key,
                                   source == target ? "write-protects" : "hides", path,
                                   path.starts_with("/usr") ? "BindReadOnlyPaths" : "BindPaths");
    }
  }
  return obstacle;
}

std::string obstacle_to_runner(const UnitProperties& unit) {
  return obstacle_to(unit, std::string{os::RunDirectory::parent}, is_oneshot(unit));
}

std::string refusal(const UnitProperties& unit, const std::string& obstacle) {
  return fmt::format("duckduckgoose cannot run its ExecCondition= in {}, because {}",
                     property_of(unit, "Id"), obstacle);
}

}  // namespace

std::string why_sandbox_blocks_guard(const UnitProperties& unit, const std::string& program) {
  const bool has_copy = unit.contains("RootDirectory") &&
                        access((property_of(unit, "RootDirectory") + program).c_str(), X_OK) == 0;
  // If all of /usr is hidden, the fix must also bring back the program's libraries.
  std::string obstacle = obstacle_to(unit, "/usr");
  if (obstacle.empty()) {
    obstacle = obstacle_to(unit, program);
    if (obstacle.empty()) obstacle = obstacle_to(unit, "/usr/lib");
  } else if (has_copy || obstacle_to(unit, program).empty()) {
    obstacle.clear();
  }
  const bool can_ask_node = obstacle_to(unit, "/proc").empty() &&
                            property_of(unit, "PrivateNetwork") != "yes" &&
                            !unit.contains("NetworkNamespacePath");
  if (obstacle.empty() && (is_oneshot(unit) || !can_ask_node)) obstacle = obstacle_to_runner(unit);
  // The recorder looks up its own unit and asks systemd about it.
  for (const char* const path : {"/proc", "/run/systemd"}) {
    if (obstacle.empty() && is_oneshot(unit)) obstacle = obstacle_to(unit, path);
  }
  return obstacle.empty() ? "" : refusal(unit, obstacle);
}

std::string sandbox_warning(const UnitProperties& unit) {
  const std::string obstacle = obstacle_to_runner(unit);
  if (obstacle.empty()) return {};
  return property_of(unit, "Id") + " can start only while a node responds on port 4001, because " +
         obstacle;
}

/// A separate process tries the directory, because a network file system can hang.
std::string why_working_directory_blocks_guard(const UnitProperties& unit) {
  const std::string directory = property_of(unit, "WorkingDirectory");
  // `systemctl show` prints the prefix "-" as "!".
  if (geteuid() != 0 || directory.empty() || directory.starts_with('!')) return {};
  const std::string word =
      directory == "~" ? "~" + config::shell_quote(property_of(unit, "User"))
                       : config::shell_quote(property_of(unit, "RootDirectory") + directory);
  const std::string command =
      fmt::format("exec timeout --signal=KILL {} {} unit enter {}", reply_timeout_seconds,
                  config::shell_quote(config::executable_path()), word);
  const int status = std::system(command.c_str());  // NOLINT(concurrency-mt-unsafe,cert-env33-c)
  const int error = WIFEXITED(status) ? WEXITSTATUS(status) : 0;
  const bool is_only_in_image = error == ENOENT && unit.contains("RootImage") &&
                                property_of(unit, "RootDirectoryStartOnly") == "yes";
  if (error != EACCES && !is_only_in_image) return {};
  return refusal(
      unit,
      fmt::format(
          "root cannot enter its WorkingDirectory=; change that setting to WorkingDirectory=-{}",
          directory));
}

}  // namespace duckduckgoose::systemd
