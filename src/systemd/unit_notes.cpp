#include "systemd/unit_notes.hpp"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <iterator>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "config/text.hpp"
#include "health/text.hpp"
#include "net/loop.hpp"
#include "os/process/cgroup.hpp"
#include "os/process/processes.hpp"
#include "os/run_directory.hpp"
#include "os/runner_unit.hpp"
#include "os/thread.hpp"
#include "raft/text.hpp"
#include "systemd/daemon_status.hpp"
#include "systemd/drop_in.hpp"
#include "systemd/unit_guard.hpp"
#include "systemd/unit_sandbox.hpp"

namespace duckduckgoose::systemd {
namespace {

using UnitsById = std::map<std::string, UnitProperties>;

constexpr std::size_t walked_units_max = 2000;
/// The number of units per systemctl call. It is small enough that a slow machine does not time
/// out.
constexpr std::size_t units_of_one_call = 40;
constexpr std::size_t named_units_max = 6;
constexpr int poll_seconds_max = 60;

/// The units that systemd starts together with this one. See systemd.unit(5).
std::vector<std::string> pulled_in_by(const UnitProperties& unit) {
  return list_items(unit, {"Requires", "Wants", "BindsTo", "Upholds"});
}

/// The units in `next` and everything that they pull in. The walk skips the units in `seen`.
std::optional<UnitsById> walk_from(std::vector<std::string> next, std::set<std::string> seen,
                                   const UnitQuery& query) {
  UnitsById found;
  while (found.size() < walked_units_max) {
    std::vector<std::string> asked;
    for (; !next.empty() && asked.size() < units_of_one_call; next.pop_back()) {
      if (seen.insert(next.back()).second) asked.push_back(next.back());
    }
    if (asked.empty()) break;
    const auto units = query(asked);
    if (!units) return std::nullopt;
    for (const UnitProperties& unit : *units) {
      for (std::string& it : pulled_in_by(unit)) next.push_back(std::move(it));
      found.emplace(property_of(unit, "Id"), unit);
    }
  }
  return found;
}

/// True if the unit does real work and no service stops it during a failover.
bool stays_behind(const UnitProperties& unit) {
  const std::string id = property_of(unit, "Id");
  const bool is_passive =
      id.ends_with(".target") || id.ends_with(".slice") || id.ends_with(".device");
  return !is_passive && property_of(unit, "LoadState") == "loaded" &&
         property_of(unit, "Perpetual") != "yes" && !has_drop_in(unit);
}

/// Advice on how to keep the unit from starting at boot. `starters` are the boot-time units that
/// pull it in. Empty: it does not start at boot.
std::string how_to_disable(const UnitProperties& unit, const std::vector<std::string>& starters) {
  const std::string id = property_of(unit, "Id");
  const std::string state = property_of(unit, "UnitFileState");
  if (state == "enabled" || (state == "generated" && !starters.empty())) {
    return "is enabled; run `systemctl disable --now " + config::shell_quote(id) + "`";
  }
  constexpr std::string_view postgresql = "postgresql@";
  if (state == "enabled-runtime" && id.starts_with(postgresql)) {
    std::string cluster = id.substr(postgresql.size(), id.rfind('.') - postgresql.size());
    if (const auto dash = cluster.find('-'); dash != std::string::npos) cluster[dash] = '/';
    return "is enabled by /etc/postgresql/" + cluster +
           "/start.conf; set the mode in that file to `manual` and run `systemctl daemon-reload`";
  }
  if (state == "enabled-runtime") {
    return fmt::format(
        "is enabled for {} by a symlink in /run/systemd; run `systemctl disable --runtime --now "
        "{}`, or disable the generator that creates the symlink",
        health::abbreviate_list(list_items(unit, {"WantedBy", "RequiredBy"}), named_units_max),
        config::shell_quote(id));
  }
  if (starters.empty()) return {};
  return "is started at boot by " + health::abbreviate_list(starters, named_units_max) +
         "; remove that dependency";
}

/// A warning if the unit's work might keep running after the service has left this machine. Empty:
/// no such work was found.
std::string note_on_work(const Unit& unit, const UnitProperties& state) {
  if (unit.is_oneshot && !is_init_script(state)) return {};
  if (property_of(state, "SubState") == "exited" && os::Cgroup::at(unit.cgroup).is_empty()) {
    return unit.name +
           " is active but its control group is empty, so a daemon that it started has either "
           "exited, or cannot be killed or waited for; if it uses `su -`, use `runuser` instead, "
           "or make sure that its "
           "stop command waits until the daemon has exited";
  }
  const std::string groups =
      os::read_pseudo_file("/proc/" + property_of(state, "MainPID") + "/cgroup");
  return main_process_warning(state, groups);
}

std::string lost_daemon_text(const Unit& unit) {
  return fmt::format(
      "the daemon of {} has exited, although the unit is still active; run `systemctl restart {}` "
      "on that machine, "
      "and add a health check (DUCK_HEALTH) so that the service fails over",
      unit.name, config::shell_quote(unit.name));
}

std::string missing_daemon_text(const Unit& unit) {
  return fmt::format(
      "{0} is active, but it has no process and its `status` action says that it is not running; "
      "see `journalctl -u {1}` on that machine, fix the cause and run `systemctl restart {1}`",
      unit.name, config::shell_quote(unit.name));
}

/// A warning for each other service file that names the unit, such as a backup copy.
void add_notes_on_copies(const std::string& name, const UnitProperties& unit,
                         std::vector<std::string>& notes) {
  for (const std::string& other : owning_services(unit)) {
    if (other == name) continue;
    notes.push_back(fmt::format(
        "{0} is also listed in {2}/{1}, so it could run on two machines at once if service {1} is "
        "ever started; if that file is a backup copy, move it to another directory",
        property_of(unit, "Id"), other, os::names_directory));
  }
}

/// A value that changes when the file or directory is recreated.
auto identity_of(const std::string& path) {
  struct stat file{};
  lstat(path.c_str(), &file);
  return std::tuple{file.st_ino, file.st_mtim.tv_sec, file.st_mtim.tv_nsec};
}

std::time_t unix_seconds() { return static_cast<std::time_t>(net::Loop::unix_ms() / 1000); }

/// The note from `unit follow` lasts for a day, so that it is still there after a nightly backup.
/// Restarting the runner clears it.
void add_note_on_outside_stop(const std::string& name, std::time_t runner_start,
                              std::vector<std::string>& notes) {
  constexpr std::time_t lifetime_seconds = 86'400;
  const os::RunDirectory directory{name};
  struct stat file{};
  if (stat(directory.path(os::RunDirectory::outside_stop).c_str(), &file) == 0 &&
      file.st_mtime >= std::max(runner_start, unix_seconds() - lifetime_seconds))
    notes.push_back(directory.read(os::RunDirectory::outside_stop));
}

}  // namespace

std::optional<std::vector<std::string>> dependency_warnings(const UnitProperties& unit,
                                                            const UnitQuery& query) {
  const std::string id = property_of(unit, "Id");
  const auto aliases = list_items(unit, {"Id", "Names"});
  const std::set<std::string> itself{aliases.begin(), aliases.end()};
  // The runner's own unit pulls these in too, so they run on every spare anyway.
  const std::vector<std::string> of_runner{"sysinit.target", "basic.target",
                                           "network-online.target", "duckduckgoose.service"};
  std::set<std::string> seen = itself;
  seen.insert(of_runner.begin(), of_runner.end());
  auto pulled = walk_from(pulled_in_by(unit), seen, query);
  if (!pulled) return std::nullopt;
  std::erase_if(*pulled, [](const auto& it) { return !stays_behind(it.second); });

  // Booting involves hundreds of units, so read them only if necessary.
  auto starters = list_items(unit, {"WantedBy", "RequiredBy", "BoundBy", "UpheldBy"});
  std::vector<std::string> roots;
  if (!pulled->empty() || !starters.empty()) {
    roots = of_runner;
    roots.emplace_back("default.target");
  }
  const auto at_boot = walk_from(roots, itself, query);
  if (!at_boot) return std::nullopt;
  std::erase_if(starters, [&](const auto& it) { return !at_boot->contains(it); });
  std::vector<std::string> others;
  for (const auto& [other, properties] : *pulled) {
    if (!at_boot->contains(other)) others.push_back(other);
  }

  std::vector<std::string> notes;
  if (const std::string how = how_to_disable(unit, starters); !how.empty()) {
    notes.push_back(
        id + " " + how +
        "; otherwise, if duckduckgoose ever stops managing the unit (after a typo in names.d or an "
        "uninstall), it will start at boot and run on two machines at once");
  }
  if (!others.empty()) {
    notes.push_back(
        id + " pulls in " + health::abbreviate_list(others, named_units_max) +
        "; dependencies do not move with the service, so make sure that they can safely run on "
        "all machines at once");
  }
  return notes;
}

std::vector<std::string> setting_warnings(const UnitProperties& unit) {
  std::vector<std::string> notes;
  if (std::string note = sandbox_warning(unit); !note.empty()) notes.push_back(std::move(note));
  const auto stops = commands_of(unit, "ExecStop");
  if (is_oneshot(unit) && std::ranges::any_of(stops, &ExecCommand::ignores_errors)) {
    notes.push_back(property_of(unit, "Id") +
                    " has an ExecStop= with a \"-\" prefix, but any failed ExecStop= blocks a "
                    "failover, even if the work has already died; remove the prefix, and make the "
                    "command succeed when there is nothing to stop");
  }
  return notes;
}

std::string main_process_warning(const UnitProperties& unit, const std::string& groups) {
  const std::string id = property_of(unit, "Id");
  for (const std::string_view line : config::split_lines(groups)) {
    if (!line.starts_with("0::") || is_in_unit(std::string{line}, id)) continue;
    const bool has_session = unit.contains("PAMName");
    return fmt::format(
        "the main process of {} is in {}, outside the unit's control group, so it cannot be killed "
        "during a failover and might still be running after another machine takes over; {}",
        id, line.substr(line.rfind('/') + 1),
        has_session ? "remove PAMName= from the unit"
                    : "keep the process in the unit's control group");
  }
  return {};
}

std::string why_unit_is_unsafe(const Unit& unit, const UnitProperties& state) {
  // The runner accepts a oneshot unit only if there is a takeover delay, so assume one.
  if (std::string why = why_unit_is_unusable(state, true); !why.empty()) return why;
  if (!has_drop_in(state)) {
    return unit.name +
           " is no longer listed in any file in names.d, so systemd could start it on any machine; "
           "add it back to UNIT=, or disable the service's runner";
  }
  const bool has_moved = !property_of(state, "Slice").empty() &&
                         !os::Cgroup::at(unit.cgroup).is_same_unit(control_group_of(state));
  if (is_oneshot(state) != unit.is_oneshot || has_moved) {
    return "the Type=, RemainAfterExit= or Slice= setting of " + unit.name +
           " has changed, which affects how the unit must be stopped; restart the service's runner";
  }
  if (const std::string cgroup = property_of(state, "ControlGroup");
      !unit.cgroup.ends_with(cgroup)) {
    return fmt::format(
        "systemd runs {} in the control group {} instead of {}, so it cannot be killed during a "
        "failover; rename the unit or its slice",
        unit.name, cgroup, unit.cgroup);
  }
  if (std::string why = why_drop_in_is_overridden(state); !why.empty()) return why;
  const auto upholders = list_items(state, {"UpheldBy"});
  if (upholders.empty()) return {};
  return fmt::format(
      "systemd keeps trying to start {} on spares, which can hold up a failover; remove it from "
      "Upholds= in {}, and run `systemctl daemon-reload`",
      unit.name, upholders.front());
}

UnitWatcher::UnitWatcher(std::string name, std::vector<Unit> units, bool has_health_check)
    : name_{std::move(name)},
      units_{std::move(units)},
      has_health_check_{has_health_check},
      daemons_(units_.size()),
      started_at_{unix_seconds()},
      safety_net_{name_} {
  if (auto thread = os::make_thread([this](const std::stop_token& stop) { watch(stop); })) {
    thread_ = *std::move(thread);
  } else {
    dependency_warnings_.push_back("cannot check " + joined(names_of(units_)) + ": " +
                                   thread.error().message());
  }
}

runner::UnitProblems UnitWatcher::problems() const {
  const std::scoped_lock lock{mutex_};
  runner::UnitProblems all = other_problems_;
  all.risks.insert(all.risks.end(), dependency_warnings_.begin(), dependency_warnings_.end());
  return all;
}

/// A machine can have hundreds of runners, so they poll systemd only when something might have
/// changed. `systemctl disable` triggers a reload, which recreates the generator directory. Each
/// start recreates the control group, and the main process might leave it a few seconds later. A
/// oneshot unit's group might exist only briefly, but its invocation link persists.
void UnitWatcher::watch(const std::stop_token& stop) {
  const std::string generated = "/run/systemd/generator";
  auto loaded = identity_of(generated);
  const auto identity_of_groups = [this] {
    std::vector<decltype(loaded)> all;
    for (const Unit& it : units_) {
      all.push_back(identity_of(it.cgroup));
      all.push_back(identity_of("/run/systemd/units/invocation:" + it.id()));
    }
    return all;
  };
  auto group = identity_of_groups();
  bool knows_dependencies = false;
  bool was_spare = false;
  int backoff = 1;
  for (int left = 0; !stop.stop_requested(); --left) {
    const auto loaded_before = std::exchange(loaded, identity_of(generated));
    const auto group_before = std::exchange(group, identity_of_groups());
    const bool has_emptied = observe_daemons();
    const bool is_new = std::exchange(was_spare, is_spare_) != is_spare_ || has_emptied ||
                        loaded != loaded_before || group != group_before;
    if (loaded != loaded_before) knows_dependencies = false;
    if (is_new) backoff = 1;
    if (is_new || left <= 0 || safety_net_.is_stopping()) {
      knows_dependencies = poll(!knows_dependencies, stop) || knows_dependencies;
      left = backoff;
      backoff = std::min(2 * backoff, poll_seconds_max);
    }
    std::unique_lock lock{mutex_};
    sleep_condition_.wait_for(lock, stop, std::chrono::seconds{1}, [] { return false; });
  }
}

/// Returns true if the control group of an init script has just become empty.
bool UnitWatcher::observe_daemons() {
  bool has_emptied = false;
  for (std::size_t i = 0; i < units_.size(); ++i) {
    if (!daemons_[i].is_tracking()) continue;
    const bool has_process = !os::Cgroup::at(units_[i].cgroup).is_empty();
    has_emptied = daemons_[i].observe(has_process, systemd_uptime()) || has_emptied;
  }
  return has_emptied;
}

/// Returns true if the dependencies were read. Keeps the old notes if systemd is not responding.
bool UnitWatcher::poll(bool with_dependencies, const std::stop_token& stop) {
  const auto query = [&stop](const std::vector<std::string>& units) {
    return stop.stop_requested() ? std::nullopt : query_units(units);
  };
  const bool was_spare = is_spare_;
  const auto states = query(names_of(units_));
  if (!states) return false;
  runner::UnitProblems others = safety_net_.check(units_, *states, was_spare && is_spare_);
  std::vector<std::string> on_dependencies;
  for (std::size_t i = 0; i < units_.size(); ++i) {
    const Unit& unit = units_[i];
    const UnitProperties& state = (*states)[i];
    const auto notes = with_dependencies ? dependency_warnings(state, query) : std::nullopt;
    with_dependencies = notes.has_value();
    if (notes) on_dependencies.insert(on_dependencies.end(), notes->begin(), notes->end());
    if (others.trouble.empty()) others.trouble = why_unit_is_unsafe(unit, state);
    if (others.trouble.empty())
      others.trouble = why_unit_is_shared(state, name_, reply_timeout_seconds);
    add_notes_on_copies(name_, state, others.risks);
    std::ranges::move(setting_warnings(state), std::back_inserter(others.risks));
    if (!has_health_check_) daemons_[i].on_poll(state);
    if (daemons_[i].has_lost_daemon(state)) {
      others.lost_daemon = lost_daemon_text(unit);
    } else if (daemons_[i].is_idle(state) && denies_daemon(init_script_of(state))) {
      others.lost_daemon = missing_daemon_text(unit);
    } else if (std::string note = note_on_work(unit, state); !note.empty()) {
      others.risks.push_back(std::move(note));
    }
  }
  add_note_on_outside_stop(name_, started_at_, others.risks);
  const std::scoped_lock lock{mutex_};
  other_problems_ = std::move(others);
  if (with_dependencies) dependency_warnings_ = std::move(on_dependencies);
  return with_dependencies;
}

}  // namespace duckduckgoose::systemd
