#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <functional>
#include <utility>

#include "cli/base/terminal.hpp"
#include "cli/client/client.hpp"
#include "cli/client/installed_node.hpp"
#include "cli/commands/commands.hpp"
#include "cli/commands/service_config.hpp"
#include "config/change_hook.hpp"
#include "config/elector_store.hpp"
#include "config/error_output.hpp"
#include "config/ignored_settings.hpp"
#include "config/kubernetes.hpp"
#include "config/node_files.hpp"
#include "config/node_settings.hpp"
#include "config/service_file.hpp"
#include "config/workload.hpp"
#include "datadir/reading.hpp"
#include "datadir/system_files.hpp"
#include "log/log.hpp"
#include "net/local.hpp"
#include "node/context/preflight.hpp"
#include "node/node.hpp"
#include "os/memory.hpp"
#include "os/process/command_line.hpp"
#include "os/process/priority.hpp"
#include "supervise/keeper/system_host.hpp"
#include "systemd/systemd.hpp"
#include "systemd/unit_record.hpp"
#include "wire/ids.hpp"

namespace duckduckgoose::cli {
namespace {

/// A node without a terminal ignores os::reopen_signals. logrotate might send SIGHUP to the nodes
/// on all machines within the same minute. If they exited, systemd would not restart them, because
/// their exit code would be 0. On a terminal, SIGHUP means that the session has ended.
std::function<void(int)> log_ignored_signals(Log& log) {
  return [&log](int signal) {
    const std::string name = signal == SIGHUP ? "SIGHUP" : "SIGUSR1";
    log.info("signal", "ignoring " + name +
                           ": this signal has no effect on a node that runs without a "
                           "terminal; use SIGTERM to stop the node");
  };
}

/// Rejects options that apply only to services. If they were ignored, the user would rely on a
/// delay or a check that does not apply to the goose's own command.
Expected<void> check_no_service_options(const ParsedCommand& call) {
  for (const Opt opt : config::settings_in_scopes({Scope::service})) {
    const auto given = call.values.find(opt);
    if (!given) continue;
    const bool is_flag = call.values.has_flag(opt);
    return refuse(
        is_flag ? exit_code::usage : exit_code::configuration,
        "{} requires a named service (--name); {}", given->source,
        is_flag
            ? "start the node separately, then pass this option to `duckduckgoose run --name NAME`"
            : "move this setting, along with the command or virtual IP, to a service file such as "
              "/etc/duckduckgoose/names.d/web");
  }
  return {};
}

/// Reads the settings of a node, except for its workload.
Expected<node::Settings> settings_without_workload(const ParsedCommand& call) {
  if (auto can = check_no_service_options(call); !can) return std::unexpected(can.error());
  auto settings = config::node_settings(call.values);
  if (!settings) return std::unexpected(settings.error());
  if (call.command.takes_program) {
    if (auto can = config::check_library_socket(call); !can) return std::unexpected(can.error());
    const auto can = try_assign(config::read_publisher(call.values), settings->make_publisher);
    if (!can) return std::unexpected(can.error());
  }
  const auto has_no_keeper = call.values.is_on(Opt::no_keeper);
  if (!has_no_keeper) return std::unexpected(has_no_keeper.error());
  if (*has_no_keeper && config::wants_workload(call)) {
    return refuse(exit_code::usage,
                  "--no-keeper cannot be used with --vip, a command, a hook or a health check, "
                  "because these need the keeper (watchdog process) to stop them in time");
  }
  return settings;
}

/// An old systemd ignores LoadCredential=, so the unit's dynamic user cannot read the secret. The
/// error about the file's permissions would hide that cause.
Expected<void> check_systemd_has_credentials(const Values& values) {
  constexpr int version_min = 247;
  const Environment& environment = values.environment();
  if (!environment.has("INVOCATION_ID") || environment.has("CREDENTIALS_DIRECTORY") ||
      values.find(Opt::secret_file) || access(config::default_secret_file, R_OK) == 0 ||
      errno != EACCES) {
    return {};
  }
  // The output begins like "systemd 239 (239-78.el8)".
  const std::string output = systemd::systemctl({"--version"}, systemd::reply_timeout_seconds,
                                                systemd::ErrorOutput::discarded)
                                 .output;
  const auto version = systemd::leading_number(output.substr(output.find(' ') + 1));
  if (version == 0 || version >= version_min) return {};
  return refuse(exit_code::configuration,
                "cannot read the secret file {}: systemd {} does not support LoadCredential=; "
                "upgrade to systemd {} or later",
                config::default_secret_file, version, version_min);
}

/// Checks whether the node would start with its state file, or as a new node if it has none.
Expected<void> check_membership(const node::Settings& settings) {
  datadir::SystemFiles files;
  Record record;
  record.node.may_lead = !settings.witness;
  if (config::may_exist(settings.data)) {
    auto found = datadir::read_record(files, settings.data);
    if (!found) return config::to_command_error(found.error());
    if (found->record) record = *std::move(found->record);
  }
  if (auto can = node::check_grace(settings, record); !can)
    return config::to_command_error(can.error());
  if (auto can = node::plan_start(record, settings, false); !can)
    return config::to_command_error(can.error());
  return {};
}

}  // namespace

Expected<std::vector<std::string>> check_node(const ParsedCommand& call,
                                              const config::MachineAccess& machine) {
  auto settings = settings_without_workload(call);
  if (!settings) return std::unexpected(settings.error());
  const auto work = config::read_workload(call, machine);
  if (!work) return std::unexpected(work.error());
  if (config::wants_workload(call))
    settings->workload = static_cast<const supervise::WorkloadSettings&>(*work);
  if (auto can = node::check_security(*settings); !can)
    return config::to_command_error(can.error());
  if (auto can = node::read_secret(*settings); !can) return config::to_command_error(can.error());
  if (auto can = check_membership(*settings); !can) return std::unexpected(can.error());
  return work->private_warnings();
}

namespace {

/// Where the installed node is running on the default port. None: it is not, or on all addresses.
std::optional<std::string> installed_node_place() {
  const std::string port = std::to_string(wire::port_default);
  // Even if the configuration file is private, anyone can connect to the node's runner socket.
  if (access(std::string{config::settings_file}.c_str(), R_OK) != 0 && errno == EACCES) {
    const std::string socket = net::runner_socket_paths(wire::port_default, {}).front();
    net::Loop loop;
    return net::LocalConnection::connect(loop, socket, {}) ? std::optional{"port " + port}
                                                           : std::nullopt;
  }
  const auto host = installed_setting("DUCK_LISTEN");
  if (!host || installed_port() != wire::port_default) return {};
  std::string address = bracket_ipv6(*host) + ":" + port;
  if (!fetch_status({.address = address, .timeout = std::chrono::seconds{1}})) return {};
  return address;
}

/// If the installed node listens on a single address, its port is still free on localhost. A node
/// started there by mistake would receive the commands that are meant for the installed node.
Expected<void> check_installed_node(const ParsedCommand& call) {
  const auto is_set = [&call](Opt opt) { return call.values.find(opt).has_value(); };
  if (call.main_args.size() > 1 || std::ranges::any_of(config::node_options(), is_set)) return {};
  const auto place = installed_node_place();
  if (!place) return {};
  return refuse(exit_code::in_use,
                "cannot start a node: the installed node is already running at {}; run "
                "`duckduckgoose status` or `duckduckgoose help`, or choose another --port",
                *place);
}

}  // namespace

Expected<int> run_node(const ParsedCommand& call) {
  os::raise_priority();
  os::check_memory_locking();
  config::warn_of_ignored_settings(call);
  const bool has_elector = call.command.takes_program && call.values.find(Opt::elector);
  if (has_elector || call.values.has_flag(Opt::name)) return run_service(call);
  if (auto can = check_installed_node(call); !can) return std::unexpected(can.error());
  auto settings = settings_without_workload(call);
  // Before version 240, systemd does not set STATE_DIRECTORY either, so the settings can fail too.
  if (!settings || settings->secret_file) {
    const auto can = check_systemd_has_credentials(call.values);
    if (!can) return std::unexpected(can.error());
  }
  if (!settings) return std::unexpected(settings.error());
  const bool has_no_keeper = *call.values.is_on(Opt::no_keeper);
  const auto work = config::read_workload(call, local_machine());
  if (!work) return std::unexpected(work.error());
  const auto on_change = config::start_change_hook(call, call.values, settings->log, false);
  if (!on_change) return std::unexpected(on_change.error());
  settings->on_change = *on_change;
  if (config::wants_workload(call)) {
    if (auto can = try_assign(config::prepare_workload(*work), settings->workload); !can)
      return std::unexpected(can.error());
  } else {  // Otherwise the supervisor logs them.
    for (const std::string& it : work->private_warnings())
      config::print_problem(&call.command, call.values, LogLevel::warn, it);
  }
  settings->read_runner_port = [usual = installed_port(),
                                is_only_cluster = !has_second_cluster()](const std::string& name) {
    if (access((std::string{config::names_directory} + "/" + name).c_str(), R_OK) == 0)
      return systemd::configured_port(name, usual);
    return errno == EACCES && is_only_cluster ? std::optional{usual} : std::nullopt;
  };
  settings->read_takeover_delay = systemd::configured_takeover_delay;
  settings->is_packaged = call.values.environment()
                              .find("RUNTIME_DIRECTORY")
                              .value_or("")
                              .contains("/run/duckduckgoose.owner");
  // Otherwise a broken log pipe or reaching the file size limit would kill the node. With SIGXFSZ
  // ignored, the save fails instead.
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);
  const auto node_main = [&](std::optional<int> channel, os::SharedLiveness liveness) {
    // The keeper retains the program's name.
    if (channel) os::set_title("ddg-node", call.main_args);
    settings->keeper = channel;
    settings->liveness = std::move(liveness);
    return config::log_exit(settings->log, node::run(*settings));
  };
  Log log = config::make_exit_log(settings->log);
  if (!has_terminal() && call.program.empty()) settings->ignore = log_ignored_signals(log);
  std::optional<os::Workload> kept;
  if (settings->workload) kept = settings->workload->programs;
  const int exit_code = has_no_keeper
                            ? node_main({}, {})
                            : keeper::run_keeper(std::move(kept), log, node_main, settings->ignore);
  if (exit_code != 0) return refuse(exit_code, {});  // the node has already logged why
  return exit_code::success;
}

}  // namespace duckduckgoose::cli
