#include "cli/commands/service_config.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <span>
#include <string_view>

#include "config/kubernetes.hpp"
#include "config/node_settings.hpp"
#include "config/shell_warnings.hpp"
#include "config/workload.hpp"
#include "names/messages.hpp"
#include "net/address.hpp"
#include "os/exit_code.hpp"
#include "os/process/command_line.hpp"
#include "systemd/long_stop.hpp"
#include "systemd/unit_guard.hpp"
#include "systemd/unit_settings.hpp"
#include "wire/check_url.hpp"
#include "wire/input.hpp"

namespace duckduckgoose::cli {
namespace {

/// The node options that a runner also takes. It uses the port to find its node.
constexpr std::array shared_options{Opt::data, Opt::log_level, Opt::log_format, Opt::port,
                                    Opt::priority};
/// With --elector, only this many of `shared_options` apply.
constexpr std::size_t without_node = 3;

/// Rejects node options, which would have no effect because the node is already running or the
/// service does not use one.
Expected<void> check_options(const ParsedCommand& call, bool has_elector) {
  const auto shared =
      std::span{shared_options}.first(has_elector ? without_node : shared_options.size());
  for (const Opt opt : config::node_options()) {
    const bool is_shared = std::ranges::find(shared, opt) != shared.end();
    if (is_shared || !call.values.has_flag(opt)) continue;
    const std::string flag{spec_of(opt).flag};
    if (has_elector) {
      return refuse(
          exit_code::usage,
          "{} is a node option and cannot be used with --elector, which does not use nodes", flag);
    }
    return refuse(exit_code::usage,
                  "{} is a node option, but `run --name` uses the existing local node; pass the "
                  "option to the `duckduckgoose` command that starts that node",
                  flag);
  }
  return {};
}

/// The environment for a service. The node's settings are often in the machine-wide environment,
/// where DUCK_VIP means the goose's address. The service's workload settings therefore come only
/// from its own file and the command line. The exception is an environment that sets an elector: it
/// must be meant for this command, because nodes do not use an elector. Even then, a runner never
/// inherits the on-change hook, which means something different for a node.
Environment environment_for(const ParsedCommand& call, const Environment::Variables& own) {
  std::vector<std::string_view> without{spec_of(Opt::on_change).variable};
  if (call.values.find(Opt::elector)) return call.values.environment().with_changes(without, own);
  without.push_back(spec_of(Opt::priority).variable);
  for (const Opt opt : config::settings_in_scopes({Scope::workload, Scope::run, Scope::service})) {
    without.push_back(spec_of(opt).variable);
  }
  return call.values.environment().with_changes(without, own);
}

/// Prefixes the error with the file's path if it concerns one of the file's settings. Otherwise
/// users would look for the setting in /etc/default/duckduckgoose.
CommandError with_place(CommandError why, const config::ServiceFile& file) {
  if (file.settings.contains(why.setting)) why.message = file.path + ": " + why.message;
  return why;
}

/// A --warm command might pass its name to the library, which accepts uppercase letters.
config::UppercasePolicy capitals_for(const ParsedCommand& call, const std::string& name,
                                     const config::MachineAccess& machine) {
  if (call.values.is_on(Opt::warm).value_or(false)) return config::UppercasePolicy::allowed;
  if (!call.program.empty() || !config::check_name(name, config::UppercasePolicy::allowed))
    return config::UppercasePolicy::refused;
  const auto file = machine.read_service_file(name);
  return file && file->settings.contains("DUCK_WARM") ? config::UppercasePolicy::allowed
                                                      : config::UppercasePolicy::refused;
}

/// A runner beside an application runs no command, and its container has no service file. Without
/// one of these options, a missing file is more likely to be a mistake. So are `-- $UNSET` and a
/// dangling link, with which the runner would hold the service and run nothing.
bool is_sidecar(const ParsedCommand& call, const ServiceConfig& config,
                const config::MachineAccess& machine) {
  const bool serves_holds = config.elector && call.values.find(Opt::probe_port);
  const bool serves_library = call.values.find(Opt::library_socket).has_value();
  return (serves_holds || serves_library || call.values.has_flag(Opt::health)) &&
         !call.has_dashes && !machine.has_service_entry(config.name);
}

bool is_local_url(const std::string& check) {
  const auto url = wire::parse_check_url(check);
  return url && net::is_loopback(url->address.host);
}

/// Warns about each of the service's virtual IPs that is also set in another file in names.d.
void warn_of_shared_addresses(ServiceConfig& config, const config::MachineAccess& machine) {
  if (config.workload.programs.addresses.empty()) return;
  for (const auto& [other, text] : machine.service_files()) {
    if (other == config.name) continue;
    for (const std::string& word :
         wire::split_list(config::value_in_service_file(text, "DUCK_VIP"))) {
      const auto address = os::parse_virtual_address(word);
      if (!address || std::ranges::count(config.workload.programs.addresses, address->bytes,
                                         &os::VirtualAddress::bytes) == 0)
        continue;
      config.workload.warn(fmt::format(
          "the virtual IP {} is also set in {}/{}, so only one of the two services can run; "
          "if that file is a backup copy, move it to another directory and restart this runner",
          address->text, config::names_directory, other));
    }
  }
}

void warn_of_risks(ServiceConfig& config, const config::MachineAccess& machine) {
  config::ParsedWorkload& work = config.workload;
  if (!work.has_command() && !work.ready.empty() && work.programs.health_check.empty()) {
    work.warn(
        "DUCK_READY runs only on spares, so nothing checks the active machine; set DUCK_HEALTH "
        "too, for example to the same check");
  }
  if (work.has_command() && !work.is_warm && work.ready == work.programs.health_check &&
      is_local_url(work.ready)) {
    work.warn(
        "DUCK_READY probes the same local URL as DUCK_HEALTH, but the service does not run on a "
        "spare; if that is the service's own URL, no machine will ever be ready");
  }
  if (const std::string flaw = config::validate_command(config.file.command, false, machine);
      !flaw.empty()) {
    work.warn_of_command("CMD", flaw);
  }
  warn_of_shared_addresses(config, machine);
}

/// Reads everything that the service file can affect.
Expected<void> read_settings(const ParsedCommand& call, const config::MachineAccess& machine,
                             ServiceConfig& config) {
  const config::ServiceFile& file = config.file;
  const Values& values = config.values =
      call.values.with_environment(environment_for(call, file.settings));
  if (auto can =
          try_assign(systemd::read_units(call, values, file, config.name, machine), config.units);
      !can)
    return can;
  ParsedCommand whole = call;
  whole.values = values;
  if (!file.command.empty()) whole.program = os::shell_argv(file.command);
  if (!config.units.units.empty()) whole.program = systemd::unit_command("follow", {});
  if (!config.elector) {  // The elector might be set in the service file.
    if (auto can = try_assign(config::Elector::from_command(whole), config.elector); !can)
      return can;
  }
  if (config.elector)
    config.elector->add_store_variables(file.external_store, call.values.environment());
  int priority = 0;
  for (const auto& done :
       {config::check_library_socket(whole),
        try_assign(config::read_publisher(values), config.make_publisher),
        try_assign(values.port(), config.port), try_assign(config::read_priority(values), priority),
        try_assign(config::read_log_settings(values), config.log),
        try_assign(config::read_workload(whole, machine), config.workload)}) {
    if (!done) return done;
  }
  if (!values.find(Opt::takeover_delay) &&
      std::ranges::any_of(config.units.properties, systemd::asks_for_long_stop)) {
    config.workload.takeover_delay = names::delay_default;
    config.workload.is_delay_default = true;
  }
  config.priority = static_cast<std::uint8_t>(priority);
  if (config.port == 0) {
    return refuse(exit_code::usage,
                  "--port 0 cannot be used for a service; specify the port of the local node");
  }
  config.has_workload = config::wants_workload(whole);
  warn_of_risks(config, machine);
  return {};
}

}  // namespace

Expected<void> read_service(const ParsedCommand& call, const config::MachineAccess& machine,
                            ServiceConfig& config) {
  if (auto can = try_assign(config::Elector::from_command(call), config.elector); !can) return can;
  const auto given = call.values.find(Opt::name);
  config.name =
      config.elector ? config.elector->name() : given.value_or(config::SettingValue{}).text;
  // The name of a Lease can contain characters that a service name cannot.
  if (auto can = config::check_name(config.name, capitals_for(call, config.name, machine));
      !can && given)
    return can;
  if (auto can = check_options(call, config.elector.has_value()); !can) return can;
  if (call.program.empty() && !call.values.has_flag(Opt::unit)) {
    auto can = try_assign(machine.read_service_file(config.name), config.file);
    if (!can && !is_sidecar(call, config, machine)) return can;
    // Without a store, read_settings() would ignore the variable and hold the service for nobody.
    if (!can && !config.elector && call.values.find(Opt::library_socket))
      return config::check_library_socket(call);
  }
  const auto can = read_settings(call, machine, config);
  return can ? can : std::unexpected(with_place(can.error(), config.file));
}

config::MachineAccess local_machine() {
  return {.is_root = geteuid() == 0,
          .check_address = os::check_virtual_address,
          .has_interface = os::has_interface,
          .check_program = config::check_program,
          .read_service_file =
              [](const std::string& name) { return config::read_service_file_for(name); },
          .service_files = config::service_file_texts,
          .has_service_entry =
              [](const std::string& name) {
                std::error_code error;
                return exists(
                    symlink_status(std::filesystem::path{config::names_directory} / name, error));
              },
          .has_runner =
              [](const std::string& name) {
                return systemd::has_runner(name, systemd::startup_timeout_seconds);
              },
          .query_units = systemd::query_units_at_startup};
}

}  // namespace duckduckgoose::cli
