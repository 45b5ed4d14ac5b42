#include "systemd/daemon_tracker.hpp"

#include <utility>

#include "systemd/systemd.hpp"

namespace duckduckgoose::systemd {
namespace {

/// The time is counted from the end of the start, so that neither an earlier run nor a slow start
/// command passes for a daemon.
Duration active_since(const UnitProperties& unit) {
  return Duration{leading_number(property_of(unit, "ActiveEnterTimestampMonotonic"))};
}

}  // namespace

bool is_init_script(const UnitProperties& unit) {
  return property_of(unit, "Type") == "forking" ||
         property_of(unit, "ExecStart").contains("/init.d/");
}

void DaemonTracker::on_poll(const UnitProperties& unit) {
  is_tracking_ = is_init_script(unit);
  is_reloading_ = property_of(unit, "ActiveState") == "reloading";
}

bool DaemonTracker::observe(bool has_process, Duration uptime) {
  if (!has_process || is_reloading_) idle_at_ = uptime;
  if (uptime - idle_at_ >= daemon_time) daemon_at_ = uptime;
  return std::exchange(has_process_, has_process) && !has_process;
}

bool DaemonTracker::has_lost_daemon(const UnitProperties& unit) const {
  return is_idle(unit) && daemon_at_ >= active_since(unit) + daemon_time;
}

bool DaemonTracker::is_idle(const UnitProperties& unit) const {
  return property_of(unit, "SubState") == "exited" && !has_process_ &&
         idle_at_ >= active_since(unit) + daemon_time;
}

}  // namespace duckduckgoose::systemd
