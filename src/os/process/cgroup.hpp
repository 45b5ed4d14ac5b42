#pragma once

#include <sys/types.h>

#include <expected>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/types.hpp"

namespace duckduckgoose::os {

/// A control group, usually a child of this process's cgroup. Child processes stay in the group,
/// and a single call kills them all. Source: cgroups(7), version 2; kernel documentation,
/// admin-guide/cgroup-v2, cgroup.kill (Linux 5.14).
class Cgroup {
 public:
  /// Creates a cgroup named after this process and `run_id`, and removes any that dead processes
  /// left behind.
  [[nodiscard]] static std::expected<Cgroup, std::string> make(const std::string& run_id);

  /// Returns the cgroup that an earlier run with `run_id` created at `path`. None: it no longer
  /// exists, or has a different run id.
  [[nodiscard]] static std::optional<Cgroup> for_run(const std::string& path,
                                                     const std::string& run_id);

  /// The group in which systemd starts `unit`. The group need not exist yet. `systemd_version` is
  /// called only for the rare names whose path depends on it.
  [[nodiscard]] static Cgroup for_unit(std::string_view slice, const std::string& unit,
                                       const std::function<int()>& systemd_version);
  [[nodiscard]] static Cgroup at(std::string path);

  [[nodiscard]] const std::string& path() const { return path_; }

  /// Like fork(2), but the child starts inside the cgroup. Moving a child later takes 10 ms or
  /// more, because the kernel waits for all CPUs. None: the kernel cannot fork into the cgroup, and
  /// no child was created. Source: clone(2), CLONE_INTO_CGROUP (Linux 5.7).
  [[nodiscard]] std::optional<pid_t> fork_into() const;
  /// Moves the calling process into the group. Returns false on failure.
  [[nodiscard]] bool enter() const;
  /// The group's processes that are visible to us.
  [[nodiscard]] std::vector<pid_t> processes() const;
  /// Like processes(), but includes the subgroups.
  [[nodiscard]] std::vector<pid_t> all_processes() const;
  /// True if `path` leads to the same unit's group, even if it does so through another mount.
  [[nodiscard]] bool is_same_unit(const std::string& path) const;
  /// True if the calling process is known to be neither in this unit's group nor in a subgroup.
  [[nodiscard]] bool lacks_this_process() const;
  /// Sends SIGKILL to all processes in the group.
  void kill() const;
  /// True if the group has no live processes.
  [[nodiscard]] bool is_empty() const;
  /// Like kill(), but also freezes the group until thaw(), so that a process moved into it later
  /// cannot run. Returns true if there was anything to kill.
  [[nodiscard]] bool freeze_and_kill() const;
  void thaw() const;
  /// Blocks until the group is empty, a signal arrives, or `limit` elapses.
  void await_empty(Duration limit) const { await_any_empty({this, 1}, limit); }
  /// Like await_empty(), but returns as soon as any of the groups is empty.
  static void await_any_empty(std::span<const Cgroup> groups, Duration limit);
  /// Removes the group if it is empty.
  void remove() const;

 private:
  explicit Cgroup(std::string path) : path_{std::move(path)} {}

  std::string path_;
};

}  // namespace duckduckgoose::os
