#include "cli/commands/commands.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdint>
#include <filesystem>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include "cli/args/error_output.hpp"
#include "cli/args/terminal.hpp"
#include "cli/client/installed_node.hpp"
#include "cli/config/check_options.hpp"
#include "cli/config/elector_store.hpp"
#include "cli/config/ignored_settings.hpp"
#include "cli/config/job.hpp"
#include "cli/config/kubernetes.hpp"
#include "cli/config/marks.hpp"
#include "cli/config/name_file.hpp"
#include "cli/config/node_settings.hpp"
#include "cli/config/ready.hpp"
#include "cli/systemd/unit.hpp"
#include "cli/systemd/unit_notes.hpp"
#include "cli/systemd/unit_record.hpp"
#include "cli/systemd/unit_settings.hpp"
#include "log/log.hpp"
#include "names/runner_protocol.hpp"
#include "net/local.hpp"
#include "os/process/command_line.hpp"
#include "os/process/program.hpp"
#include "raft/text.hpp"
#include "runner/run.hpp"
#include "supervise/keeper/system_host.hpp"

namespace duckduckgoose::cli {
namespace {

/// The options of a node that a runner has as well. It finds its node by the port.
constexpr std::array shared_options{Opt::data, Opt::log_level, Opt::log_format, Opt::port,
                                    Opt::priority};
constexpr std::size_t without_node = 3;  ///< With --elector there are only the first ones.

/// Refuses an option that would change nothing, because the node runs already, or because there is
/// none.
Expected<void> check_options(const ParsedCommand& call, bool has_elector) {
  const auto shared =
      std::span{shared_options}.first(has_elector ? without_node : shared_options.size());
  for (const Opt opt : node_options()) {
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
  if (!call.values.has_flag(Opt::on_change)) return {};
  return refuse(exit_code::usage,
                "--on-change applies to the cluster's goose, not to a service; pass it to the "
                "`duckduckgoose` command that starts the local node");
}

/// The environment for a name. The settings of the node are often in the environment of the whole
/// machine, and a DUCK_VIP there is the address of the goose. So what a name runs, and how, is only
/// in its own file and on the command line. If the environment has an elector, it means this
/// command, because no node has one.
Environment environment_for(const ParsedCommand& call, const Environment::Variables& own) {
  if (call.values.find(Opt::elector)) return call.values.environment().changed({}, own);
  std::vector<std::string_view> without{spec_of(Opt::priority).variable};
  for (const auto options : {work_options(), run_options(), service_options()}) {
    for (const Opt opt : options) without.push_back(spec_of(opt).variable);
  }
  return call.values.environment().changed(without, own);
}

/// Where the next runner of this name finds what this one may leave behind. The first place is the
/// same for all users, and survives the services of the node and of the runner, but not the
/// machine. `elector`: the port of the node, or the store. With a store two runners of a machine
/// may wait for the same name, if each of them has a --data of its own.
std::vector<std::string> marker_directories_for(const Values& values, const std::string& name,
                                                const std::string& elector,
                                                const std::string& data) {
  if (values.find(Opt::elector) && values.find(Opt::data)) return {data + "/names/" + name};
  const std::string mine = "/duckduckgoose-names/" + name + "/" + elector;
  std::vector<std::string> folders{"/run" + mine};
  if (const auto runtime = values.environment().find("XDG_RUNTIME_DIR")) {
    folders.push_back(*runtime + mine);
  }
  if (!data.empty()) folders.push_back(data + "/names/" + name);
  return folders;
}

/// Where the node with this port may listen. Only the usual unit may write to /run/duckduckgoose.
/// So the node of a second cluster, or of a copy of the unit of an older release, listens in the
/// data directory of its service.
std::vector<std::string> places_of_node(std::uint16_t port, const std::string& data,
                                        const std::string& unit) {
  std::vector<std::string> paths = net::local_paths(port, data);
  if (port == wire::port_default || unit != "duckduckgoose") {
    paths.push_back("/var/lib/" + unit + "/runners.sock");
  }
  return paths;
}

/// Names the file if the error is about one of its settings. Otherwise people would look for it in
/// /etc/default/duckduckgoose.
CliError with_place(CliError why, const NameFile& file) {
  if (file.settings.contains(why.setting)) why.message = file.path + ": " + why.message;
  return why;
}

Expected<runner::Settings> settings_of(const ParsedCommand& call, const std::string& name,
                                       std::optional<Elector>& elector) {
  auto make_publisher = publisher_in(call.values);
  if (!make_publisher) return std::unexpected(make_publisher.error());
  // This process starts first, because it would keep the sockets to the store's processes open.
  const auto ready = start_ready_check(call, name);
  if (!ready) return std::unexpected(ready.error());
  std::optional<runner::StoreSettings> external_store;
  if (elector && !call.is_dry_run) {
    auto started = elector->start();  // before job_in() chooses a containment
    if (!started) return std::unexpected(started.error());
    external_store = *std::move(started);
  }
  const auto port = call.values.port();
  if (!port) return std::unexpected(port.error());
  if (*port == 0) {
    return refuse(exit_code::usage,
                  "--port 0 cannot be used for a service; specify the port of the local node");
  }
  const auto priority = priority_in(call.values);
  if (!priority) return std::unexpected(priority.error());
  auto log = log_settings_in(call.values);
  if (!log) return std::unexpected(log.error());
  const auto checks = check_options_in(call.values);
  if (!checks) return std::unexpected(checks.error());
  auto job = job_in(call);
  if (!job) return std::unexpected(job.error());
  if (!*job) {
    const auto containment = containment_in(call);
    if (!containment) return std::unexpected(containment.error());
    job->emplace(supervise::JobSettings{.programs = {.command = {},
                                                     .on_goose = {},
                                                     .on_duck = {},
                                                     .health = {},
                                                     .containment = *containment},
                                        .health_interval = checks->interval,
                                        .warnings = checks->warnings});
  }
  if (!(*job)->has_command() && !checks->ready.empty() && checks->health.empty()) {
    (*job)->warnings.emplace_back(
        "DUCK_READY runs only on spares, so nothing checks the active machine; set DUCK_HEALTH "
        "too, for example to the same check");
  }
  const auto data = call.values.data_directory();
  const std::string folder = data ? data->text : std::string{};
  const std::string number = std::to_string(*port);
  const bool is_service = call.values.environment().has("INVOCATION_ID");
  const bool is_usual = *port == wire::port_default;
  const std::string key = external_store ? elector::word_of(external_store->place) : number;
  const std::string node_unit = unit_of_node(*port);
  runner::Settings settings{
      .name = name,
      .external_store = std::move(external_store),
      .priority = static_cast<std::uint8_t>(*priority),
      .node_paths = places_of_node(*port, folder, node_unit),
      .node = "port " + number,
      // A node of a release without names may run. `start` would do nothing then.
      .how_to_start_node = is_service
                               ? "`systemctl restart " + shell_word(node_unit) + "`"
                               : "`duckduckgoose" + (is_usual ? "" : " --port " + number) + "`",
      .marker_directories = marker_directories_for(call.values, name, key, folder),
      .take_lock = {},
      .ready = *ready,
      .expects_spare = checks->expects_spare,
      .uses_library = (*job)->programs.warm && !call.values.find(Opt::on_goose),
      .job = *std::move(job),
      .make_publisher = *std::move(make_publisher),
      .keeper = {},
      .ignore = {},
      .log = *std::move(log)};
  if (settings.external_store) settings.take_lock = elector->lock_in(settings.marker_directories);
  return settings;
}

/// Starts the keeper and the runner, and returns the exit code.
int run(runner::Settings& settings, const ParsedCommand& call, std::optional<Elector>& elector,
        const std::vector<Unit>& units) {
  // As for a node: neither a log that nobody reads nor a limit for files may end this process.
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);
  // Runners of other users share this directory, and store::Directory would create it as private.
  const std::filesystem::path shared =
      std::filesystem::path{settings.marker_directories.front()}.parent_path();
  std::error_code ignored;  // the runner names the reason, or takes another folder
  std::filesystem::create_directories(shared, ignored);
  Log log = exit_log(settings.log);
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
    std::optional<UnitWatcher> watcher;  // Its thread begins after the fork.
    if (!units.empty()) {
      settings.unit_problems = [&it = watcher.emplace(settings.name, units)] {
        return it.problems();
      };
    }
    return log_exit(settings.log, runner::run(settings));
  };
  const auto log_error = [&log](const std::string& message) { log.error("keeper", message); };
  const Environment& environment = call.values.environment();
  const auto port = elector ? std::nullopt : std::optional{*call.values.port()};
  record_groups(settings.name, units);
  record_runner(environment, settings.name, port, std::nullopt);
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
  record_runner(environment, settings.name, port, exit_code);
  return exit_code;
}

/// To be called before add_units(), which adds to the settings what the user has not written.
void mark_settings(runner::Settings& settings, const ParsedCommand& call, const NameFile& file,
                   const std::vector<Unit>& units) {
  std::string program = file.command;
  for (const std::string& word : call.program) program += " " + word;
  std::set<std::string> sharing;
  for (const Unit& it : units) {
    program += " " + it.id();
    settings.units.push_back(it.id());
    sharing.insert(it.services.begin(), it.services.end());
  }
  if (!units.empty()) {
    settings.job->unit = (units.size() > 1 ? "one of " : "") + joined(names_of(units));
  }
  settings.marks = marks_of(settings, program, std::move(sharing));
}

/// A command of --warm may give its name to the library, which takes capital letters.
Capitals capitals_for(const ParsedCommand& call, const std::string& name) {
  if (call.values.is_on(Opt::warm).value_or(false)) return Capitals::taken;
  if (!call.program.empty() || !check_name(name, Capitals::taken)) return Capitals::refused;
  const auto file = read_name_file(name);
  return file && file->settings.contains("DUCK_WARM") ? Capitals::taken : Capitals::refused;
}

}  // namespace

