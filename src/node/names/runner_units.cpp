#include "node/names/runner_units.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <filesystem>
#include <set>
#include <system_error>

#include "os/run_directory.hpp"
#include "os/runner_unit.hpp"
#include "wire/unit_record_file.hpp"

namespace duckduckgoose::node {

namespace {

/// The services that have a file `prefix`NAME`suffix` in `directory`.
std::set<std::string> services_in(std::string_view directory, std::string_view prefix = {},
                                  std::string_view suffix = {}) {
  std::set<std::string> all;
  std::error_code error;
  for (std::filesystem::directory_iterator it{directory, error};
       !error && it != end(it) && all.size() < 4 * names::names_max; it.increment(error)) {
    const std::string file = it->path().filename();
    if (!file.starts_with(prefix) || !file.ends_with(suffix)) continue;
    std::string name = file.substr(prefix.size(), file.size() - prefix.size() - suffix.size());
    if (names::is_valid_name(name)) all.insert(std::move(name));
  }
  return all;
}

/// The services that might have a record. Every one-off name leaves a directory in /run until the
/// next boot, so there can be too many to list on the loop. The services that matter are therefore
/// also looked up by their files and their enabled units.
std::set<std::string> services_to_poll() {
  std::set<std::string> all = services_in(os::RunDirectory::parent);
  all.merge(services_in(os::names_directory));
  for (const std::filesystem::path& directory : os::wants_directories()) {
    all.merge(services_in(directory.native(), "duckduckgoose@", ".service"));
  }
  return all;
}

/// A record is left behind when an operator removes a failed service, because systemd runs nothing
/// at that point. The record therefore applies only while the unit is enabled. If the unit was
/// started without being enabled, the record applies from a failure until the file in names.d is
/// removed.
bool is_wanted(const std::string& name, const wire::UnitRecord& record) {
  if (os::is_runner_enabled(name)) return true;
  const std::string file = std::string{os::names_directory} + "/" + name;
  return !record.enabled && !wire::describe_failure(record).empty() &&
         access(file.c_str(), F_OK) == 0;
}

/// Describes an earlier runner's failed stop and how to clean up after it. Empty: there is none.
std::string why_work_might_remain(const std::string& name) {
  const os::RunDirectory directory{name};
  std::string why = directory.read(os::RunDirectory::failed_stop);
  if (!why.empty() || !directory.has(os::RunDirectory::failed_hook)) return why;
  return "its on-duck hook failed, so the service might still be running; fix the hook";
}

}  // namespace

RunnerUnits::RunnerUnits(const Context& context, Listener listener)
    : context_{context}, listener_{std::move(listener)} {
  poll_soon();
}

void RunnerUnits::poll_soon() {
  if (!context_.settings.read_runner_port) return;
  timer_ = context_.loop.timer_at(net::Loop::now() + interval_min, [this] { poll(); });
}

void RunnerUnits::refresh() {
  if (context_.settings.read_runner_port && net::Loop::now() >= polled_at_ + interval_min) poll();
}

std::string RunnerUnits::warning_for(const std::string& name) const {
  if (!context_.settings.read_runner_port || os::is_runner_enabled(name)) return {};
  const auto record = wire::read_unit_record(name);
  const bool runs_here = record && !record->result && record->port == context_.server.port();
  return runs_here ? os::not_enabled_warning(name) : "";
}

std::string RunnerUnits::warning_for_node() const {
  if (!context_.settings.is_packaged || os::is_unit_enabled("duckduckgoose.service")) return {};
  for (const std::filesystem::path& directory : os::wants_directories()) {
    for (const std::string& name : services_in(directory.native(), "duckduckgoose@", ".service")) {
      // A runner's unit starts the node, unless the service uses an external store.
      const auto record = wire::read_unit_record(name);
      if (!record || record->port) return {};
    }
  }
  return "duckduckgoose.service is not enabled, so the node might not start after a reboot; run "
         "`systemctl enable duckduckgoose`";
}

void RunnerUnits::poll() {
  using enum names::ServiceState;
  const Instant now = polled_at_ = net::Loop::now();
  const auto before = std::exchange(missing_, {});
  auto detached_before = std::exchange(detached_since_, {});
  foreign_.clear();
  for (const std::string& name : services_in(os::wants_directory, "duckduckgoose@", ".service")) {
    // A runner that cannot write to /run leaves a directory but no record.
    if (listener_.is_attached(name) || missing_.size() == names::names_max ||
        wire::read_unit_record(name))
      continue;
    if (context_.settings.read_runner_port(name) != context_.server.port()) continue;
    missing_[name] = {stopped, "its runner is enabled but has not started"};
  }
  for (const std::string& name : services_to_poll()) {
    if (listener_.is_attached(name)) continue;
    const auto record = wire::read_unit_record(name);
    if (!record) continue;
    if (record->port != context_.server.port()) {
      // This runner gets its lease elsewhere, so this node ignores it once it has exited.
      if (!record->result) foreign_.push_back(name);
    } else if (missing_.size() == names::names_max || !is_wanted(name, *record)) {
      continue;
    } else if (const auto why = record->result ? why_work_might_remain(name) : ""; !why.empty()) {
      missing_[name] = {failed, fmt::format("{} and start duckduckgoose@{}", why, name)};
    } else if (std::string failure = wire::describe_failure(*record); !failure.empty()) {
      missing_[name] = {failed, std::move(failure)};
    } else if (record->result) {
      missing_[name] = {stopped, "its runner was stopped"};
    } else {
      const Instant since = detached_since_[name] =
          detached_before.try_emplace(name, now).first->second;
      missing_[name] = now < since + attach_timeout
                           ? MissingRunner{aside, "its runner has not connected to the node yet"}
                           : MissingRunner{failed, "its runner cannot connect to the node"};
    }
  }
  for (auto& [name, it] : missing_) {
    const auto old = before.find(name);
    it.since = old != before.end() && old->second.state == it.state ? old->second.since : now;
    it.stop_failed = !why_work_might_remain(name).empty();
    it.delay = context_.settings.read_takeover_delay(name);
  }
  timer_ = context_.loop.timer_at(now + (missing_.empty() ? idle_interval : interval),
                                  [this] { poll(); });
  if (missing_ != before) listener_.on_change();
}

}  // namespace duckduckgoose::node
