#include "systemd/systemd.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdlib>
#include <filesystem>
#include <sstream>
#include <utility>

#include "config/console.hpp"
#include "config/environment.hpp"
#include "config/text.hpp"
#include "os/process/cgroup.hpp"
#include "os/process/processes.hpp"

namespace duckduckgoose::systemd {
namespace {

/// systemd shell-quotes names that contain a backslash: "srv-my\\x2ddisk.mount".
std::string without_quotes(const std::string& word) {
  if (word.size() < 2 || !word.starts_with('"') || !word.ends_with('"')) return word;
  std::string text;
  for (std::size_t i = 1; i + 1 < word.size(); ++i) text += word[word[i] == '\\' ? ++i : i];
  return text;
}

/// `systemctl show` does not escape line breaks in a command, so "ExecStart={ path=..." extends to
/// the line that ends with the command's status, whatever the lines in between look like.
bool starts_command(std::string_view value) {
  return value.starts_with("{ path=") && value.contains(" ; argv[]=");
}
bool ends_command(std::string_view line) {
  return line.ends_with(" }") && line.contains(" ; pid=") && line.contains(" ; status=");
}

/// The rest of `text` after the first `mark`, or all of it if there is no such mark.
std::string_view text_after(std::string_view text, std::string_view mark) {
  const std::size_t at = text.find(mark);
  return at == std::string_view::npos ? text : text.substr(at + mark.size());
}

}  // namespace

std::string property_of(const UnitProperties& unit, std::string_view key) {
  const auto found = unit.find(key);
  return found == unit.end() ? std::string{} : found->second;
}

std::vector<std::string> list_items(const UnitProperties& unit,
                                    std::initializer_list<std::string_view> keys) {
  std::vector<std::string> all;
  for (const std::string_view key : keys) {
    std::istringstream list{property_of(unit, key)};
    for (std::string word; list >> word;) all.push_back(without_quotes(word));
  }
  return all;
}

std::int64_t leading_number(std::string_view text) {
  std::int64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

/// Each line is "{ path=P ; argv[]=WORDS ; ignore_errors=no ; ... ; code=exited ; status=0 }". The
/// words can contain anything, so the other fields are searched from the end.
std::vector<ExecCommand> commands_of(const UnitProperties& unit, std::string_view key) {
  std::vector<ExecCommand> commands;
  const std::string text = property_of(unit, key);
  for (const std::string_view line : config::split_lines(text)) {
    if (line.empty()) continue;
    const std::size_t end = std::min(line.rfind(" ; ignore_errors="), line.size());
    const std::string_view fields = line.substr(end);
    ExecCommand& it = commands.emplace_back();
    it.argv = text_after(line.substr(0, end), " ; argv[]=");
    it.ignores_errors = fields.starts_with(" ; ignore_errors=yes");
    if (!fields.contains(" ; code=") || fields.contains(" ; code=(null)")) continue;
    const std::string_view status = text_after(fields, " ; status=");
    it.status = status.substr(0, status.find(' '));
  }
  return commands;
}

bool is_oneshot(const UnitProperties& unit) {
  return property_of(unit, "Type") == "oneshot" || property_of(unit, "RemainAfterExit") == "yes";
}

std::string control_group_of(const UnitProperties& unit) {
  const auto version = [] {
    // The output is a number such as "257.8-1", which some distributions prefix with "v".
    const std::string text =
        systemctl({"show", "--value", "--property=Version"}, startup_timeout_seconds).output;
    return static_cast<int>(leading_number(text.substr(text.starts_with('v') ? 1 : 0)));
  };
  return os::Cgroup::for_unit(property_of(unit, "Slice"), property_of(unit, "Id"), version).path();
}

std::string unit_of_cgroup(std::string_view path) {
  path.remove_prefix(path.rfind('/') + 1);
  return std::string{path.substr(path.starts_with('_') ? 1 : 0)};
}

/// With Delegate=, the process can be in a subgroup of its unit's control group.
bool is_in_unit(const std::string& groups, const std::string& id) {
  return std::ranges::any_of(config::split_lines(groups), [&id](const std::filesystem::path& line) {
    return std::ranges::any_of(
        line, [&id](const auto& part) { return unit_of_cgroup(part.native()) == id; });
  });
}

bool is_own_unit(const std::string& id) {
  return is_in_unit(os::read_pseudo_file("/proc/self/cgroup"), id);
}

/// Resets the environment, because this process runs as root and inherits the unit's variables.
/// Those must not be able to select or configure the programs that this process runs.
std::optional<UnitProperties> query_own_unit(int attempts) {
  const config::Environment environment = config::Environment::from_process();
  if (!environment.has("INVOCATION_ID")) return std::nullopt;
  std::string path{standard_path};
  if (const auto own = environment.find("PATH"); own && !own->empty()) path += ":" + *own;
  clearenv();                       // NOLINT(concurrency-mt-unsafe): there is only one thread
  setenv("PATH", path.c_str(), 1);  // NOLINT(concurrency-mt-unsafe)
  std::string id;
  const std::string groups = os::read_pseudo_file("/proc/self/cgroup");
  for (const std::string_view line : config::split_lines(groups)) {
    if (!line.starts_with("0::")) continue;
    for (const auto& part : std::filesystem::path{line}) {
      if (part.extension() == ".service") id = unit_of_cgroup(part.native());
    }
  }
  std::optional<UnitProperties> unit;
  while (!id.empty() && !unit && attempts-- > 0) unit = query_unit(id);
  return unit;
}

bool print_if_failed(const os::RunDirectory::Result& result) {
  if (!result) config::print_error(result.error());
  return result.has_value();
}

JobResult queue_job(std::span<const std::string> job, const std::string& unit) {
  std::vector<std::string> args{job.begin(), job.end()};
  args.insert(args.end(), {"--no-block", unit});
  const SystemctlResult reply = systemctl(args, reply_timeout_seconds, ErrorOutput::captured);
  if (reply.is_ok) return JobResult::queued;
  const std::string command = fmt::format("`systemctl {} {}`", fmt::join(job, " "), unit);
  if (reply.has_timed_out) {
    config::print_error(command + " failed: systemd is not responding");
    return JobResult::timed_out;
  }
  config::print_error(reply.was_interrupted ? command + " was interrupted by SIGTERM"
                                            : command + " failed: " +
                                                  reply.output.substr(0, reply.output.find('\n')));
  return JobResult::refused;
}

/// `systemctl show` prints only the job's number. Each line of the list is "JOB UNIT TYPE STATE".
std::string job_of(const UnitProperties& unit) {
  if (!unit.contains("Job")) return {};
  std::istringstream jobs{systemctl({"list-jobs", "--no-legend", "--full"}).output};
  for (std::string number, id, type, state; jobs >> number >> id >> type >> state;) {
    if (number == property_of(unit, "Job")) return type.append(" ").append(state);
  }
  return {};
}

std::optional<UnitProperties> query_unit(const std::string& unit, int seconds) {
  auto all = query_units({unit}, seconds);
  return all ? std::optional{std::move(all->front())} : std::nullopt;
}

std::vector<UnitProperties> parse_properties(std::string_view output) {
  std::vector<UnitProperties> all(1);
  std::string* open_command = nullptr;
  for (const std::string_view line : config::split_lines(output)) {
    if (open_command != nullptr) {
      open_command->append(" ").append(line);
    } else if (line.empty()) {
      // Other values can contain line breaks too, but they are all printed before ActiveState.
      if (all.back().contains("ActiveState")) all.emplace_back();
    } else if (const auto property = config::split_key_value(line)) {
      std::string& value = all.back()[property->first];
      value += (value.empty() ? "" : "\n") + property->second;
      if (starts_command(property->second)) open_command = &value;
    }
    if (ends_command(line)) open_command = nullptr;
  }
  return all;
}

std::optional<std::vector<UnitProperties>> query_units(const std::vector<std::string>& units,
                                                       int seconds) {
  std::vector<std::string> args{"show"};
  // systemctl parses "-.mount" as an option unless it follows "--".
  if (units.size() != 1 || units.front().starts_with('-')) args.emplace_back("--");
  args.insert(args.end(), units.begin(), units.end());
  const SystemctlResult reply = systemctl(args, seconds);
  if (!reply.is_ok) return std::nullopt;
  auto all = parse_properties(reply.output);
  if (all.size() != units.size()) return std::nullopt;
  return all;
}

std::optional<std::vector<UnitProperties>> query_units_at_startup(
    const std::vector<std::string>& units) {
  return query_units(units, startup_timeout_seconds);
}

}  // namespace duckduckgoose::systemd
