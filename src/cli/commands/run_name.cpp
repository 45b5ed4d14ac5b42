#include "cli/commands/commands.hpp"

#include <fmt/format.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <system_error>
#include <utility>

#include "cli/base/terminal.hpp"
#include "cli/client/installed_node.hpp"
#include "cli/commands/schedule.hpp"
#include "cli/commands/service_config.hpp"
#include "config/change_hook.hpp"
#include "config/error_output.hpp"
#include "config/ignored_settings.hpp"
#include "config/job.hpp"
#include "config/marks.hpp"
#include "config/ready.hpp"
#include "datadir/directory.hpp"
#include "datadir/system_files.hpp"
#include "log/log.hpp"
#include "names/runner_protocol.hpp"
#include "net/address.hpp"
#include "net/local.hpp"
#include "os/process/change_hook.hpp"
#include "os/process/command_line.hpp"
#include "os/process/watchdog_process.hpp"
#include "os/run_directory.hpp"
#include "raft/text.hpp"
#include "runner/run.hpp"
#include "supervise/keeper/system_host.hpp"
#include "systemd/unit_notes.hpp"
#include "systemd/unit_record.hpp"
#include "systemd/unit_settings.hpp"
#include "wire/address.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::cli {
namespace {

/// How long the final calls of the on-change hook can delay the exit. The lease has already been
/// released at that point.
constexpr Duration last_changes_time = std::chrono::seconds{2};

/// Where the next runner for this service looks for whatever this one leaves behind. The first
/// directory is the same for all users, and survives a restart of the node's or the runner's unit,
/// but not a reboot. `elector` is the node's port or the store. With a store, two runners on one
/// machine can wait for the same service if each has its own --data.
std::vector<std::string> marker_directories_for(const Values& values, const std::string& name,
                                                const std::string& elector,
                                                const std::string& data) {
  if (values.find(Opt::elector) && values.find(Opt::data)) return {data + "/names/" + name};
  std::vector folders{os::RunDirectory{name}.path(elector)};
  if (const auto runtime = values.environment().find("XDG_RUNTIME_DIR")) {
    folders.push_back(*runtime + "/duckduckgoose-names/" + name + "/" + elector);
  }
  if (!data.empty()) folders.push_back(data + "/names/" + name);
  return folders;
}

/// The sockets on which the node with this port might be listening. Only the packaged unit can
/// write to /run/duckduckgoose, so the node of a second cluster, or one run by a copy of an older
/// release's unit, listens in its unit's data directory.
std::vector<std::string> places_of_node(std::uint16_t port, const std::string& data,
                                        const std::string& unit) {
  std::vector<std::string> paths = net::local_paths(port, data);
  if (port == wire::port_default || unit != "duckduckgoose") {
    paths.push_back("/var/lib/" + unit + "/runners.sock");
  }
  return paths;
}

/// The work settings in effect. A service that only holds its name ignores the settings for
/// programs, so its marks must omit them too.
config::WorkSettings job_of(const ServiceConfig& config) {
  if (config.has_job) return config.work;
  config::WorkSettings work;
  work.ready = config.work.ready;
  work.health_interval = config.work.health_interval;
  work.expects_spare = config.work.expects_spare;
  work.contain = config.work.contain;
  work.warnings = config.work.warnings;
  return work;
}

/// The marks of the settings as the user wrote them.
std::vector<std::string> marks_of_service(const ParsedCommand& call, const ServiceConfig& config,
                                          const std::vector<systemd::Unit>& units) {
  std::string program = config.file.command;
  for (const std::string& word : call.program) program += " " + word;
  std::set<std::string> sharing;
  for (const systemd::Unit& it : units) {
    program += " " + it.id();
    sharing.insert(it.services.begin(), it.services.end());
  }
  sharing.erase(config.name);
  return config::marks_of(job_of(config), program, sharing);
}

/// Starts the helper processes, and creates what the runner needs.
Expected<runner::Settings> prepare_runner(const ParsedCommand& call, ServiceConfig& config,
                                          const std::vector<systemd::Unit>& units) {
  if (!units.empty()) {
    config.work.programs.command = systemd::unit_command("follow", units);
    config.work.unit = (units.size() > 1 ? "one of " : "") + joined(systemd::names_of(units));
  }
  // Start the readiness check's process first. Otherwise it would inherit the sockets to the
  // store's helper processes and keep them open.
  const auto ready = config::start_ready_check(call, config.name, config.work);
  if (!ready) return std::unexpected(ready.error());
  std::optional<runner::StoreSettings> external_store;
  if (config.elector) {
    if (auto can = put(config.elector->start(), external_store); !can)
      return std::unexpected(can.error());
  }
  auto job = config::prepare_job(job_of(config));
  if (!job) return std::unexpected(job.error());
  const auto data = config.values.data_directory();
  const std::string folder = data ? data->text : std::string{};
  const std::string number = std::to_string(config.port);
  const bool is_service = config.values.environment().has("INVOCATION_ID");
  const bool is_usual = config.port == wire::port_default;
  const std::string key = external_store ? elector::word_of(external_store->place) : number;
  const std::string node_unit = unit_of_node(config.port);
  runner::Settings settings{
      .name = config.name,
      .external_store = std::move(external_store),
      .priority = config.priority,
      .node_paths = places_of_node(config.port, folder, node_unit),
      .node = "port " + number,
      // A node that predates services might be running, in which case `start` would do nothing.
      .how_to_start_node = is_service
                               ? "`systemctl restart " + shell_word(node_unit) + "`"
                               : "`duckduckgoose" + (is_usual ? "" : " --port " + number) + "`",
      .marker_directories = marker_directories_for(config.values, config.name, key, folder),
      .take_lock = {},
      .ready = *ready,
      .expects_spare = config.work.expects_spare,
      .marks = marks_of_service(call, config, units),
      .uses_library = config.work.uses_library(),
      .job = *std::move(job),
      .make_publisher = config.make_publisher,
      .keeper = {},
      .ignore = {},
      .log = config.log};
  std::ranges::transform(units, std::back_inserter(settings.units), &systemd::Unit::id);
  if (config.elector) settings.take_lock = config.elector->lock_in(settings.marker_directories);
  return settings;
}

/// Starts the keeper and the runner, and returns the exit code.
int run(runner::Settings& settings, const ParsedCommand& call, ServiceConfig& config,
        const std::vector<systemd::Unit>& units) {
  std::optional<config::Elector>& elector = config.elector;
  // As in a node, a broken log pipe or the file size limit must not kill this process.
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);
  // Runners of other users share this directory, and datadir::Directory would create it as private.
  const std::filesystem::path shared =
      std::filesystem::path{settings.marker_directories.front()}.parent_path();
  std::error_code ignored;  // the runner reports the failure or uses another directory
  std::filesystem::create_directories(shared, ignored);
  Log log = config::exit_log(settings.log);
  if (!has_terminal() && !settings.job->has_command()) {
    settings.ignore = [&log](int signal) {
      log.info("signal", fmt::format("ignoring {}: this runner has no command to forward it to; "
                                     "use SIGTERM to stop the runner",
                                     signal == SIGHUP ? "SIGHUP" : "SIGUSR1"));
    };
  }
  const auto runner_main = [&](int channel, os::SharedLiveness liveness) {
    os::show_as(names::runner_process, call.main_words);
    settings.keeper = channel;
    settings.liveness = std::move(liveness);
    std::optional<systemd::UnitWatcher> watcher;  // Its thread must start after the fork.
    if (!units.empty()) {
      systemd::UnitWatcher& it = watcher.emplace(settings.name, units);
      settings.unit_problems = [&it] { return it.problems(); };
      settings.set_spare = [&it](bool is_spare) { it.set_spare(is_spare); };
    }
    const ProcessExit end = runner::run(settings);
    if (!settings.schedule) return config::log_exit(settings.log, end);
    if (!end.message.empty()) print_error(end.message);
    return end.exit_code;
  };
  const auto log_error = [&log](const std::string& message) { log.error("keeper", message); };
  const Environment& environment = config.values.environment();
  const auto port = elector ? std::nullopt : std::optional{config.port};
  if (systemd::is_runner_unit(environment, settings.name)) {
    settings.record_hook = std::bind_front(systemd::record_last_hook, settings.name);
  }
  if (!settings.schedule) {
    settings.record_units = [&] {
      return systemd::record_units(settings.name, units, *settings.job);
    };
  }
  systemd::record_runner(environment, settings.name, port, std::nullopt);
  const int exit_code = keeper::keep(
      settings.job->programs, log, runner_main, settings.ignore,
      {.child = "the runner",
       .owner = settings.name,
       .told = elector ? "a lease release was requested" : "its node was notified",
       .not_told = elector ? "its lease was not released" : "its node could not be reached"});
  if (elector) {
    elector->free_record(*settings.external_store, settings.job->programs.containment.run_id(),
                         log_error);
  }
  systemd::record_runner(environment, settings.name, port, exit_code);
  return exit_code;
}

