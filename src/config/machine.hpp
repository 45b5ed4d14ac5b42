#pragma once

#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "config/service_file.hpp"
#include "os/vip/virtual_address.hpp"

namespace duckduckgoose::config {

/// A unit's properties by name, such as "ActiveState", as printed by `systemctl show`. A property
/// that is printed several times, such as "ExecStopPost", has one line per occurrence.
using UnitProperties = std::map<std::string, std::string, std::less<>>;

/// What the code that reads settings needs to know about the machine. All calls are read-only.
struct MachineAccess {
  bool is_root = false;  ///< The runner has root privileges.
  std::function<std::expected<void, std::string>(const os::VirtualAddress&)> check_address;
  std::function<bool(const os::VirtualAddress&)> has_interface;
  /// Fails if the runner's shell would be unable to start this program.
  std::function<Expected<void>(const std::string& program)> check_program;
  std::function<Expected<ServiceFile>(const std::string& service)> read_service_file;
  /// The contents of every file in names.d, by service name.
  std::function<std::map<std::string, std::string>()> service_files;
  /// True if names.d has an entry for the service, even if it is only a dangling link.
  std::function<bool(const std::string& service)> has_service_entry;
  /// True if the service's runner is enabled, running or failed.
  std::function<bool(const std::string& service)> has_runner;
  /// One item per unit. None: systemd is not responding.
  std::function<std::optional<std::vector<UnitProperties>>(const std::vector<std::string>&)>
      query_units;
};

}  // namespace duckduckgoose::config
