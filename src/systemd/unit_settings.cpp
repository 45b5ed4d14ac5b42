#include "systemd/unit_settings.hpp"

#include <algorithm>
#include <filesystem>
#include <ranges>
#include <utility>

#include "config/text.hpp"
#include "config/workload.hpp"
#include "os/run_directory.hpp"
#include "raft/text.hpp"
#include "systemd/upgrade_wait.hpp"
#include "wire/error.hpp"

namespace duckduckgoose::systemd {
namespace {

/// Shorter than systemd's start timeout for a runner.
constexpr int stop_seconds_max = 60;

config::Expected<std::vector<std::string>> units_of_option(const config::ParsedCommand& call) {
  if (!call.program.empty()) {
    return config::refuse(
        exit_code::usage,
        "--unit cannot be combined with a command: a service runs either a command or "
        "systemd units; remove one of them");
  }
  const std::string value =
      call.values.find(config::Opt::unit).value_or(config::SettingValue{}).text;
  auto units = config::parse_units(value);
  if (units && !units->empty()) return *std::move(units);
  return config::refuse(
      exit_code::usage, "--unit: invalid value {}: {}", wire::quoted(value),
      units ? "expected a systemd service, such as nginx.service" : units.error());
}

/// Cleanly stops units that were running before they became part of a service, because the on-duck
/// hook would kill them. Oneshot units are skipped, because the hook stops those cleanly itself.
void stop_units_of_systemd(std::span<const Unit> units) {
  std::vector<std::string> args{"stop"};
  for (const Unit& it : units | std::views::reverse) {
    if (!it.is_oneshot) args.push_back(it.name);
  }
  if (args.size() > 1) static_cast<void>(systemctl(args, stop_seconds_max));
}

/// The shell command that cleans up the units. An ordinary unit without a control group has not
/// run, so the command need not call systemd. For a oneshot unit, no file shows whether it has run.
std::string end_command(std::span<const Unit> units, const std::string& name) {
  std::string text;
  if (std::ranges::none_of(units, &Unit::is_oneshot)) {
    for (const Unit& it : units) text += "[ ! -e " + config::shell_quote(it.cgroup) + " ] && ";
    text += "[ ! -e " +
            config::shell_quote(os::RunDirectory{name}.path(os::RunDirectory::started_file)) +
            " ] ||";
  }
  for (const std::string& word : unit_command("end", units))
    text += " " + config::shell_quote(word);
  return text;
}

/// The setting that names the units, for messages.
std::string setting_of(const UnitRequest& request) {
  return request.is_from_option ? request.source
                                : request.source + ": UNIT=" + joined(request.units);
}

/// Fills in the rest of `request`, and rejects settings that cannot be used with units.
config::Expected<void> complete_request(UnitRequest& request, const config::Values& values,
                                        const config::ServiceFile& file) {
  request.source = request.is_from_option ? "--unit" : file.path;
  if (values.find(config::Opt::elector)) {
    return config::refuse(
        exit_code::configuration,
        "{} requires a local node, so it cannot be combined with --elector; use CMD= instead",
        setting_of(request));
  }
  const bool is_warm = values.is_on(config::Opt::warm).value_or(false);
  if (is_warm || values.choice(config::Opt::contain) == "pidns") {
    return config::refuse(
        exit_code::configuration,
        "{} cannot be combined with UNIT= because systemd manages the processes of {}; "
        "remove the option, or use CMD= instead",
        is_warm ? "--warm" : "--contain pidns", joined(request.units));
  }
  const auto delay = values.duration(config::Opt::takeover_delay);
  if (!delay) return std::unexpected(delay.error());
  request.has_takeover_delay = delay->value_or(Duration{0}) > Duration{0};
  return {};
}

}  // namespace

config::Expected<UnitRequest> read_units(const config::ParsedCommand& call,
                                         const config::Values& values,
                                         const config::ServiceFile& file, const std::string& name,
                                         const config::MachineAccess& machine) {
  UnitRequest request{
      .name = name, .units = file.units, .is_from_option = values.has_flag(config::Opt::unit)};
  if (request.is_from_option) {
    if (auto can = config::try_assign(units_of_option(call), request.units); !can) {
      return std::unexpected(can.error());
    }
  }
  if (request.units.empty()) return request;
  if (auto can = complete_request(request, values, file); !can) return std::unexpected(can.error());
  if (!machine.is_root) {
    return config::refuse(
        exit_code::configuration,
        "{} requires the runner to run as root (the unit still runs as its own user); {}",
        setting_of(request),
        request.is_from_option ? "run this command with sudo"
                               : "remove User= from duckduckgoose@" + name);
  }
  if (auto can = config::try_assign(check_units(request, machine), request.properties); !can)
    return std::unexpected(can.error());
  return request;
}

std::vector<std::string> unit_command(const std::string& verb, std::span<const Unit> units) {
  std::vector<std::string> words{config::executable_path(), "unit", verb};
  for (const Unit& it : units) words.insert(words.end(), {it.name, it.cgroup_argument()});
  return words;
}

void add_units(std::span<const Unit> units, const config::Values& values,
               runner::Settings& runner) {
  supervise::WorkloadSettings& settings = *runner.workload;
  os::Workload& workload = settings.programs;
  const bool is_first_since_boot = !std::filesystem::exists(runner.marker_directories.front());
  if (is_first_since_boot) stop_units_of_systemd(units);
  const os::RunDirectory directory{runner.name};
  runner.start_socket = directory.path(os::RunDirectory::start_socket);
  runner.active_socket = directory.path(os::RunDirectory::active_socket);
  runner.failure_socket = directory.path(os::RunDirectory::failure_socket);
  settings.read_unit_failure = [directory] {
    return directory.read(os::RunDirectory::unit_failure);
  };
  settings.read_wait_end = [wait = UpgradeWait{runner.name}] { return wait.end(); };
  for (const Unit& it : units) {
    if (!it.is_oneshot) workload.containment.add_unit_cgroup(os::Cgroup::at(it.cgroup));
  }
  workload.takes_kill_notice = true;
  const std::string end = end_command(units, runner.name);
  if (workload.on_duck.empty()) runner.last_hook_name = "the cleanup of " + joined(names_of(units));
  workload.on_duck =
      workload.on_duck.empty() ? end : "{ " + end + "; } && {\n" + workload.on_duck + "\n}";
  if (!values.find(config::Opt::stop_timeout)) {
    settings.stop_timeout = std::max(settings.stop_timeout, total_stop_timeout(units));
  }
}

}  // namespace duckduckgoose::systemd
