#include "os/process/cgroup.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <linux/sched.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <iterator>
#include <memory>
#include <sstream>
#include <string_view>
#include <utility>

#include "os/descriptor.hpp"
#include "os/diagnostics.hpp"
#include "os/process/processes.hpp"

namespace duckduckgoose::os {
namespace {

constexpr std::string_view prefix = "duckduckgoose-";

/// The cgroup v2 mount point. Empty: not mounted. The standard place is preferred, because a second
/// mount, such as Calico's, might show only part of the hierarchy or be removed later.
std::string mount_point() {
  std::string first;
  std::istringstream lines{read_pseudo_file("/proc/self/mountinfo")};
  for (std::string line; std::getline(lines, line);) {
    if (line.find(" - cgroup2 ") == std::string::npos) continue;
    std::istringstream fields{line};
    std::string field;
    for (int i = 0; i < 5; ++i) fields >> field;
    if (field == "/sys/fs/cgroup" || field == "/sys/fs/cgroup/unified") return field;
    if (first.empty()) first = field;
  }
  return first;
}

/// The path in the line "0::/path" of /proc/PID/cgroup.
std::string path_of(const std::string& process) {
  constexpr std::string_view mark = "0::";
  std::istringstream lines{read_pseudo_file("/proc/" + process + "/cgroup")};
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(mark)) return line.substr(mark.size());
  }
  return {};
}

/// Removes groups left behind by killed keepers. rmdir(2) succeeds only on empty ones.
void remove_stale(const std::string& parent) {
  const std::unique_ptr<DIR, int (*)(DIR*)> directory{opendir(parent.c_str()), closedir};
  if (!directory) return;
  while (const dirent* const entry = readdir(directory.get())) {  // NOLINT(concurrency-mt-unsafe)
    const std::string_view name{entry->d_name};
    if (!name.starts_with(prefix)) continue;
    const std::string_view rest = name.substr(prefix.size());
    const std::string process{rest.substr(0, rest.find('-'))};
    if (access(("/proc/" + process).c_str(), F_OK) != 0)
      rmdir((parent + "/" + entry->d_name).c_str());
  }
}

/// systemd prefixes a directory with "_" if its name could collide with one of the kernel's files.
/// Since version 254, that includes names such as "memory.cache.service".
std::string escaped(const std::string& unit, const std::function<int()>& systemd_version) {
  constexpr auto controllers = std::to_array<std::string_view>(
      {"cpu", "cpuacct", "cpuset", "io", "blkio", "memory", "devices", "pids", "bpf-firewall",
       "bpf-devices", "bpf-foreign", "bpf-socket-bind", "bpf-restrict-network-interfaces"});
  const std::size_t dot = unit.find('.');
  const bool is_reserved = unit.starts_with('_') || dot == 0 || unit.starts_with("cgroup.") ||
                           (std::ranges::count(controllers, unit.substr(0, dot)) > 0 &&
                            (dot == unit.rfind('.') || systemd_version() >= 254));
  return is_reserved ? "_" + unit : unit;
}

/// Identifies a unit's group wherever the hierarchy is mounted: "a-b.slice/c.service". The name of
/// a slice implies its parents, and the root slice has no directory of its own.
std::filesystem::path slice_and_unit(const std::filesystem::path& group) {
  const std::filesystem::path parent = group.parent_path().filename();
  return parent.extension() == ".slice" ? parent / group.filename() : group.filename();
}

/// Only the first call can wait for the disk.
bool has_systemd_executor() {
  static const bool exists = access("/usr/lib/systemd/systemd-executor", F_OK) == 0 ||
                             access("/lib/systemd/systemd-executor", F_OK) == 0;
  return exists;
}

}  // namespace

Cgroup Cgroup::at(std::string path) {
  has_systemd_executor();  // so that freeze_and_kill() does not need the disk
  return Cgroup{std::move(path)};
}

std::expected<Cgroup, std::string> Cgroup::make(const std::string& run_id) {
  const std::string mounted = mount_point();
  const std::string own = path_of("self");
  if (mounted.empty() || own.empty()) {
    return std::unexpected("the cgroup v2 file system is not mounted");
  }
  const std::string parent = mounted + (own == "/" ? "" : own);
  remove_stale(parent);
  const std::string path =
      parent + "/" + std::string{prefix} + std::to_string(getpid()) + "-" + run_id;
  if (mkdir(path.c_str(), S_IRWXU) != 0 && errno != EEXIST)
    return std::unexpected(last_error("mkdir " + path));
  Cgroup cgroup{path};
  if (access((path + "/cgroup.kill").c_str(), W_OK) != 0 ||
      access((path + "/cgroup.procs").c_str(), W_OK) != 0) {
    std::string why = last_error("access to " + path + "/cgroup.kill");
    cgroup.remove();
    return std::unexpected(std::move(why));
  }
  return cgroup;
}

std::optional<Cgroup> Cgroup::for_run(const std::string& path, const std::string& run_id) {
  const std::string_view name = std::string_view{path}.substr(path.rfind('/') + 1);
  const bool is_its = name.starts_with(prefix) && name.ends_with("-" + run_id);
  if (!is_its || access((path + "/cgroup.kill").c_str(), W_OK) != 0) return std::nullopt;
  return Cgroup{path};
}

