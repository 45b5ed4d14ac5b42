#include "os/process/process_tree.hpp"

#include <unistd.h>

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "os/process/processes.hpp"

namespace duckduckgoose::os {
namespace {

static_assert(std::atomic<std::uint64_t>::is_always_lock_free);

/// Every PID is below this number. Source: proc(5), pid_max.
constexpr std::uint64_t pid_limit = 1U << 22U;

/// The process's entry in a ProcessSet. 0: it has exited.
std::uint64_t set_entry_of(pid_t id) {
  const auto it = find_process(id);
  return it && !it->has_ended ? (it->start_ticks * pid_limit) + static_cast<std::uint64_t>(id) : 0;
}

std::string printable_name_of(pid_t process) {
  std::string name = read_pseudo_file(proc_path(process, "comm"));
  if (name.ends_with('\n')) name.pop_back();
  std::ranges::replace_if(
      name, [](char it) { return it < ' ' || it > '~' || it == '"' || it == '\\'; }, '?');
  return name;
}

/// The children of all threads but the main one. Each thread uses up one of `threads_left`. Unlike
/// children_of(), this does not scan all processes whenever a thread has just exited.
std::vector<pid_t> children_of_other_threads(pid_t process, std::size_t& threads_left) {
  std::vector<pid_t> children;
  for (const pid_t thread : threads_of(process)) {
    if (thread == process || threads_left == 0) continue;
    --threads_left;
    if (const auto listed = listed_children(thread))
      children.insert(children.end(), listed->begin(), listed->end());
  }
  return children;
}

}  // namespace

/// Walks depth first, so that many subshells cannot hide the programs that they are running.
std::vector<pid_t> with_descendants(std::vector<pid_t> roots, WalkLimits limits) {
  std::vector<pid_t> found;
  std::size_t threads_left = limits.other_threads;
  std::size_t searched = 0;  // How many of `found` have had their other threads searched.
  while (found.size() < limits.processes) {
    while (roots.empty() && searched < found.size() && threads_left > 0)
      roots = children_of_other_threads(found[searched++], threads_left);
    if (roots.empty()) break;
    found.push_back(roots.back());
    roots.pop_back();
    for (const pid_t child : children_of(found.back())) roots.push_back(child);
  }
  return found;
}

std::string process_names(std::vector<pid_t> roots) {
  // The caller is about to kill them, so searching their threads would delay a failover.
  constexpr WalkLimits limits{.processes = 32, .other_threads = 0};
  constexpr std::string_view more = ", ...";
  std::set<std::string> seen{""};
  std::string list;
  for (const pid_t it : with_descendants(std::move(roots), limits)) {
    std::string name = printable_name_of(it);
    if (!is_alive(it) || !seen.insert(name).second) continue;
    if (!list.empty()) name.insert(0, ", ");
    if (list.size() + name.size() + more.size() > process_names_bytes_max) return list.append(more);
    list += name;
  }
  return list.empty() ? "unknown" : list;
}

std::vector<pid_t> self_and_ancestors() {
  std::vector<pid_t> ids;
  for (auto it = find_process(getpid()); it; it = find_process(it->parent)) ids.push_back(it->id);
  return ids;
}

bool has_inherited(const std::string& entry) {
  return std::ranges::any_of(self_and_ancestors(),
                             [&entry](pid_t it) { return has_entry(environment_of(it), entry); });
}

void ProcessSet::add_trees(std::vector<pid_t> roots, bool searches_threads) {
  WalkLimits limits{.processes = entries_.size()};
  if (!searches_threads) limits.other_threads = 0;
  for (const pid_t it : with_descendants(std::move(roots), limits)) add(it);
}

void ProcessSet::add_children(pid_t parent) {
  for (const pid_t thread : threads_of(parent)) {
    for (const pid_t child : children_of(thread)) add(child);
  }
}

void ProcessSet::add(pid_t process) {
  const std::uint64_t entry = set_entry_of(process);
  if (std::ranges::any_of(entries_, [entry](const auto& it) { return it == entry; })) return;
  for (auto& it : entries_) {
    if (std::uint64_t unused = 0; it.compare_exchange_strong(unused, entry)) return;
  }
}

void ProcessSet::remove_dead() {
  for (auto& it : entries_) {
    std::uint64_t entry = it;
    if (entry != 0 && entry != set_entry_of(static_cast<pid_t>(entry % pid_limit)))
      it.compare_exchange_strong(entry, 0);
  }
}

bool ProcessSet::contains(pid_t process) const {
  return std::ranges::any_of(entries_, [process](const auto& it) {
    const std::uint64_t entry = it;
    return std::cmp_equal(entry % pid_limit, process) && entry == set_entry_of(process);
  });
}

}  // namespace duckduckgoose::os