/// The local node's port, which --node can specify as it does for plain `only`.
Expected<std::uint16_t> port_for_job(const Values& values) {
  const auto node = values.address(Opt::node);
  if (!node) return std::unexpected(node.error());
  if (!*node) return values.port();
  if (!net::is_elsewhere((*node)->host)) return (*node)->port;
  return config::bad_value(*values.find(Opt::node),
                           "a job requires a node on this machine, such as localhost:4001");
}

/// A job has no service file, and none of the variables that configure a service apply to it.
Expected<void> read_job(const ParsedCommand& call, ServiceConfig& config) {
  const Values& values = config.values = call.values;
  if (!values.has_flag(Opt::job)) {
    return refuse(exit_code::usage, "{} requires --job NAME",
                  values.has_flag(Opt::now) ? "--now" : "--every");
  }
  config.name = values.find(Opt::job).value_or(config::SettingValue{}).text;
  std::optional<std::string> level;
  for (const auto& done :
       {config::check_name(config.name, config::Capitals::refused, "--job: invalid job name"),
        put(port_for_job(values), config.port), put(values.word(Opt::contain), level),
        config::check_program(call.program.front())}) {
    if (!done) return done;
  }
  config.priority = names::priority_default;
  config.work.contain = os::parse_level(level.value_or(""));
  config.work.on_exit = supervise::OnExit::stop;
  config.work.programs.command = call.program;
  config.work.programs.is_foreground = true;
  const bool debugs = values.word(Opt::log_level) == "debug";
  config.log.level = debugs ? LogLevel::debug : LogLevel::error;
  return {};
}

}  // namespace

