#include "systemd/skipped_stop.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

#include "config/console.hpp"
#include "config/text.hpp"
#include "os/process/command_line.hpp"
#include "os/run_result.hpp"
#include "systemd/drop_in.hpp"
#include "systemd/systemd.hpp"
#include "systemd/unit.hpp"

namespace duckduckgoose::systemd {
namespace {

using Words = std::vector<std::string>;

/// The recorder runs as root and outside any sandbox, but gets the unit's variables, directory and
/// limits. These are the beginnings of the settings that make no other difference to a command.
bool is_harmless(std::string_view setting) {
  constexpr auto known = std::to_array<std::string_view>({"CPU",
                                                          "Delegate=",
                                                          "Environment",
                                                          "ExecCondition=",
                                                          "ExecReload=",
                                                          "ExecStart",
                                                          "ExecStop",
                                                          "Group=root",
                                                          "GuessMainPID=",
                                                          "IgnoreSIGPIPE=",
                                                          "Kill",
                                                          "Limit",
                                                          "MemoryHigh=",
                                                          "MemoryMax=",
                                                          "Nice=",
                                                          "NotifyAccess=",
                                                          "OOM",
                                                          "PIDFile=",
                                                          "RemainAfterExit=",
                                                          "Restart",
                                                          "RuntimeDirectory",
                                                          "SendSIG",
                                                          "Slice=",
                                                          "StandardError=",
                                                          "StandardOutput=",
                                                          "StartLimit",
                                                          "StateDirectory",
                                                          "SuccessExitStatus=",
                                                          "Syslog",
                                                          "TasksMax=",
                                                          "Timeout",
                                                          "Type=",
                                                          "UMask=",
                                                          "User=root",
                                                          "WorkingDirectory="});
  return std::ranges::any_of(known, [setting](std::string_view it) {
    return it.ends_with("=root") ? setting == it : setting.starts_with(it);
  });
}

/// Each "KEY=VALUE" of the [Service] sections. Of a continued line, only the first part is listed.
Words service_settings(std::string_view files) {
  Words settings;
  bool is_service = false;
  bool is_continued = false;
  for (const std::string_view whole : config::split_lines(files)) {
    const std::string_view line = config::trimmed(whole);
    if (line.starts_with('#') || line.starts_with(';')) continue;
    if (std::exchange(is_continued, line.ends_with('\\'))) continue;
    if (line.starts_with('[')) is_service = line == "[Service]";
    const std::size_t sign = line.find('=');
    if (!is_service || sign == std::string_view::npos) continue;
    settings.push_back(std::string{config::trimmed(line.substr(0, sign))} + "=" +
                       std::string{config::trimmed(line.substr(sign + 1))});
  }
  return settings;
}

std::string with_spaces(const Words& words) {
  std::string text;
  for (const std::string& it : words) text += (text.empty() ? "" : " ") + it;
  return text;
}

/// `systemctl show` drops a command's quotes. If any of the `lines` has some, the words must
/// therefore come from the line that matches. None: they might not be what systemd would run.
std::optional<Words> words_of(const ExecCommand& command, const Words& lines) {
  const auto has_any_of = [&lines](std::string_view marks) {
    return std::ranges::any_of(lines, [marks](const std::string& it) {
      return it.find_first_of(marks) != std::string::npos;
    });
  };
  const auto renames = [](const std::string& it) { return it.starts_with('@'); };
  if (has_any_of("$\\") || std::ranges::any_of(lines, renames)) return std::nullopt;
  if (!has_any_of("'\"")) return list_items({{"", command.argv}}, {""});
  for (const std::string& line : lines) {
    auto words = os::simple_command(line);
    if (words && with_spaces(*words) == command.argv) return words;
  }
  return std::nullopt;
}

}  // namespace

/// A command that has been sent a signal can catch it, and then exit with an error. A stop is
/// recognised by its job, which has replaced that of the start.
bool has_start_failed_by_itself(const UnitProperties& unit, std::string_view job) {
  for (const std::string_view key : {"ExecStartPre", "ExecStart", "ExecStartPost"}) {
    const std::string commands = property_of(unit, key);
    if (commands.contains("code=killed") || commands.contains("code=dumped")) return false;
    for (const ExecCommand& it : commands_of(unit, key)) {
      if (os::RunResult{static_cast<int>(leading_number(it.status.value_or("")))}.signal())
        return false;
    }
  }
  const auto has_run = [](const ExecCommand& it) { return it.status.has_value(); };
  return property_of(unit, "SubState") == "stop-post" &&
         property_of(unit, "Result") == "exit-code" && property_of(unit, "MainPID") == "0" &&
         (!unit.contains("Job") || job == "start running") && has_passed_guard(unit) &&
         std::ranges::none_of(commands_of(unit, "ExecStop"), has_run);
}

/// See "Process Exit Codes" in systemd.exec(5).
bool has_started_nothing(const UnitProperties& unit) {
  constexpr std::int64_t exit_exec = 203;
  auto first = commands_of(unit, "ExecStartPre");
  if (first.empty()) first = commands_of(unit, "ExecStart");
  return !first.empty() && !first.front().ignores_errors &&
         leading_number(first.front().status.value_or("")) == exit_exec &&
         commands_of(unit, "ExecStartPost").empty();
}

std::vector<Words> repeatable_stop_commands(const UnitProperties& unit, std::string_view files) {
  constexpr std::string_view key = "ExecStop=";
  const Words settings = service_settings(files);
  // The files must be the ones that systemd has loaded. An ExecStopPost= before the recorder might
  // have removed what ExecStop= needs in order to find the work.
  if (settings.empty() || !std::ranges::all_of(settings, is_harmless) ||
      commands_of(unit, "ExecStopPost").size() > 1 ||
      property_of(unit, "NeedDaemonReload") == "yes")
    return {};
  Words lines;
  for (const std::string& it : settings) {
    if (it.starts_with(key))
      lines.push_back(it.substr(std::min(it.find_first_not_of("-+", key.size()), it.size())));
  }
  std::vector<Words> commands;
  for (const ExecCommand& it : own_stop_commands(unit)) {
    auto words = words_of(it, lines);
    if (!words || words->empty()) return {};
    commands.push_back(*std::move(words));
  }
  return commands;
}

bool run_skipped_stop(const UnitProperties& unit, Words environment) {
  if (!has_start_failed_by_itself(unit, job_of(unit))) return false;
  if (has_started_nothing(unit)) return true;
  const SystemctlResult files = systemctl({"cat", "--", property_of(unit, "Id")});
  const auto commands = repeatable_stop_commands(unit, files.is_ok ? files.output : "");
  const auto timeout = std::chrono::ceil<std::chrono::seconds>(
      parse_stop_timeout(property_of(unit, "TimeoutStopUSec")));
  environment.emplace_back(skips_redirect);
  return !commands.empty() && std::ranges::all_of(commands, [&](const Words& it) {
    const SystemctlResult result = run_program(it, environment, static_cast<int>(timeout.count()));
    config::print_error("ran ExecStop=" + it.front() + " after the failed start, and it " +
                        (result.is_ok ? "succeeded" : "failed: " + result.output));
    return result.is_ok;
  });
}

}  // namespace duckduckgoose::systemd
