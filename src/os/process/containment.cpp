#include "os/process/containment.hpp"

#include <sys/eventfd.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <thread>
#include <utility>

#include "os/diagnostics.hpp"
#include "os/process/kill_notice.hpp"
#include "os/process/memory_holder.hpp"
#include "os/process/pid_namespace.hpp"
#include "os/shared_memory.hpp"

namespace duckduckgoose::os {
namespace {

/// The pause that lets killed processes disappear. It is short so that a sweep does not miss a
/// process that forks and then exits.
constexpr std::chrono::microseconds sweep_interval{100};

constexpr const char* mark_name = "DUCK_RUN_ID";

static_assert(std::atomic<pid_t>::is_always_lock_free);

bool is_first_process() { return getpid() == 1; }

/// A numeric hash of `run_id` (FNV-1a), for places that cannot hold text.
rlim_t number_of(std::string_view run_id) {
  std::uint64_t number = 0xcbf29ce484222325U;
  for (const char it : run_id) number = (number ^ static_cast<unsigned char>(it)) * 0x100000001b3U;
  return number >> 1U;  // the maximum value means "unlimited"
}

/// Marks this process and its descendants. The environment alone is not enough: many programs
/// overwrite it, for example to set their title in `ps`, and only root can read the environment of
/// another user's process. The mark is therefore also stored in RLIMIT_LOCKS, which Linux has
/// ignored since 2.4.25.
void mark_this_process(std::string_view run_id) {
  rlimit limit{};
  if (getrlimit(RLIMIT_LOCKS, &limit) != 0) return;
  limit.rlim_cur = number_of(run_id);
  setrlimit(RLIMIT_LOCKS, &limit);  // best effort: this might not be permitted
}

void await_event(const Descriptor& event) {
  eventfd_t count = 0;
  while (eventfd_read(event.get(), &count) != 0 && errno == EINTR) {
  }
}

/// An exiting process keeps its children until the kernel has freed its memory. Meanwhile, they
/// can pass from one of its threads to another.
bool is_tree_alive(pid_t root) {
  return is_alive(root) || std::ranges::any_of(threads_of(root), [](pid_t thread) {
           return std::ranges::any_of(children_of(thread), is_tree_alive);
         });
}

}  // namespace

/// Reading a process's environment can block indefinitely while the kernel has its memory locked,
/// so this check lets us skip processes that predate the run.
bool may_belong_to_run(pid_t process, std::uint64_t began) {
  const auto it = find_process(process);
  return it && it->start_ticks >= began;
}

bool is_unreadable(pid_t process) { return !find_process(process) && ::kill(process, 0) == 0; }

bool belongs_to_run(pid_t process, const std::string& run_id) {
  return RunMarks{process}.has(run_id);
}

bool RunMarks::has(const std::string& run_id) {
  if (lock_limit_ == number_of(run_id)) return true;
  if (!environment_) environment_ = environment_of(process_);
  return has_entry(*environment_, std::string{mark_name} + "=" + run_id);
}

Containment::Containment(ContainLevel level, std::string run_id)
    : level_{level},
      run_id_{std::move(run_id)},
      chooser_{getpid()},
      chooser_start_ticks_{find_process(chooser_).value_or(Process{}).start_ticks} {
  for (const pid_t id : children_of(chooser_)) {
    if (const auto child = find_process(id)) spared_children_.push_back(*child);
  }
  pthread_sigmask(SIG_SETMASK, nullptr, &signal_mask_);
}

std::expected<Containment, std::string> Containment::choose(std::optional<ContainLevel> wanted,
                                                            std::string run_id) {
  Containment chosen{wanted.value_or(is_first_process() ? ContainLevel::pid1 : ContainLevel::sweep),
                     std::move(run_id)};
  chosen.shared_ = make_shared_memory<Shared>();
  if (!chosen.shared_) return std::unexpected(last_error("mmap"));
  if (wanted == ContainLevel::pid1 && !is_first_process()) {
    return std::unexpected("this process must be PID 1, but it is PID " + std::to_string(getpid()));
  }
  if (wanted == ContainLevel::pidns) {
    if (auto can = try_pid_namespace(); !can) return std::unexpected(std::move(can.error()));
  }
  if (!is_visible_in_proc()) {
    return std::unexpected(
        "cannot track child processes: /proc is not mounted or belongs to another PID namespace; "
        "mount /proc for this namespace");
  }
  if (wanted.value_or(ContainLevel::cgroup) == ContainLevel::cgroup) {
    auto group = Cgroup::make(chosen.run_id_);
    if (group) {
      chosen.level_ = ContainLevel::cgroup;
      chosen.cgroup_ = *std::move(group);
    } else if (wanted) {
      return std::unexpected(std::move(group.error()));
    }
  }
  return chosen;
}

/// An exiting process remains the parent of its children for a while but no longer adopts orphans,
/// so it is treated as dead.
pid_t Containment::living_chooser() const {
  if (getppid() != chooser_) return 0;
  const auto chooser = find_process(chooser_);
  return chooser && !chooser->is_exiting ? chooser_ : 0;
}

std::expected<pid_t, std::string> Containment::start(
    const Program& program, const std::function<void(pid_t group)>& before_exec) const {
  shared_->has_started = true;
  Program marked = program;
  set_variable(marked.environment, mark_name, run_id_);
  const pid_t starter = getpid();
  const auto may_start = [this, starter] { return !is_forbidden(starter); };
  if (level_ == ContainLevel::pidns) {
    // If the starter dies, its child must be able to tell when the kernel has killed everything.
    // Mark the init process: it exits last, and the program might overwrite its own environment.
    const auto prepare = [&] {
      mark_this_process(run_id_);
      return may_start();
    };
    return start_in_pid_namespace(marked, signal_mask_, prepare, [this](pid_t first) {
      shared_->orphan_names = {};
      process_names(children_of(getpid()))
          .copy(shared_->orphan_names.data(), process_names_bytes_max);
      shared_->left_orphans = first;
    });
  }
  const Descriptor gate{before_exec ? eventfd(0, EFD_CLOEXEC) : -1};
  if (before_exec && !gate.is_open()) return std::unexpected(last_error("eventfd"));
  const auto in_group = cgroup_ ? cgroup_->fork_into() : std::nullopt;
  const pid_t child = in_group ? *in_group : fork();
  if (child < 0) return std::unexpected(last_error("fork"));
  if (child > 0) {
    setpgid(child, child);  // also set here, so that the group exists when this returns
    if (before_exec) {
      before_exec(child);
      eventfd_write(gate.get(), 1);
    }
    return child;
  }
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != starter) _exit(exit_code::not_executable);
  if (before_exec) await_event(gate);
  if (!may_start()) _exit(exit_code::not_executable);
  if (cgroup_ && !in_group && !cgroup_->enter()) {
    print_error(last_error("moving the command into its cgroup"));
    _exit(exit_code::not_executable);
  }
  mark_this_process(run_id_);
  exec_program(marked, signal_mask_);
}

