#include "cli/commands/commands.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "cli/commands/runner_startup.hpp"
#include "cli/commands/schedule.hpp"
#include "config/workload.hpp"
#include "datadir/directory.hpp"
#include "datadir/system_files.hpp"
#include "net/address.hpp"
#include "os/process/watchdog_process.hpp"

namespace duckduckgoose::cli {
namespace {

/// The local node's port, which --node can specify as it does for plain `only`.
Expected<std::uint16_t> port_for_job(const Values& values) {
  const auto node = values.address(Opt::node);
  if (!node) return std::unexpected(node.error());
  if (!*node) return values.port();
  if (!net::is_remote_host((*node)->host)) return (*node)->port;
  return config::invalid_value_error(
      *values.find(Opt::node), "a job requires a node on this machine, such as localhost:4001");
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
  for (const auto& done : {config::check_name(config.name, config::UppercasePolicy::refused,
                                              "--job: invalid job name"),
                           try_assign(port_for_job(values), config.port),
                           try_assign(values.choice(Opt::contain), level)}) {
    if (!done) return done;
  }
  config.priority = names::priority_default;
  config.workload.containment_level = os::parse_level(level.value_or(""));
  config.workload.on_exit = supervise::OnExit::stop;
  config.workload.programs.command = call.program;
  config.workload.programs.is_foreground = true;
  config.workload.programs.main_args = call.main_args;
  const bool debugs = values.choice(Opt::log_level) == "debug";
  config.log.level = debugs ? LogLevel::debug : LogLevel::error;
  return {};
}

Expected<int> take_part(const ParsedCommand& call, ServiceConfig& config,
                        runner::Schedule schedule) {
  auto settings = prepare_runner(call, config, {});
  if (!settings) return std::unexpected(settings.error());
  // Without this check, the invocation would start a run that it cannot carry out.
  const auto is_usable = [](const std::string& path) {
    datadir::SystemFiles files;
    const auto opened = datadir::Directory::open(files, path);
    return opened || opened.error().kind == datadir::ErrorKind::in_use;
  };
  if (geteuid() != 0 && std::ranges::none_of(settings->marker_directories, is_usable)) {
    return refuse(exit_code::unauthorised,
                  "cannot run job {}: this user has no writable home directory; use root's "
                  "crontab, with `-- runuser -u USER -- CMD`",
                  config.name);
  }
  settings->schedule = std::move(schedule);
  // `kill -9` might hit both the keeper and the runner. No unit cleans up
  // after a job, and the node might be unable to see its processes.
  os::Containment& containment = settings->workload->programs.containment;
  std::optional<os::WatchdogProcess> watchdog{std::in_place, containment, Instant::max(),
                                              call.main_args};
  const pid_t watchdog_id = watchdog->id();
  containment.spare(watchdog_id);
  const int exit_code = run_runner(*settings, call, config, {});
  watchdog.reset();
  if (watchdog_id > 0) waitpid(watchdog_id, nullptr, 0);
  if (exit_code != 0) return refuse(exit_code, {});
  return exit_code::success;
}

}  // namespace

Expected<int> run_job(const ParsedCommand& call, int exit_code_elsewhere) {
  ServiceConfig config;
  if (auto can = read_job(call, config); !can) return std::unexpected(can.error());
  auto schedule = read_schedule(call.values, exit_code_elsewhere);
  if (!schedule) return std::unexpected(schedule.error());
  const auto has_program = config::check_program(call.program.front());
  if (!has_program)
    schedule->start_error = static_cast<std::uint8_t>(has_program.error().exit_code);
  auto result = take_part(call, config, *std::move(schedule));
  if (!has_program) return std::unexpected(has_program.error());
  return result;
}

}  // namespace duckduckgoose::cli
