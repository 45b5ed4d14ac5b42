#include "os/process/orphan_reaper.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <mutex>
#include <sstream>
#include <thread>
#include <utility>

#include "os/process/run_sweep.hpp"
#include "os/thread.hpp"

namespace duckduckgoose::os {
namespace {

/// The delay between sweeps.
constexpr std::chrono::milliseconds backoff_min{1};
constexpr std::chrono::milliseconds backoff_max{100};

/// Bounds how long a dead runner's processes survive if its keeper is stopped. If the node also
/// loses contact with the goose, another machine gets the service after two election timeouts.
constexpr Duration keeper_poll_interval = std::chrono::milliseconds{100};

/// A sweep can miss a process that has just been forked or is in the middle of an exec, so this
/// many consecutive sweeps must find nothing.
constexpr int empty_sweeps_needed = 4;

std::string this_world() {
  std::string boot = read_pseudo_file("/proc/sys/kernel/random/boot_id");
  std::erase(boot, '\n');
  std::array<char, 64> name{};
  const ssize_t bytes = readlink("/proc/self/ns/pid", name.data(), name.size());
  return boot + "/" +
         std::string(name.data(), static_cast<std::size_t>(std::max<ssize_t>(bytes, 0)));
}

std::string to_text(const Process& process) {
  return std::to_string(process.id) + " " + std::to_string(process.start_ticks);
}

std::optional<Process> parse_process(const std::string& text) {
  Process process;
  std::istringstream fields{text};
  if (fields >> process.id >> process.start_ticks) return process;
  return std::nullopt;
}

std::string name_of(pid_t process) {
  std::string name = read_pseudo_file(proc_path(process, "comm"));
  std::erase(name, '\n');
  return name + " (" + std::to_string(process) + ")";
}

/// An exiting process is treated as dead, because it might already have unlocked its data
/// directory.
bool lives(const Process& process) {
  const auto now = find_process(process.id);
  return now && now->start_ticks == process.start_ticks && !now->is_exiting;
}

void await_keeper(const RunMarker& marker, Duration timeout) {
  const Descriptor held = open_process(marker.keeper.id);
  if (!held.is_open() || !lives(marker.keeper)) return;
  const auto ms = (marker.sender ? keeper_poll_interval : timeout) / std::chrono::milliseconds{1};
  while (!await_exit(held, static_cast<int>(ms))) {
    if (!marker.sender) return kill_process(held);
    // The keeper might still be running its last hook. If it is stopped, though, only we can kill
    // the remaining processes.
    const auto now = parse_stat(read_pseudo_file(proc_path(marker.keeper.id, "stat")));
    if (!now || now->state == 'T') return;
  }
}

/// True if the user who sent the marker would be allowed to kill this process directly.
bool may_be_killed(pid_t process, const RunMarker& marker) {
  struct stat its{};
  const std::string directory = "/proc/" + std::to_string(process);
  return marker.sender.value_or(0) == 0 ||
         (stat(directory.c_str(), &its) == 0 && its.st_uid == *marker.sender);
}

}  // namespace

RunMarker current_run_marker(const Containment& containment) {
  return {.run_id = containment.run_id(),
          .boot_and_namespace = this_world(),
          .node = find_process(getpid()).value_or(Process{}),
          .keeper = find_process(containment.living_chooser()).value_or(Process{}),
          .cgroup = containment.cgroup_path()};
}

std::string to_text(const RunMarker& marker) {
  return "run_id " + marker.run_id + "\nworld " + marker.boot_and_namespace + "\nnode " +
         to_text(marker.node) + "\nkeeper " + to_text(marker.keeper) + "\ncgroup " + marker.cgroup +
         "\n";
}

namespace {

std::optional<RunMarker> parse_marker(std::string_view text) {
  std::map<std::string, std::string> values;
  std::istringstream lines{std::string{text}};
  for (std::string line; std::getline(lines, line);) {
    const std::size_t space = std::min(line.find(' '), line.size());
    values[line.substr(0, space)] = line.substr(std::min(space + 1, line.size()));
  }
  const auto node = parse_process(values["node"]);
  const auto keeper = parse_process(values["keeper"]);
  const std::string& run_id = values["run_id"];
  if (run_id.empty() || !node || !keeper) return std::nullopt;
  return RunMarker{.run_id = run_id,
                   .boot_and_namespace = values["world"],
                   .node = *node,
                   .keeper = *keeper,
                   .cgroup = values["cgroup"]};
}

}  // namespace

std::optional<RunMarker> parse_earlier_marker(std::string_view text) {
  auto marker = parse_marker(text);
  if (marker && (marker->boot_and_namespace != this_world() || lives(marker->node))) marker.reset();
  return marker;
}

std::string finished_run_id(std::string_view text) {
  const auto marker = parse_marker(text);
  if (!marker || (marker->boot_and_namespace == this_world() && lives(marker->node))) return {};
  const auto boot_of = [](const std::string& boot_and_namespace) {
    return boot_and_namespace.substr(0, boot_and_namespace.find('/'));
  };
  return boot_of(marker->boot_and_namespace) == boot_of(this_world()) ? marker->run_id : "";
}

struct OrphanReaper::Progress {
  std::mutex mutex;
  std::vector<std::string> killed;
  bool is_done = false;
  std::optional<RunMarker> without_thread;  ///< Set if killed() has to do the work.
  int empty_steps = 0;

