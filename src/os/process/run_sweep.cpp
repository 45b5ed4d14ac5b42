#include "os/process/run_sweep.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <span>
#include <utility>
#include <vector>

#include "os/process/containment.hpp"
#include "os/process/process_tree.hpp"

namespace duckduckgoose::os {
namespace {

/// A sweep can hang on a process in disk I/O, which must not delay the searches that come later.
constexpr std::chrono::seconds sweep_wait_max{1};

struct Search {
  const std::string& run_id;
  std::uint64_t began = 0;
  const OnProcess& on_found;
  bool might_have_more = false;
  bool has_begun = false;
  bool has_ended = false;
};

struct SearchQueue {
  std::mutex mutex;
  std::condition_variable sweep_ended;
  std::vector<Search*> waiting;
  int sweeps = 0;  ///< How many are in progress.
};

/// Returns false if the process exists, but cannot be read.
bool examine_process(pid_t id, std::span<Search* const> searches) {
  const Descriptor held = open_process(id);
  const auto process = find_process(id);
  if (!process) return !is_unreadable(id);
  std::optional<RunMarks> marks;
  std::string cgroup;
  for (Search* const it : searches) {
    if (!held.is_open() || process->start_ticks < it->began) continue;
    if (!marks) {
      marks.emplace(id);
      if (!process->has_ended) cgroup = read_pseudo_file(proc_path(id, "cgroup"));
    }
    // Our cgroup names end with the run id, which finds a process that has lost both of its marks,
    // as happens under `su`. A zombie stays in its group.
    if (!cgroup.contains("-" + it->run_id) && !marks->has(it->run_id)) continue;
    it->might_have_more = true;
    it->on_found(id, held);
  }
  return true;
}

void sweep_for_all(std::span<Search* const> searches) {
  const std::vector<pid_t> spared = self_and_ancestors();
  const auto all = try_all_processes();
  bool is_complete = all.has_value();
  for (const pid_t id : all.value_or(std::vector<pid_t>{})) {
    if (std::ranges::find(spared, id) != spared.end()) continue;
    is_complete = examine_process(id, searches) && is_complete;
  }
  for (Search* const it : searches) it->might_have_more = it->might_have_more || !is_complete;
}

}  // namespace

bool sweep_for_run(const std::string& run_id, std::uint64_t began, const OnProcess& on_found) {
  // Never destroyed, because detached threads can be waiting on it when the process exits.
  static SearchQueue& queue = *new SearchQueue;
  Search own{run_id, began, on_found};
  std::unique_lock lock{queue.mutex};
  queue.waiting.push_back(&own);
  queue.sweep_ended.wait_for(lock, sweep_wait_max,
                             [&] { return own.has_begun || queue.sweeps == 0; });
  if (!own.has_begun) {
    const std::vector<Search*> searches = std::exchange(queue.waiting, {});
    for (Search* const it : searches) it->has_begun = true;
    ++queue.sweeps;
    lock.unlock();
    sweep_for_all(searches);
    lock.lock();
    --queue.sweeps;
    for (Search* const it : searches) it->has_ended = true;
    queue.sweep_ended.notify_all();
  }
  queue.sweep_ended.wait(lock, [&] { return own.has_ended; });
  return own.might_have_more;
}

}  // namespace duckduckgoose::os