/// systemd itself runs in init.scope, directly under the root of the hierarchy that it manages.
/// Slices nest: "a-b.slice" is at a.slice/a-b.slice.
Cgroup Cgroup::for_unit(std::string_view slice, const std::string& unit,
                        const std::function<int()>& systemd_version) {
  const std::string first = path_of("1");
  std::string path = mount_point() + first.substr(0, first.rfind('/')) + "/";
  const std::string_view words = slice.substr(0, slice.rfind('.'));
  for (std::size_t end = 0; !words.starts_with('-') && end < words.size();) {
    end = std::min(words.find('-', end + 1), words.size());
    path += escaped(std::string{words.substr(0, end)} + ".slice", systemd_version) + "/";
  }
  return Cgroup{path + escaped(unit, systemd_version)};
}

/// This fork bypasses the C library, so it is safe only in a single-threaded process. Otherwise the
/// child could deadlock on a lock that another thread held.
std::optional<pid_t> Cgroup::fork_into() const {
  struct stat threads{};
  constexpr nlink_t links_of_one = 3;  // a directory has two links, plus one per subdirectory
  if (stat("/proc/self/task", &threads) != 0 || threads.st_nlink != links_of_one) return {};
  const Descriptor group{open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (!group.is_open()) return {};
  clone_args how{};
  how.flags = CLONE_INTO_CGROUP;
  how.exit_signal = SIGCHLD;
  how.cgroup = static_cast<__u64>(group.get());
  const long child = syscall(SYS_clone3, &how, sizeof how);
  if (child < 0) return {};
  return static_cast<pid_t>(child);
}

/// Recreates the group if necessary, because a process that cannot see this process might have
/// considered the group stale and removed it.
bool Cgroup::enter() const {
  mkdir(path_.c_str(), S_IRWXU);
  return write_pseudo_file(path_ + "/cgroup.procs", "0");
}

std::vector<pid_t> Cgroup::processes() const {
  std::vector<pid_t> found;
  std::istringstream ids{read_pseudo_file(path_ + "/cgroup.procs")};
  for (pid_t id = 0; ids >> id;) {
    if (id != 0) found.push_back(id);
  }
  return found;
}

std::vector<pid_t> Cgroup::all_processes() const {
  std::vector<pid_t> found = processes();
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator it{path_, error}, end; it != end;
       it.increment(error)) {
    if (it->is_directory(error))
      std::ranges::copy(at(it->path()).processes(), std::back_inserter(found));
  }
  return found;
}

bool Cgroup::is_same_unit(const std::string& path) const {
  return slice_and_unit(path) == slice_and_unit(path_);
}

bool Cgroup::lacks_this_process() const {
  std::filesystem::path own = path_of("self");
  for (; own.has_relative_path(); own = own.parent_path()) {
    if (is_same_unit(own)) return false;
  }
  return !own.empty();
}

void Cgroup::kill() const { static_cast<void>(write_pseudo_file(path_ + "/cgroup.kill", "1")); }

/// systemd can stall while starting a unit, and resume after the service has moved to another
/// machine. Up to version 254, systemd forks and then moves the child into this group, which
/// freezes the child. Later versions fork directly into the group and would hang if the child were
/// frozen, so their fork must be made to fail. If that is impossible, the group is not frozen.
/// Those later versions are the ones that have systemd-executor.
bool Cgroup::freeze_and_kill() const {
  const bool can_freeze = write_pseudo_file(path_ + "/pids.max", "0") || !has_systemd_executor();
  if (can_freeze) static_cast<void>(write_pseudo_file(path_ + "/cgroup.freeze", "1"));
  const bool is_any = !is_empty();
  if (is_any) kill();
  return is_any;
}

/// In this order, systemd can never fork into a group that is still frozen.
void Cgroup::thaw() const {
  static_cast<void>(write_pseudo_file(path_ + "/cgroup.freeze", "0"));
  static_cast<void>(write_pseudo_file(path_ + "/pids.max", "max"));
}

void Cgroup::await_any_empty(std::span<const Cgroup> groups, Duration limit) {
  std::vector<Descriptor> files;
  std::vector<pollfd> changes;
  for (const Cgroup& group : groups) {
    const Descriptor& events =
        files.emplace_back(open((group.path_ + "/cgroup.events").c_str(), O_RDONLY | O_CLOEXEC));
    std::array<char, 64> text{};  // poll(2) reports changes since the last read
    if (!events.is_open() || read(events.get(), text.data(), text.size()) <= 0) return;
    if (std::string_view{text.data(), text.size()}.contains("populated 0")) return;
    changes.push_back({.fd = events.get(), .events = POLLPRI, .revents = 0});
  }
  poll(changes.data(), changes.size(), static_cast<int>(limit / std::chrono::milliseconds{1}));
}

/// A group that no longer exists must have been empty, or it could not have been removed.
bool Cgroup::is_empty() const {
  const std::string events = path_ + "/cgroup.events";
  const bool is_gone = access(events.c_str(), F_OK) != 0 && errno == ENOENT;
  return is_gone || read_pseudo_file(events).find("populated 0") != std::string::npos;
}

void Cgroup::remove() const { rmdir(path_.c_str()); }

}  // namespace duckduckgoose::os
