#include "os/process/priority.hpp"

#include <sched.h>
#include <sys/resource.h>
#include <unistd.h>

#include <charconv>
#include <filesystem>
#include <optional>
#include <string>
#include <system_error>

#include "os/process/processes.hpp"
#include "os/process/seccomp.hpp"

namespace duckduckgoose::os {
namespace {

constexpr int own_nice = -20;
/// At -1000, the kernel could not kill even a process of ours that leaks memory.
constexpr int own_oom_score = -900;
constexpr const char* own_oom_file = "/proc/self/oom_score_adj";

struct Priority {
  int nice = 0;
  int oom_score = 0;
};
std::optional<Priority> inherited_priority;

/// Each thread has its own nice value. 0 means the calling thread.
int nice_of(pid_t thread) { return getpriority(PRIO_PROCESS, static_cast<id_t>(thread)); }
bool set_nice(pid_t thread, int value) {
  return setpriority(PRIO_PROCESS, static_cast<id_t>(thread), value) == 0;
}

int read_oom_score(const std::string& file) {
  const std::string text = read_pseudo_file(file);
  int score = 0;
  std::from_chars(text.data(), text.data() + text.size(), score);
  return score;
}

/// Without CAP_SYS_RESOURCE, a positive score can often still be lowered to 0.
void lower_oom_score(const std::string& file) {
  for (const int score : {own_oom_score, 0}) {
    if (read_oom_score(file) <= score || write_pseudo_file(file, std::to_string(score))) return;
  }
}

/// Makes the kernel restore the thread's present nice value in its children. That is possible only
/// if the value is 0.
bool reset_nice_on_fork(pid_t thread) {
  const sched_param none{};
  return nice_of(thread) == 0 && sched_getscheduler(thread) == SCHED_OTHER &&
         sched_setscheduler(thread, SCHED_OTHER | SCHED_RESET_ON_FORK, &none) == 0;
}

void raise_from_outside(pid_t process) {
  lower_oom_score(proc_path(process, "oom_score_adj"));
  // A filter might prevent the children of the process from restoring their own nice value.
  const bool can_restore = !has_seccomp_filter(process);
  for (const pid_t thread : threads_of(process)) {
    if (can_restore || reset_nice_on_fork(thread)) set_nice(thread, own_nice);
  }
}

}  // namespace

void raise_priority() {
  inherited_priority = {.nice = nice_of(0), .oom_score = read_oom_score(own_oom_file)};
  lower_oom_score(own_oom_file);
  // With SystemCallFilter=~@resources, setpriority(2) kills the caller.
  if (!survives_seccomp([] { set_nice(0, nice_of(0)); })) return;
  // RLIMIT_NICE might permit only part of the range.
  for (int value = own_nice; value < inherited_priority->nice; ++value) {
    if (set_nice(0, value)) return;
  }
}

void restore_priority() {
  if (!inherited_priority) return;
  const auto [nice_value, oom_score] = *inherited_priority;
  if (read_oom_score(own_oom_file) < oom_score) {
    static_cast<void>(write_pseudo_file(own_oom_file, std::to_string(oom_score)));
  }
  if (nice_of(0) < nice_value) set_nice(0, nice_value);
}

/// A helper has a name of its own, but still runs the keeper's binary.
void raise_priority_of(pid_t keeper) {
  raise_from_outside(keeper);
  for (const pid_t child : children_of(keeper)) {
    std::error_code ignored;
    const bool is_helper =
        read_pseudo_file(proc_path(child, "comm")).starts_with("ddg-") &&
        std::filesystem::equivalent(proc_path(child, "exe"), proc_path(keeper, "exe"), ignored);
    if (is_helper) raise_from_outside(child);
  }
}

}  // namespace duckduckgoose::os