void Containment::signal(pid_t program, int number) {
  if (::kill(-program, number) != 0 || number == SIGKILL) ::kill(program, number);
}

void Containment::terminate_groups(pid_t program) {
  terminator_.begin(program);
  signal(program, SIGTERM);
}

bool Containment::terminate_orphans(const std::vector<pid_t>& known) {
  return terminator_.terminate_orphans(other_children(getpid(), known));
}

void Containment::send_kill_notice(pid_t program, Instant kill_at) {
  sigqueue(program, SIGTERM, {.sival_int = kill_notice_value(kill_at)});
}

void Containment::kill_tree(pid_t program) {
  constexpr WalkLimits limits{.processes = 64};  // The caller has deadlines to meet.
  for (const pid_t it : with_descendants({program}, limits)) signal(it, SIGKILL);
}

bool Containment::has_group(pid_t program) { return ::kill(-program, 0) == 0; }

std::optional<int> Containment::reap(pid_t program) {
  int status = 0;
  const pid_t ended = waitpid(program, &status, WNOHANG);
  if (ended == 0) return std::nullopt;
  return ended > 0 ? exit_code_of(status) : exit_code::signalled + SIGKILL;
}

bool Containment::has_orphans(const std::vector<pid_t>& known) const {
  const std::vector<pid_t> children = other_children(getpid(), known);
  if (children.empty()) return false;
  // A child that exits during the first look passes its own children on to us.
  return std::ranges::any_of(children, is_tree_alive) ||
         std::ranges::any_of(other_children(getpid(), known), is_tree_alive);
}

std::vector<pid_t> Containment::other_children(pid_t parent,
                                               const std::vector<pid_t>& known) const {
  std::vector<pid_t> children = children_of(parent);
  std::erase_if(children, [&](pid_t child) {
    return std::ranges::find(known, child) != known.end() || is_spared(child);
  });
  return children;
}

std::string Containment::orphan_names(const std::vector<pid_t>& known) const {
  if (level_ == ContainLevel::pidns) return shared_->orphan_names.data();
  return process_names(other_children(getpid(), known));
}

/// `su -` erases both of our marks, and pam_systemd moves its processes out of our control group.
/// Only their ancestry identifies them, and that is lost when the chooser dies.
void Containment::track_processes(bool searches_threads) const {
  if (level_ == ContainLevel::pidns) return;
  shared_->is_tracking = true;
  if (!shared_->has_started) return;
  shared_->tracked.remove_dead();
  auto roots = other_children(chooser_, {getpid(), shared_->untracked});
  // If the chooser has died, its PID might already belong to another process.
  if (living_chooser() != 0) shared_->tracked.add_trees(std::move(roots), searches_threads);
}

