#pragma once

#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/config/name_file.hpp"
#include "os/vip/virtual_address.hpp"

namespace duckduckgoose::cli {

/// The properties of a unit by their names, such as "ActiveState", as `systemctl show` prints them.
/// If a property is printed several times, such as "ExecStopPost", its value has a line for each.
using UnitProperties = std::map<std::string, std::string, std::less<>>;

/// What a reader of settings needs to know about the machine. No call changes anything.
struct Machine {
  bool is_root = false;  ///< The runner has the privileges of root.
  std::function<std::expected<void, std::string>(const os::VirtualAddress&)> check_address;
  std::function<bool(const os::VirtualAddress&)> has_interface;
  /// Fails if a shell of the runner could not start this program.
  std::function<Expected<void>(const std::string& program)> check_program;
  std::function<Expected<NameFile>(const std::string& service)> read_file;
  /// The text of every file in names.d, by the name of its service.
  std::function<std::map<std::string, std::string>()> service_files;
  /// True if the service's runner is enabled, running or failed.
  std::function<bool(const std::string& service)> has_runner;
  /// One item for each unit. None: systemd does not respond.
  std::function<std::optional<std::vector<UnitProperties>>(const std::vector<std::string>&)> units;
};

}  // namespace duckduckgoose::cli