  /// Like run(), but makes at most one sweep and never sleeps.
  void step(const RunMarker& marker) {
    const auto keeper = parse_stat(read_pseudo_file(proc_path(marker.keeper.id, "stat")));
    if (keeper && keeper->state != 'T' && lives(marker.keeper)) return;
    const auto group = Cgroup::for_run(marker.cgroup, marker.run_id);
    empty_steps = kill_all(marker, group) ? 0 : empty_steps + 1;
    is_done = empty_steps >= empty_sweeps_needed;
  }

  void run(const RunMarker& marker, Duration keeper_timeout) {
    await_keeper(marker, keeper_timeout);
    const auto group = Cgroup::for_run(marker.cgroup, marker.run_id);
    auto backoff = backoff_min;
    for (int empty_sweeps = 0; empty_sweeps < empty_sweeps_needed;) {
      const bool found = kill_all(marker, group);
      empty_sweeps = found ? 0 : empty_sweeps + 1;
      std::this_thread::sleep_for(backoff);
      backoff = found ? std::min(2 * backoff, backoff_max) : backoff_min;
    }
    if (group) group->remove();
    const std::scoped_lock lock{mutex};
    is_done = true;
  }

  /// Makes one sweep and kills every process of the run that it finds. False: it found none.
  bool kill_all(const RunMarker& marker, const std::optional<Cgroup>& group) {
    const bool is_in_group = group && !group->is_empty();
    if (is_in_group) {
      for (const pid_t id : group->processes()) record_killed(id);
      group->kill();
    }
    const auto kill = [&](pid_t id, const Descriptor& held) {
      record_killed(id);
      if (may_be_killed(id, marker)) kill_process(held);
    };
    return sweep_for_run(marker.run_id, marker.keeper.start_ticks, kill) || is_in_group;
  }

  /// The list is capped, because a process that we cannot kill might keep forking for days, and the
  /// node's event loop reads the list repeatedly.
  void record_killed(pid_t id) {
    constexpr std::size_t named_max = 20;
    std::string name = name_of(id);
    const std::scoped_lock lock{mutex};
    const auto is_noted = [&] { return std::ranges::find(killed, name) != killed.end(); };
    if (!is_noted() && killed.size() >= named_max) name = "others";
    if (!is_noted()) killed.push_back(std::move(name));
  }
};

OrphanReaper::OrphanReaper(const RunMarker& marker) : OrphanReaper{marker, timeout} {}

OrphanReaper::OrphanReaper(const RunMarker& marker, Duration keeper_timeout)
    : progress_{std::make_shared<Progress>()} {
  const auto work = [progress = progress_, marker, keeper_timeout] {
    progress->run(marker, keeper_timeout);
  };
  if (start_thread(work)) return;
  // The thread could not be created. At startup, the node can afford to block and do the work
  // itself. Later it must not block, so it works in steps.
  if (marker.sender) {
    progress_->without_thread = marker;
  } else {
    work();
  }
}

std::optional<std::vector<std::string>> OrphanReaper::killed() const {
  if (progress_->without_thread) progress_->step(*progress_->without_thread);
  const std::scoped_lock lock{progress_->mutex};
  return progress_->is_done ? std::optional{progress_->killed} : std::nullopt;
}

std::vector<std::string> OrphanReaper::found() const {
  const std::scoped_lock lock{progress_->mutex};
  return progress_->killed;
}

}  // namespace duckduckgoose::os