Expected<std::vector<std::string>> check_service(const ParsedCommand& call, const std::string& name,
                                                 const NameFile& file) {
  ParsedCommand whole = call;
  whole.values = call.values.in(environment_for(call, file.settings));
  auto warnings = validate_units(whole.values, file, name);
  if (!warnings) return warnings;
  if (!file.command.empty()) whole.program = os::by_shell(file.command);
  if (!file.units.empty()) whole.program = unit_command("follow", {});
  auto elector = Elector::in(whole);
  if (!elector) return std::unexpected(elector.error());
  const auto settings = settings_of(whole, name, *elector);
  if (!settings) return std::unexpected(settings.error());
  std::ranges::copy(settings->job->warnings, std::back_inserter(*warnings));
  return warnings;
}

Expected<int> run_name(const ParsedCommand& call) {
  auto elector = Elector::in(call);
  if (!elector) return std::unexpected(elector.error());
  const std::string name = *elector ? (*elector)->name() : call.values.find(Opt::name)->text;
  // A Lease may have a name with more kinds of characters.
  if (auto can = check_name(name, capitals_for(call, name));
      !can && call.values.has_flag(Opt::name)) {
    return std::unexpected(can.error());
  }
  if (auto can = check_options(call, elector->has_value()); !can) {
    return std::unexpected(can.error());
  }
  NameFile file;
  std::vector<std::string> program = call.program;
  if (program.empty() && !call.values.has_flag(Opt::unit)) {
    if (auto read = put(read_name_file(name), file); !read) return std::unexpected(read.error());
    if (!file.command.empty()) program = os::by_shell(file.command);
  }
  const Values values = call.values.in(environment_for(call, file.settings));
  const auto units = units_to_run(call, values, file, name);
  // The runner logs the warnings when it starts. One of them might explain why it cannot.
  const auto refusal = [&](const CliError& why) {
    for (const auto& it : file.warnings) report(&call.command, call.values, LogLevel::warn, it);
    return std::unexpected(with_place(why, file));
  };
  if (!units) return refusal(units.error());
  if (!units->empty()) program = unit_command("follow", *units);
  const ParsedCommand whole{.command = call.command,
                            .values = values,
                            .program = std::move(program),
                            .main_words = call.main_words};
  if (!*elector) elector = Elector::in(whole);  // it may stand in the file
  if (!elector) return refusal(elector.error());
  if (*elector) (*elector)->add_variables_of(file.external_store, call.values.environment());
  auto settings = settings_of(whole, name, *elector);
  if (!settings) return refusal(settings.error());
  std::ranges::copy(file.warnings, std::back_inserter(settings->job->warnings));
  if (is_runner_unit(values.environment(), name) && !os::is_runner_enabled(name)) {
    report(&call.command, call.values, LogLevel::warn, os::not_enabled_warning(name));
  }
  if (auto it = ignored_variables_warning(call, values, name, unit_of_node(*values.port()))) {
    settings->job->warnings.push_back(*std::move(it));
  }
  mark_settings(*settings, call, file, *units);
  if (!units->empty()) {
    if (auto can = add_units(*units, values, *settings); !can) return std::unexpected(can.error());
  }
  const int exit_code = run(*settings, whole, *elector, *units);
  if (exit_code != 0) return refuse(exit_code, {});  // the runner has logged why
  return exit_code::success;
}

}  // namespace duckduckgoose::cli
