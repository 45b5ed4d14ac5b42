#include "systemd/long_stop.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <string_view>

#include "config/text.hpp"
#include "os/text_file.hpp"
#include "systemd/daemon_status.hpp"
#include "systemd/systemd.hpp"
#include "systemd/unit.hpp"
#include "wire/input.hpp"

namespace duckduckgoose::systemd {
namespace {

/// A drop-in in `service.d` applies to all services.
bool sets_own_stop_timeout(const std::string& path) {
  if (path.contains("/service.d/")) return false;
  const std::string text = os::read_or_empty(path, os::settings_bytes_max);
  return std::ranges::any_of(config::split_lines(text), [](std::string_view line) {
    const auto setting = config::split_key_value(line);
    if (!setting) return false;
    const std::string key{wire::normalize(setting->first)};
    return key == "TimeoutStopSec" || key == "TimeoutSec";
  });
}

}  // namespace

/// A timeout that the unit has not chosen says nothing about it: systemd gives every init script 5
/// minutes, and an administrator can raise the default for all units.
bool asks_for_long_stop(const UnitProperties& unit) {
  return parse_stop_timeout(property_of(unit, "TimeoutStopUSec")) > std::chrono::seconds{90} &&
         init_script_of(unit).empty() &&
         std::ranges::any_of(list_items(unit, {"FragmentPath", "DropInPaths"}),
                             sets_own_stop_timeout);
}

}  // namespace duckduckgoose::systemd
