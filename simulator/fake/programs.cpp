#include "fake/programs.hpp"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <ranges>
#include <utility>

#include "fake/world.hpp"

namespace duckduckgoose::fake {

namespace {

/// No real process has an id this high (proc(5), pid_max), so a signal sent to it by mistake would
/// be harmless.
constexpr pid_t no_real_id = 1 << 23;

constexpr Duration killed_within = std::chrono::microseconds{300};

}  // namespace

Programs::Programs(World& world) : world_{world}, last_id_{no_real_id} {}

/// A forbidden program exits immediately, like the child that the real Containment forks.
pid_t Programs::start(os::Program what, const std::string& run_id, bool is_forbidden) {
  const pid_t id = ++last_id_;
  Program& it = all_[id];
  it = {.id = id,
        .machine = world_.machine_of(world_.running()),
        .parent = world_.running(),
        .run_id = run_id,
        .what = std::move(what),
        .behaviour = {},
        .is_forbidden = is_forbidden};
  if (is_forbidden) {
    end_at(world_.now(), id, exit_code::not_executable);
    return id;
  }
  if (behaviour) it.behaviour = behaviour(it);
  if (it.behaviour.runs_for) {
    end_at(world_.now() + *it.behaviour.runs_for, id, it.behaviour.exit_code);
  }
  if (on_change) on_change(it);
  return id;
}

void Programs::end_at(Instant at, pid_t id, int exit_code) {
  world_.call_in_kernel(at, all_.at(id).machine, [this, id, exit_code] { end(id, exit_code); });
}

void Programs::end(pid_t id, int exit_code) {
  const auto found = all_.find(id);
  if (found == all_.end() || found->second.exit_code) return;
  found->second.exit_code = exit_code;
  const auto parent_id = found->second.parent;
  if (on_change) on_change(found->second);
  const auto leftover_time = found->second.behaviour.leftover_runs_for;
  if (leftover_time && exit_code < exit_code::signalled) {
    Program& child = all_[++last_id_] = found->second;
    child.id = last_id_;
    child.behaviour = {};
    child.is_leftover = true;
    child.exit_code.reset();
    end_at(world_.now() + *leftover_time, child.id, 0);
    if (on_change) on_change(child);
  }
  const auto parent = on_child_end.find(parent_id);
  if (parent != on_child_end.end()) parent->second();
}

void Programs::signal(pid_t program, int number) {
  others_.erase(program);
  const auto found = all_.find(program);
  if (found == all_.end() || found->second.exit_code) return;
  const auto stops_after =
      number == SIGKILL ? world_.prng.up_to(killed_within) : found->second.behaviour.stops_after;
  const Instant from = std::max(world_.now(), found->second.behaviour.stuck_until);
  if (stops_after) end_at(from + *stops_after, program, exit_code::signalled + number);
}

std::optional<int> Programs::reap(pid_t program) {
  const auto found = all_.find(program);
  if (found == all_.end()) return exit_code::signalled + SIGKILL;
  const auto exit_code = found->second.exit_code;
  if (exit_code) all_.erase(found);
  return exit_code;
}

const Program* Programs::ended_child(std::uint64_t parent) const {
  const auto found = std::ranges::find_if(
      all_, [&](const auto& it) { return it.second.parent == parent && it.second.exit_code; });
  return found == all_.end() ? nullptr : &found->second;
}

bool Programs::kill_all(const std::string& run_id) {
  bool is_any = false;
  for (const Program& it : all_ | std::views::values) {
    if (it.run_id != run_id || (it.exit_code && it.parent != world_.running())) continue;
    is_any = true;
    signal(it.id, SIGKILL);
  }
  return is_any;
}

bool Programs::has_leftovers(const std::string& run_id) const {
  return std::ranges::any_of(all_ | std::views::values, [&run_id](const Program& it) {
    return it.is_leftover && !it.exit_code && it.run_id == run_id;
  });
}

void Programs::kill_orphans() {
  for (const Program& it : all_ | std::views::values) {
    if (it.parent == 0) signal(it.id, SIGKILL);
  }
}

void Programs::lose_parent(std::uint64_t parent) {
  std::vector<pid_t> children;
  for (Program& it : all_ | std::views::values) {
    if (it.parent != parent) continue;
    if (it.behaviour.outlives_parent) {
      it.parent = 0;
    } else {
      children.push_back(it.id);
    }
  }
  for (const pid_t it : children) {
    end(it, exit_code::signalled + SIGKILL);
    all_.erase(it);
  }
}

}  // namespace duckduckgoose::fake
