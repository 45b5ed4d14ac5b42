#include "systemd/unit_record.hpp"

#include <algorithm>
#include <ranges>
#include <utility>
#include <vector>

#include "config/service_file.hpp"
#include "config/text.hpp"
#include "config/workload.hpp"
#include "os/runner_unit.hpp"
#include "os/text_file.hpp"
#include "systemd/stop_budget.hpp"
#include "systemd/systemd.hpp"
#include "systemd/unit_commands.hpp"
#include "systemd/unit_guard.hpp"
#include "wire/address.hpp"
#include "wire/runner_status.hpp"
#include "wire/unit_record_file.hpp"

namespace duckduckgoose::systemd {

namespace {

void write_unit_record(const std::string& name, wire::UnitRecord record) {
  record.enabled = os::is_runner_enabled(name);
  print_if_failed(
      os::RunDirectory{name}.write_or_remove(os::RunDirectory::unit_record, wire::to_json(record)));
}

}  // namespace

os::RunDirectory::Result record_units(const std::string& name, std::span<const Unit> units,
                                      const supervise::WorkloadSettings& settings) {
  // A service with the same name in a second cluster has its own lock, but shares the directory.
  if (units.empty() && is_runner_listening(name)) return {};
  const os::RunDirectory directory{name};
  // Without a oneshot unit, nothing else would remove the file left by an earlier runner.
  if (std::ranges::none_of(units, &Unit::is_oneshot)) {
    print_if_failed(directory.remove(os::RunDirectory::failed_stop));
  }
  if (units.empty()) return directory.remove(os::RunDirectory::cgroups_file);
  std::string text;
  for (const Unit& it : units | std::views::reverse)
    text += (text.empty() ? "" : "\n") + it.cgroup_argument();
  const auto saved = StopBudget::save(name, settings.takeover_delay, settings.stop_timeout);
  const auto written = directory.write_or_remove(os::RunDirectory::cgroups_file, text);
  return written ? saved : written;
}

std::vector<Unit> recorded_units(const std::string& name) {
  const std::string text = os::RunDirectory{name}.read(os::RunDirectory::cgroups_file);
  std::vector<Unit> units;
  for (const std::string_view line : config::split_lines(text)) {
    if (line.empty()) continue;
    Unit& unit = units.emplace_back(Unit::from_arguments({}, line));
    unit.name = unit.id();
  }
  return units;
}

std::optional<std::uint16_t> configured_port(const std::string& name, std::uint16_t usual) {
  const std::string file =
      os::read_or_empty(std::string{config::names_directory} + "/" + name, os::settings_bytes_max);
  if (!config::value_in_service_file(file, "DUCK_ELECTOR").empty()) return std::nullopt;
  return wire::parse_port(config::value_in_service_file(file, "DUCK_PORT")).value_or(usual);
}

std::optional<Duration> configured_takeover_delay(const std::string& name) {
  const auto file = config::read_service_file_for(name);
  if (!file) return std::nullopt;
  const auto work =
      config::read_workload_fields(config::Values{{}, config::Environment{file->settings}});
  return work ? std::optional{work->takeover_delay} : std::nullopt;
}

os::RunDirectory::Result record_hook_result(const std::string& name, bool has_failed) {
  const os::RunDirectory directory{name};
  constexpr std::string_view file = os::RunDirectory::failed_hook;
  return has_failed ? directory.write(file, "") : directory.remove(file);
}

void record_runner_state(const config::Environment& environment, const std::string& name,
                         std::optional<std::uint16_t> port, std::optional<int> exit_code) {
  if (!is_runner_unit(environment, name)) return;
  wire::UnitRecord record{.port = port,
                          .invocation = environment.find("INVOCATION_ID").value_or("")};
  if (exit_code) {
    record.result = *exit_code == 0 ? "success" : "exit-code";
    record.exit_status = std::to_string(*exit_code);
  }
  write_unit_record(name, std::move(record));
}

/// A drop-in might have passed --port to the runner, and only the runner's own record shows that.
void record_runner_exit(const config::Environment& environment, const std::string& name) {
  wire::UnitRecord record{.invocation = environment.find("INVOCATION_ID").value_or(""),
                          .result = environment.find("SERVICE_RESULT").value_or("unknown"),
                          .exit_status = environment.find("EXIT_STATUS").value_or("")};
  const auto own = wire::read_unit_record(name);
  const bool has_begun = own && own->invocation == record.invocation;
  // Otherwise the units would run until the next runner starts, which might be late or fail.
  if (has_begun && !own->result) terminate_abandoned_units(name);
  const auto usual = wire::parse_port(environment.find("DUCK_PORT").value_or(""));
  if (has_begun) {
    record.port = own->port;
  } else if (environment.find("DUCK_ELECTOR").value_or("").empty()) {
    record.port = configured_port(name, usual.value_or(wire::port_default));
  }
  write_unit_record(name, std::move(record));
}

std::string describe_store_runner(const std::string& name) {
  const auto record = wire::read_unit_record(name);
  if (!record || record->port || record->result == "success") return {};
  const std::string unit = "duckduckgoose@" + name;
  if (record->result) {
    return wire::describe_failure(*record) + "; see `journalctl -u " + config::shell_quote(unit) +
           " -n 20`";
  }
  const std::string text = systemctl({"show", "--value", "--property=StatusText", unit}).output;
  return text.substr(0, text.find('\n'));
}

}  // namespace duckduckgoose::systemd
