#include "cli/commands/commands.hpp"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <functional>
#include <iterator>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "cli/commands/service_config.hpp"
#include "config/ignored_settings.hpp"
#include "config/workload.hpp"
#include "names/messages.hpp"
#include "os/text_file.hpp"
#include "systemd/unit_notes.hpp"
#include "wire/error.hpp"

namespace duckduckgoose::cli {
namespace {

using Warnings = std::vector<std::string>;

/// Checks files with the environment that the packaged systemd units would have, not the caller's.
class Validator {
 public:
  /// `node_file` is `settings_file`, or a file that is meant to replace it.
  Validator(std::string node_file, bool is_strict)
      : node_file_{std::move(node_file)}, is_strict_{is_strict} {}

  void check_node_file() {
    const std::string& path = node_file_;
    if (!defaults_ && (defaults_.error() != ENOENT || path != config::settings_file)) {
      return report(path, refuse(exit_code::configuration, "cannot read the file: {}",
                                 defaults_.error() == 0
                                     ? "not a regular file"
                                     : std::generic_category().message(defaults_.error())));
    }
    const Environment environment =
        Environment{{{"DUCK_ALONE", "no"}, {"STATE_DIRECTORY", "/var/lib/duckduckgoose"}}}
            .with_changes({}, variables_);
    const ParsedCommand call{.command = node_, .values = {{}, environment}};
    warn(path, config::ignored_setting_warnings(call.values, path));
    // A machine whose services use an external store needs no node.
    const bool has_node = std::ranges::any_of(config::node_options(), [this](Opt it) {
      return it != Opt::log_level && it != Opt::log_format &&
             variables_.contains(spec_of(it).variable);
    });
    if (has_node || !variables_.contains(spec_of(Opt::elector).variable)) {
      auto checked = check_node(call, machine_of_units());
      // The package installs this file with all settings commented out.
      if (!checked && variables_.empty()) checked = Warnings{checked.error().message};
      return report(path, checked);
    }
    report(path, Warnings{});
  }

  /// `name` is empty if the user has not said which service the file is for.
  void check_service_file(const std::string& path, std::string name) {
    const auto file = config::read_service_file(path);
    if (!file) return report(path, std::unexpected(file.error()));
    warn(path, file->warnings);
    std::error_code ignored;
    const std::filesystem::path whole = std::filesystem::absolute(path, ignored);
    if (name.empty() &&
        std::filesystem::equivalent(whole.parent_path(), config::names_directory, ignored)) {
      name = whole.filename();
    }
    auto checked = check_service(*file, name);
    if (!checked && variables_.contains(checked.error().setting) &&
        !file->settings.contains(checked.error().setting)) {
      checked.error().message += " (inherited from " + node_file_ + ")";
    }
    report(path, checked);
  }

  void check_installed_services() {
    std::vector<std::string> paths;
    std::error_code error;
    for (std::filesystem::directory_iterator it{config::names_directory, error};
         !error && it != end(it); it.increment(error)) {
      paths.push_back(it->path());
    }
    if (error && error != std::errc::no_such_file_or_directory) {
      report(std::string{config::names_directory},
             refuse(exit_code::configuration, "cannot read the directory: {}", error.message()));
    }
    std::ranges::sort(paths);
    for (const std::string& path : paths) {
      if (names::is_valid_name(std::filesystem::path{path}.filename().string())) {
        check_service_file(path, "");
      } else {
        warn(path, {"skipping this file because its name is not a valid service name"});
      }
    }
  }

  [[nodiscard]] bool has_errors() const { return !invalid_.empty(); }

 private:
  [[nodiscard]] Expected<Warnings> check_service(const config::ServiceFile& file,
                                                 const std::string& name) const {
    config::MachineAccess machine = machine_of_units();
    machine.read_service_file = [&file](const std::string& /*service*/) { return file; };
    Values::Flags flags{{Opt::name, name.empty() ? "name" : name}};
    if (name.empty()) {
      // The file might replace any of the installed ones, so it cannot be compared with them.
      machine.service_files = [] { return std::map<std::string, std::string>{}; };
      machine.has_runner = [](const std::string& /*service*/) { return false; };
      // The service's name must match the Lease's name, so the placeholder would be rejected.
      if (file.external_store.location.starts_with("kubernetes:")) flags.clear();
    }
    ServiceConfig config;
    const ParsedCommand call{.command = runner_, .values = {flags, Environment{variables_}}};
    if (auto can = read_service(call, machine, config); !can) return std::unexpected(can.error());
    // The runner collects these notes in the background, because they take many calls to systemd.
    Warnings warnings;
    for (const config::UnitProperties& it : config.units.properties) {
      std::ranges::copy(systemd::dependency_warnings(it, machine.query_units).value_or(Warnings{}),
                        std::back_inserter(warnings));
      std::ranges::copy(systemd::setting_warnings(it), std::back_inserter(warnings));
    }
    std::ranges::copy(config.workload.private_warnings(), std::back_inserter(warnings));
    return warnings;
  }