Expected<int> run_job(const ParsedCommand& call, int exit_code_elsewhere) {
  ServiceConfig config;
  if (auto can = read_job(call, config); !can) return std::unexpected(can.error());
  auto schedule = read_schedule(call.values, exit_code_elsewhere);
  if (!schedule) return std::unexpected(schedule.error());
  auto settings = prepare_runner(call, config, {});
  if (!settings) return std::unexpected(settings.error());
  // Without this check, the invocation would start a run that it cannot carry out.
  const auto is_usable = [](const std::string& path) {
    datadir::SystemFiles files;
    const auto opened = datadir::Directory::open(files, path);
    return opened || opened.error().kind == datadir::StoreErrorKind::in_use;
  };
  if (geteuid() != 0 && std::ranges::none_of(settings->marker_directories, is_usable)) {
    return refuse(exit_code::unauthorised,
                  "cannot run job {}: this user has no writable home directory; use root's "
                  "crontab, with `-- runuser -u USER -- CMD`",
                  config.name);
  }
  settings->schedule = *std::move(schedule);
  // `pkill -9 -f` on the job's command line kills both the keeper and the runner. No unit cleans up
  // after a job, and the node might be unable to see its processes.
  os::Containment& containment = settings->job->programs.containment;
  std::optional<os::WatchdogProcess> watchdog{std::in_place, containment, Instant::max(),
                                              call.main_words};
  const pid_t watchdog_id = watchdog->id();
  containment.spare(watchdog_id);
  const int exit_code = run(*settings, call, config, {});
  watchdog.reset();
  if (watchdog_id > 0) waitpid(watchdog_id, nullptr, 0);
  if (exit_code != 0) return refuse(exit_code, {});
  return exit_code::success;
}

Expected<int> run_name(const ParsedCommand& call) {
  ServiceConfig config;
  const std::string& name = config.name;
  // The runner normally logs these warnings at startup. One of them might explain this failure.
  const auto refusal = [&](const CliError& why) {
    for (const auto& it : config.file.warnings)
      config::report(&call.command, call.values, LogLevel::warn, it);
    return std::unexpected(why);
  };
  if (auto can = read_service(call, local_machine(), config); !can) return refusal(can.error());
  const auto units = config.units.units.empty() ? std::vector<systemd::Unit>{}
                                                : systemd::guard_units(config.units);
  if (!units) return refusal(units.error());
  const auto on_change = config::start_change_hook(call, config.values, config.log, true);
  if (!on_change) return refusal(on_change.error());
  auto settings = prepare_runner(call, config, *units);
  if (!settings) return refusal(settings.error());
  if (*on_change) settings->on_change = std::bind_front(os::tell_change, **on_change);
  std::ranges::copy(config.file.warnings, std::back_inserter(settings->job->warnings));
  if (systemd::is_runner_unit(config.values.environment(), name) && !os::is_runner_enabled(name)) {
    config::report(&call.command, call.values, LogLevel::warn, os::not_enabled_warning(name));
  }
  if (auto it =
          config::ignored_variables_warning(call, config.values, name, unit_of_node(config.port))) {
    settings->job->warnings.push_back(*std::move(it));
  }
  if (!units->empty()) systemd::add_units(*units, config.values, *settings);
  const int exit_code = run(*settings, call, config, *units);
  if (*on_change) os::finish_changes(**on_change, last_changes_time);
  if (exit_code != 0) return refuse(exit_code, {});  // the runner has already logged why
  return exit_code::success;
}

}  // namespace duckduckgoose::cli
