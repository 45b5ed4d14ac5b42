#pragma once

#include <sys/types.h>

#include <expected>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/types.hpp"

namespace duckduckgoose::os {

/// A control group (cgroup), usually a child of the cgroup of this process. One call kills all
/// processes in the group, and their children stay in the group. Source: cgroups(7), version 2;
/// kernel documentation, admin-guide/cgroup-v2, cgroup.kill (Linux 5.14).
class Cgroup {
 public:
  /// Creates a cgroup that is named after this process and `run_id`. Also removes the cgroups that
  /// dead processes have left behind. The error says why no cgroup can be created.
  [[nodiscard]] static std::expected<Cgroup, std::string> make(const std::string& run_id);

  /// Returns the cgroup at `path` that an earlier run of the program created with `run_id`. None:
  /// the cgroup no longer exists, or has another run id.
  [[nodiscard]] static std::optional<Cgroup> of_run(const std::string& path,
                                                    const std::string& run_id);

  /// The group in which systemd starts `unit`. The group need not exist yet.
  [[nodiscard]] static Cgroup of_unit(std::string_view slice, const std::string& unit);
  [[nodiscard]] static Cgroup at(std::string path) { return Cgroup{std::move(path)}; }

  [[nodiscard]] const std::string& path() const { return path_; }

  /// Like fork(2), but the child starts inside the cgroup. Moving a child later takes 10 ms and
  /// more, because the kernel waits for all CPUs. None: the kernel cannot fork into the cgroup, and
  /// no child was created. Source: clone(2), CLONE_INTO_CGROUP (Linux 5.7).
  [[nodiscard]] std::optional<pid_t> fork_into() const;
  /// Moves the calling process into the group. False: the kernel refused.
  [[nodiscard]] bool enter() const;
  /// The processes in the group that this process can see.
  [[nodiscard]] std::vector<pid_t> processes() const;
  /// Sends SIGKILL to all processes in the group.
  void kill() const;
  /// True if no living process is in the group.
  [[nodiscard]] bool is_empty() const;
  /// Like kill(), but also freezes the group until thaw(). So a process that another program puts
  /// into the group later can do nothing. True: there was a process to kill.
  [[nodiscard]] bool freeze_and_kill() const;
  void thaw() const;
  /// Blocks until the last process of the group has ended, a signal arrives, or `limit` has passed.
  void await_end(Duration limit) const { await_end_of_any({this, 1}, limit); }
  /// Like await_end(), but returns as soon as one of the groups has lost its last process.
  static void await_end_of_any(std::span<const Cgroup> groups, Duration limit);
  /// Removes the group if it is empty.
  void remove() const;

 private:
  explicit Cgroup(std::string path) : path_{std::move(path)} {}

  std::string path_;
};

}  // namespace duckduckgoose::os
