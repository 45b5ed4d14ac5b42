#include "systemd/drop_in.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <filesystem>
#include <functional>
#include <utility>

#include "systemd/daemon_status.hpp"
#include "systemd/systemd.hpp"

namespace duckduckgoose::systemd {
namespace {

/// systemd applies drop-in files in the order of their names.
constexpr std::string_view drop_in_prefix = "zz-duckduckgoose-";
/// The last arguments of the guard and the recorder.
constexpr std::string_view guard_mark = "unit-guard";
constexpr std::string_view recorder_mark = "--record-stop";

/// The exit code with which an ExecCondition= fails its unit. See systemd.service(5).
constexpr int condition_fails_unit = 255;

/// True if the command ends with exactly these arguments.
bool has_arguments(const ExecCommand& command, const std::vector<std::string>& arguments) {
  std::string text;
  for (const std::string& it : arguments) text += " " + it;
  return (" " + command.argv).ends_with(text);
}

bool is_guard(const ExecCommand& command) {
  constexpr std::string_view option = "--name ";
  const std::size_t at = command.argv.rfind(option);
  if (at == std::string::npos) return false;
  const std::string rest = command.argv.substr(at + option.size());
  return has_arguments(command, guard_arguments(rest.substr(0, rest.find(' '))));
}

bool is_recorder(const ExecCommand& command) {
  return has_arguments(command, recorder_arguments());
}

/// A command with full privileges. See "Command lines" in systemd.service(5).
std::string command_line(const std::string& program, const std::vector<std::string>& words) {
  std::string text = "+";
  for (const char c : program) text += c == '%' ? "%%" : c == ' ' ? "\\s" : std::string{c};
  for (const std::string& word : words) text += " " + word;
  return text;
}

bool counts_as_success(const UnitProperties& unit, const std::string& status) {
  return std::ranges::count(list_items(unit, {"SuccessExitStatus"}), status) > 0;
}

std::optional<ExitStatus> skipping_exit(const UnitProperties& unit) {
  for (int code = 1; code < condition_fails_unit; ++code) {
    if (!counts_as_success(unit, std::to_string(code))) return ExitStatus{code};
  }
  return std::nullopt;
}

/// True if systemd might have carried on after a failure of this command.
bool can_hide_failure(const UnitProperties& unit, const ExecCommand& command) {
  return command.ignores_errors || !list_items(unit, {"SuccessExitStatus"}).empty();
}

/// The message for a line in our drop-in that another file has overridden.
std::string overridden(const UnitProperties& unit, std::string_view risk, std::string_view line) {
  std::string file = "a drop-in";
  const auto paths = list_items(unit, {"DropInPaths"});
  if (!paths.empty() && !paths.back().starts_with("/run/systemd/generator/")) {
    file += ", probably " + paths.back() + ",";
  }
  return fmt::format(
      "{} {}, because {} overrides the {} that duckduckgoose sets; give that file a name that "
      "sorts before {}*.conf, and run `systemctl daemon-reload`",
      property_of(unit, "Id"), risk, file, line, drop_in_prefix);
}

}  // namespace

/// With RemainAfterExit=yes, the death of a main process would skip ExecStop=, and so block the
/// service.
bool needs_main_pid(const UnitProperties& unit) {
  return !init_script_of(unit).empty() && !is_oneshot(unit);
}

std::vector<std::string> guard_arguments(const std::string& name) {
  return {"only", "-E", "1", "--name", name, "--", "true", std::string{guard_mark}};
}

std::vector<std::string> recorder_arguments() {
  return {"unit", "ended", std::string{recorder_mark}};
}

std::string drop_in_name(std::string_view name) {
  return fmt::format("{}{}.conf", drop_in_prefix, name);
}

/// - At shutdown, systemd stops the units by itself, in the reverse order of After=.
/// - With another CollectMode=, systemd would forget that a stop has failed.
/// - The runner's jobs count as manual ones, and nothing else needs the unit.
/// - The runner restarts the unit itself, so that it can count failures and back off.
/// - With SendSIGKILL=no, systemd refuses to restart a oneshot unit that has leftover processes.
std::string drop_in_text(const std::string& program, const std::string& name,
                         std::span<const std::string> earlier_units, UnitKind kind) {
  std::string text = "[Unit]\n";
  for (const std::string& it : earlier_units) text += "After=" + it + "\n";
  text +=
      "CollectMode=inactive\nStartLimitIntervalSec=0\n"
      "RefuseManualStart=no\nRefuseManualStop=no\nStopWhenUnneeded=no\n"
      "[Service]\nRestart=no\nRestartForceExitStatus=\n";
  text += "ExecCondition=" + command_line(program, guard_arguments(name)) + "\n";
  if (kind == UnitKind::daemon) text += "GuessMainPID=yes\n";
  if (kind != UnitKind::oneshot) return text;
  return text + fmt::format("SendSIGKILL=yes\nExecStop={0}\nExecStopPost={0}\n",
                            command_line(program, recorder_arguments()));
}

std::vector<std::string> drop_in_paths(const UnitProperties& unit) {
  auto paths = list_items(unit, {"DropInPaths"});
  std::erase_if(paths, [](const std::filesystem::path& it) {
    return !it.filename().string().starts_with(drop_in_prefix);
  });
  return paths;
}

std::vector<std::string> owning_services(const UnitProperties& unit) {
  std::vector<std::string> services;
  for (const std::filesystem::path path : drop_in_paths(unit)) {
    services.push_back(path.stem().string().substr(drop_in_prefix.size()));
  }
  return services;
}

bool has_guard(const UnitProperties& unit) {
  const auto refuses = [](const ExecCommand& it) { return is_guard(it) && !it.ignores_errors; };
  return std::ranges::any_of(commands_of(unit, "ExecCondition"), refuses) &&
         refusal_status(unit).has_value();
}

bool is_guard_last(const UnitProperties& unit) {
  const auto commands = commands_of(unit, "ExecCondition");
  return !commands.empty() && is_guard(commands.back());
}

bool has_passed_guard(const UnitProperties& unit) {
  return std::ranges::any_of(commands_of(unit, "ExecCondition"),
                             [](const auto& it) { return is_guard(it) && it.status == "0"; });
}

bool has_recorder(const UnitProperties& unit) {
  const auto stops = commands_of(unit, "ExecStop");
  return (!stops.empty() && is_recorder(stops.back())) ||
         std::ranges::any_of(commands_of(unit, "ExecStopPost"), is_recorder);
}

bool has_stop_command(const UnitProperties& unit) {
  return property_of(unit, "LoadState") == "loaded" && !own_stop_commands(unit).empty();
}

std::vector<ExecCommand> own_stop_commands(const UnitProperties& unit) {
  auto commands = commands_of(unit, "ExecStop");
  std::erase_if(commands, is_recorder);
  return commands;
}

std::string why_guard_is_inactive(const UnitProperties& unit) {
  constexpr std::string_view risk = "could start on any machine";
  if (has_guard(unit)) return {};
  if (refusal_status(unit)) return overridden(unit, risk, "ExecCondition=");
  return fmt::format(
      "{} {}, because its SuccessExitStatus= also applies to ExecCondition= and leaves no way to "
      "refuse a start; remove an exit code from that list",
      property_of(unit, "Id"), risk);
}

std::string why_drop_in_is_overridden(const UnitProperties& unit) {
  if (std::string why = why_guard_is_inactive(unit); !why.empty() || !is_oneshot(unit)) return why;
  if (property_of(unit, "RefuseManualStop") == "yes") {
    return overridden(unit, "cannot be stopped during a failover", "RefuseManualStop=no");
  }
  constexpr std::string_view risk = "could hide a failed stop";
  if (property_of(unit, "CollectMode") == "inactive-or-failed") {
    return overridden(unit, risk, "CollectMode=inactive");
  }
  const auto hides = [&unit](const ExecCommand& it) { return can_hide_failure(unit, it); };
  if (has_recorder(unit) || std::ranges::none_of(commands_of(unit, "ExecStop"), hides)) return {};
  return overridden(unit, risk, "ExecStop= and ExecStopPost=");
}

std::optional<ExitStatus> refusal_status(const UnitProperties& unit) {
  const auto skipping = skipping_exit(unit);
  return skipping ? skipping : failure_status(unit);
}

std::optional<ExitStatus> failure_status(const UnitProperties& unit) {
  if (!counts_as_success(unit, "255")) return ExitStatus{condition_fails_unit};
  constexpr std::array signals{std::pair{SIGKILL, "KILL"}, std::pair{SIGUSR1, "USR1"},
                               std::pair{SIGUSR2, "USR2"}, std::pair{SIGALRM, "ALRM"}};
  for (const auto& [number, name] : signals) {
    if (!counts_as_success(unit, name)) return ExitStatus{number, true};
  }
  return skipping_exit(unit);
}

/// `systemctl daemon-reload` erases the exit codes of the commands that have already run. When the
/// recorder runs as the last ExecStop=, it still knows that systemd accepted each earlier command.
/// When it runs as ExecStopPost=, it cannot distinguish an erased exit code from a skipped command.
StopVerdict judge_stop(const UnitProperties& unit) {
  const bool is_stop_command = property_of(unit, "SubState") == "stop";
  if (!has_stop_command(unit)) return {.problem = "it is masked or has no ExecStop="};
  auto commands = commands_of(unit, "ExecStop");
  if (is_stop_command && !std::ranges::is_partitioned(commands, std::not_fn(is_recorder)))
    return {};
  std::erase_if(commands, is_recorder);
  for (const ExecCommand& it : commands) {
    if (it.status == "0") continue;
    const std::string command = "ExecStop=" + it.argv;
    if (it.status) return {.problem = command + " failed with status " + *it.status};
    if (!is_stop_command) return {.problem = command + " did not run"};
    if (can_hide_failure(unit, it)) {
      return {.problem = "a daemon-reload erased the exit code of " + command};
    }
  }
  return {.is_proven = true};
}

}  // namespace duckduckgoose::systemd
