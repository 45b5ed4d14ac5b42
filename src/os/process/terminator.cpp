#include "os/process/terminator.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>

#include "os/process/process_tree.hpp"
#include "os/process/processes.hpp"

namespace duckduckgoose::os {
namespace {

/// A script's process is named after the script, so this looks at the executable. After an upgrade,
/// that is "/usr/bin/bash (deleted)".
bool is_shell(pid_t process) {
  constexpr std::array<std::string_view, 6> shells{"sh", "dash", "bash", "ksh93", "zsh", "busybox"};
  std::error_code ignored;
  const std::string name =
      std::filesystem::read_symlink(proc_path(process, "exe"), ignored).filename();
  return std::ranges::count(shells, name.substr(0, name.find(' '))) > 0;
}

}  // namespace

void Terminator::begin(pid_t command) {
  constexpr WalkLimits limits{.processes = 64, .other_threads = 0};  // The keeper has deadlines.
  signalled_.clear();
  for (const pid_t it : with_descendants({command}, limits)) {
    const auto leader = it != command && getpgid(it) == it ? find_process(it) : std::nullopt;
    if (leader && getpgid(leader->parent) == command && is_shell(leader->parent)) terminate(it);
  }
}

bool Terminator::terminate_orphans(const std::vector<pid_t>& orphans) {
  bool is_any = false;
  for (const pid_t it : orphans) {
    const pid_t group = getpgid(it);
    if (group <= 1 || group == getpgrp()) continue;  // our own helpers
    terminate(group);
    is_any = true;
  }
  return is_any;
}

void Terminator::terminate(pid_t group) {
  if (std::ranges::count(signalled_, group) > 0) return;
  signalled_.push_back(group);
  kill(-group, SIGTERM);
}

}  // namespace duckduckgoose::os
