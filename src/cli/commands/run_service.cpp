#include "cli/commands/commands.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <functional>
#include <utility>

#include "cli/client/installed_node.hpp"
#include "cli/commands/runner_startup.hpp"
#include "config/change_hook.hpp"
#include "config/error_output.hpp"
#include "config/ignored_settings.hpp"
#include "config/shell_warnings.hpp"
#include "os/memory.hpp"
#include "os/process/change_hook.hpp"
#include "systemd/unit_record.hpp"
#include "systemd/unit_settings.hpp"

namespace duckduckgoose::cli {
namespace {

/// How long the final calls of the on-change hook can delay the exit. The lease has already been
/// released at that point.
constexpr Duration last_changes_time = std::chrono::seconds{2};

/// Whoever can write the service file of a root runner can run any command as root. This is only
/// logged, because anyone can read the notes in `status`.
void warn_if_others_can_write(const ParsedCommand& call, const std::string& path) {
  struct stat file{};
  if (geteuid() != 0 || stat(path.c_str(), &file) != 0) return;
  const mode_t others = file.st_gid == 0 ? S_IWOTH : S_IWOTH | S_IWGRP;
  if (file.st_uid == 0 && (file.st_mode & others) == 0) return;
  config::print_problem(&call.command, call.values, LogLevel::warn,
                        fmt::format("another user can write {0}, and so run any command as root; "
                                    "check the file, then run `chown root {0} && chmod go-w {0}`",
                                    path));
}

/// An on-goose hook might install or mount the program.
runner::FileProblems check_file(const config::ServiceFile& file, bool has_on_goose_hook) {
  return {
      .warning = config::changed_file_warning(file),
      .lacks_program = !has_on_goose_hook && config::lacks_program(file.command, local_machine())};
}

}  // namespace

Expected<int> run_service(const ParsedCommand& call) {
  // The startup can wait minutes for systemd, and a later lock would not bring pages back from
  // swap.
  static_cast<void>(os::lock_memory(false));
  ServiceConfig config;
  const std::string& name = config.name;
  // The runner normally logs these warnings at startup. One of them might explain this failure.
  const auto refusal = [&](const CommandError& why) {
    for (const auto& it : config.file.warnings)
      config::print_problem(&call.command, call.values, LogLevel::warn, it);
    return std::unexpected(why);
  };
  if (auto can = read_service(call, local_machine(), config); !can) return refusal(can.error());
  warn_if_others_can_write(call, config.file.path);
  const auto units = config.units.units.empty() ? std::vector<systemd::Unit>{}
                                                : systemd::guard_units(config.units);
  if (!units) return refusal(units.error());
  const auto on_change = config::start_change_hook(call, config.values, config.log, true);
  if (!on_change) return refusal(on_change.error());
  auto settings = prepare_runner(call, config, *units);
  if (!settings) return refusal(settings.error());
  if (*on_change) settings->on_change = std::bind_front(os::notify_change, **on_change);
  for (const std::string& it : config.file.warnings) settings->workload->warn(it);
  if (!config.file.path.empty()) {
    const bool has_hook = !settings->workload->programs.on_goose.empty();
    settings->check_file = std::bind_front(check_file, config.file, has_hook);
  }
  if (systemd::is_runner_unit(config.values.environment(), name) && !os::is_runner_enabled(name)) {
    config::print_problem(&call.command, call.values, LogLevel::warn,
                          os::not_enabled_warning(name));
  }
  if (auto it = config::ignored_variables_warning(call, config.values, name,
                                                  node_unit_name(config.port))) {
    settings->workload->warn(*it);
  }
  if (!units->empty()) systemd::add_units(*units, config.values, *settings);
  const int exit_code = run_runner(*settings, call, config, *units);
  if (*on_change) os::finish_changes(**on_change, last_changes_time);
  if (exit_code != 0) return refuse(exit_code, {});  // the runner has already logged why
  return exit_code::success;
}

}  // namespace duckduckgoose::cli