  /// Looks up a program using the PATH and working directory that systemd gives the packaged units.
  [[nodiscard]] Expected<void> check_program_of_unit(const std::string& program) const {
    if (program.contains('/'))
      return config::check_program((std::filesystem::path{"/"} / program).lexically_normal());
    std::istringstream path{Environment{variables_}.find("PATH").value_or(
        "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin")};
    for (std::string directory; std::getline(path, directory, ':');) {
      if (config::check_program(std::filesystem::path{directory} / program)) return {};
    }
    return refuse(exit_code::not_found, "cannot find program {} in PATH", wire::quoted(program));
  }

  /// The packaged units get their privileges from systemd, so the caller's do not matter.
  [[nodiscard]] config::MachineAccess machine_of_units() const {
    config::MachineAccess machine = local_machine();
    machine.is_root = true;
    machine.check_program = std::bind_front(&Validator::check_program_of_unit, this);
    machine.check_address = os::check_address_is_free;
    return machine;
  }

  static std::string with_path(const std::string& path, const std::string& message) {
    const bool has_path = message.starts_with(path) || message.contains(" of " + path);
    return has_path ? message : path + ": " + message;
  }

  void warn(const std::string& path, const Warnings& warnings) {
    for (const std::string& it : warnings) {
      print_error((is_strict_ ? "error: " : "warning: ") + with_path(path, it));
      if (is_strict_) invalid_.insert(path);
    }
  }

  void report(const std::string& path, const Expected<Warnings>& result) {
    if (result) {
      warn(path, *result);
    } else {
      print_error("error: " + with_path(path, result.error().message));
      invalid_.insert(path);
    }
    if (!invalid_.contains(path)) print_line(path + ": ok");
  }

  std::string node_file_;
  bool is_strict_;
  Command node_{};
  Command runner_{.name = "run", .takes_program = true, .options = {Opt::probe_port}};
  std::expected<os::TextFile, int> defaults_ =
      os::read_text_file(node_file_, os::settings_bytes_max);
  Environment::Variables variables_ =
      config::variables_in_environment_file(defaults_ ? defaults_->text : "");
  std::set<std::string> invalid_;  ///< The paths with an error.
};

/// True if both paths refer to the same file. Neither file has to exist.
bool is_same_file(const std::filesystem::path& one, const std::filesystem::path& other) {
  std::error_code ignored;
  const auto whole = [&ignored](const std::filesystem::path& it) {
    return std::filesystem::weakly_canonical(std::filesystem::absolute(it, ignored), ignored);
  };
  return std::filesystem::equivalent(one, other, ignored) ||
         (!whole(one).empty() && whole(one) == whole(other));
}

}  // namespace

Expected<int> run_validate(const ParsedCommand& call) {
  const auto name = call.values.name();
  if (!name) return std::unexpected(name.error());
  std::vector<std::string> paths = call.arguments;
  if (*name && paths.size() > 1) {
    return refuse(exit_code::usage, "cannot use --name with {} files: a service has only one file",
                  paths.size());
  }
  if (*name && paths.empty()) paths.push_back(std::string{config::names_directory} + "/" + **name);
  const auto copy = call.values.find(Opt::node_file);
  const std::string node_file = copy ? copy->text : std::string{config::settings_file};
  Validator validator{node_file, call.values.has_flag(Opt::strict)};
  if (copy || paths.empty()) validator.check_node_file();
  for (const std::string& path : paths) {
    if (is_same_file(path, node_file)) {
      if (!copy) validator.check_node_file();
    } else {
      validator.check_service_file(path, name->value_or(""));
    }
  }
  if (paths.empty() && !copy) validator.check_installed_services();
  return validator.has_errors() ? exit_code::configuration : exit_code::success;
}

}  // namespace duckduckgoose::cli
