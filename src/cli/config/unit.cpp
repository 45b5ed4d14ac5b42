#include "cli/config/unit.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <sstream>
#include <system_error>

#include "cli/config/name_file.hpp"
#include "os/process/cgroup.hpp"
#include "wire/duration.hpp"

namespace duckduckgoose::cli {
namespace {

constexpr Duration stop_timeout_max = std::chrono::minutes{4};
constexpr int reload_seconds_max = 60;
constexpr std::string_view service = ".service";

/// The words of a property for which `is_wanted` is true, with blanks between them.
std::string chosen(const UnitProperties& unit, std::string_view key, auto is_wanted) {
  std::string text;
  for (const std::string& word : words_of(unit, {key})) {
    if (is_wanted(word)) text += (text.empty() ? "" : " ") + word;
  }
  return text;
}

constexpr std::string_view drop_in = "/zz-duckduckgoose-";  ///< The last one by its name wins.

/// The drop-in files of names that systemd has read for this unit.
std::string drop_ins_of(const UnitProperties& unit) {
  return chosen(unit, "DropInPaths", [](const auto& it) { return it.contains(drop_in); });
}

}  // namespace

bool belongs_to_name(const UnitProperties& unit) { return !drop_ins_of(unit).empty(); }

Duration stop_timeout_in(const std::string& text) {
  std::istringstream parts{text};
  Duration sum{0};
  for (std::string part; parts >> part;) {
    sum += wire::parse_duration(part).value_or(stop_timeout_max);
  }
  return std::min(sum, stop_timeout_max);
}

std::string program_of_units() {
  std::error_code error;
  return std::filesystem::read_symlink("/proc/self/exe", error);
}

std::string why_no_unit_for_names(const UnitProperties& unit) {
  const std::string id = value_of(unit, "Id");
  const std::string state = value_of(unit, "LoadState");
  if (state == "not-found") {
    return "systemd knows no " + id +
           ": `systemctl list-units --all` names those that it knows. One of a user has to become "
           "one of the system: move its file to /etc/systemd/system, with User=";
  }
  if (state != "loaded") return id + " is " + state + ": `systemctl status " + id + "` says more";
  if (value_of(unit, "Type") == "oneshot" || value_of(unit, "RemainAfterExit") == "yes") {
    const std::string stem = id.substr(0, id.size() - service.size()) + "@";
    const std::string parts =
        chosen(unit, "ConsistsOf", [&stem](const auto& it) { return it.starts_with(stem); });
    return id + " has no process that goes on: write " +
           (parts.empty() ? "CMD= and a program that stays, or HOLD=yes and `duckduckgoose only` "
                            "for a job"
                          : "UNIT=" + parts.substr(0, parts.find(' ')));
  }
  const std::string starter = value_of(unit, "TriggeredBy");
  const auto needed = words_of(unit, {"Requires", "BindsTo"});
  for (const std::string& it : words_of(unit, {"TriggeredBy"})) {
    if (std::ranges::find(needed, it) == needed.end()) continue;
    // systemd refuses to start a unit that requires a masked one.
    return fmt::format(
        "{0} is started by {1}, and does not start without it: write CMD= and the "
        "program, or a unit of your own that does not require {1}",
        id, it);
  }
  if (!starter.empty()) {
    return id + " is started by " + starter +
           ", and not by its runner: type `systemctl mask --now " + starter +
           "`, or write CMD= and the program";
  }
  return {};
}

std::string drop_in_of(std::string_view name) {
  return std::string{drop_in.substr(1)} + std::string{name} + ".conf";
}

Expected<Unit> find_unit(const std::string& unit, const std::string& name) {
  if (access(os::Cgroup::of_unit("system.slice", "cgroup.kill").path().c_str(), W_OK) != 0) {
    return refuse(exit_code::configuration,
                  "UNIT= needs systemd, Linux 5.14, and control groups of version 2, to end " +
                      unit + " in time: write CMD= and the program");
  }
  auto found = ask_systemd(unit);
  const std::string why_not = found ? why_no_unit_for_names(*found) : "";
  const std::string file = std::string{names_folder} + "/" + name;
  if (!why_not.empty()) return refuse(exit_code::configuration, "{}: {}", file, why_not);
  if (found && !drop_ins_of(*found).ends_with(drop_in_of(name))) {
    // The file of the name is newer than what systemd has read.
    static_cast<void>(systemctl("daemon-reload", reload_seconds_max));
    found = ask_systemd(unit);
  }
  if (!found) return refuse(exit_code::try_again, "systemd does not answer (`systemctl show`)");
  const std::string drop_ins = drop_ins_of(*found);
  if (drop_ins.empty()) {
    return refuse(exit_code::configuration,
                  "systemd would start {} also without {}: make the link "
                  "/etc/systemd/system-generators/duckduckgoose to {}. If there is one, "
                  "`journalctl -b -g duckduckgoose` says why it has failed",
                  unit, name, program_of_units());
  }
  if (drop_ins.contains(' ')) {
    return refuse(exit_code::configuration, unit + " belongs to several services (" + drop_ins +
                                                "): leave UNIT= in one file of names.d");
  }
  return Unit{
      .name = unit,
      .group = os::Cgroup::of_unit(value_of(*found, "Slice"), value_of(*found, "Id")).path(),
      .stop_timeout = stop_timeout_in(value_of(*found, "TimeoutStopUSec"))};
}

}  // namespace duckduckgoose::cli