/// Clears the stored PID, because the kernel can reuse the PID.
bool Containment::left_orphans(pid_t program) const {
  return program != 0 && shared_->left_orphans.compare_exchange_strong(program, 0);
}

void Containment::forbid_starts(pid_t starter) const { shared_->forbidden_pid = starter; }

void Containment::permit_starts() const { shared_->forbidden_pid = 0; }

bool Containment::is_forbidden(pid_t starter) const { return shared_->forbidden_pid == starter; }

bool Containment::is_spared(pid_t child) const {
  const auto spared = std::ranges::find(spared_children_, child, &Process::id);
  return spared != spared_children_.end() && still_exists(*spared);
}

/// Kills by PID without inspecting each process, so that even if there are hundreds, none of them
/// has time to act. This is safe because a child's PID is not reused until we have reaped it.
bool Containment::kill_own_children(pid_t except) const {
  auto seen = try_children_of(getpid());
  if (!seen) return true;  // unknown, so assume that some are left
  std::vector<pid_t> found = *std::move(seen);
  std::erase_if(found,
                [&](pid_t it) { return it == except || is_memory_holder(it) || is_spared(it); });
  for (const pid_t it : found) ::kill(it, SIGKILL);
  return !found.empty();
}

bool Containment::kill(pid_t starter, pid_t except) const {
  const bool is_in_group = cgroup_ && !cgroup_->is_empty();
  if (is_in_group) cgroup_->kill();
  bool is_in_service = false;
  for (const Cgroup& it : unit_cgroups_) is_in_service = it.freeze_and_kill() || is_in_service;
  if (starter == getpid()) return kill_own_children(except) || is_in_group || is_in_service;
  const auto seen = starter != 0 ? try_children_of(starter) : try_all_processes();
  if (!seen) return true;
  bool is_any = is_in_group || is_in_service;
  // A frozen starter accumulates zombies. Begin with its newest child, which could otherwise fork
  // and exit while we inspect them.
  std::vector<pid_t> targets = *seen;
  if (starter != 0) std::ranges::reverse(targets);
  for (const pid_t it : targets) {
    if (it != except && kill_if_ours(it, starter)) is_any = true;
  }
  // A child that exited during the sweep might have left a successor.
  return is_any || (starter != 0 && try_children_of(starter) != seen);
}

/// Opens the process before inspecting it, because with thousands of processes the PID could
/// be reused in between. Ignores zombie children of `starter`, which only `starter` can reap.
bool Containment::kill_if_ours(pid_t id, pid_t starter) const {
  const Descriptor held = open_process(id);
  if ((!held.is_open() && errno == ESRCH) || is_spared(id)) return false;
  if (starter != 0) {
    const auto child = find_process(id);
    if (!child || child->has_ended || child->parent != starter) return false;
  } else if (is_unreadable(id)) {
    return true;  // retry on the next sweep
  } else if (!may_belong_to_run(id, chooser_start_ticks_) ||
             (!shared_->tracked.contains(id) && !belongs_to_run(id, run_id_))) {
    return false;
  } else if (shared_->is_tracking && !has_ended(held)) {
    ::kill(id, SIGSTOP);  // It must not start another child after we have listed them.
    shared_->tracked.add_children(id);
  }
  kill_process(held);
  return true;
}

bool Containment::kill_all(pid_t starter, pid_t except, Duration limit) const {
  using Clock = std::chrono::steady_clock;
  const auto end = Clock::now() + limit;
  // A single sweep can miss a process: a new one might not be listed yet, and one in the middle of
  // an exec briefly has no environment. Require several empty sweeps in a row.
  const int empty_sweeps_needed = starter == 0 ? 4 : 2;
  for (int empty_sweeps = 0; empty_sweeps < empty_sweeps_needed;) {
    empty_sweeps = kill(starter, except) ? 0 : empty_sweeps + 1;
    while (starter == getpid() && waitpid(-1, nullptr, WNOHANG) > 0) {
    }
    if (empty_sweeps == 0 && Clock::now() >= end) return false;
    if (empty_sweeps < empty_sweeps_needed)
      std::this_thread::sleep_for(starter == 0 ? 10 * sweep_interval : sweep_interval);
  }
  return true;
}

/// If the chooser dies in the meantime, its children are reparented to a process whose other
/// children must not be killed. In that case we start over and find our processes by their
/// environment.
bool Containment::kill_all_as_child(Duration limit) const {
  const pid_t chooser = living_chooser();
  if (chooser != 0) forbid_starts(chooser);  // it might be about to fork
  if (!kill_all(chooser, getpid(), limit)) return false;
  const bool died_since = chooser != 0 && living_chooser() == 0;
  return !died_since || kill_all_as_child(limit);
}

void Containment::remove() const {
  if (cgroup_) cgroup_->remove();
}

}  // namespace duckduckgoose::os
