#pragma once

#include <expected>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "config/command_error.hpp"
#include "config/environment.hpp"
#include "os/runner_unit.hpp"
#include "os/text_file.hpp"

namespace duckduckgoose::config {

using os::names_directory;

/// The external store that a service file selects with DUCK_ELECTOR.
struct StoreConfig {
  /// The value of DUCK_ELECTOR, such as "script:/etc/duckduckgoose/etcd.sh". Empty: not set.
  std::string location;
  std::string lease;  ///< The value of DUCK_LEASE. Empty: not set.
  /// The variables in the file that are not our own settings, such as PGHOST. They might contain
  /// passwords, so they are passed only to this store's script.
  Environment::Variables variables;
};

/// A service file, such as /etc/duckduckgoose/names.d/mail:
///
///     CMD=/usr/local/bin/mailer --queue mail
///     DUCK_VIP=10.0.0.7@eth0
struct ServiceFile {
  std::string path;  ///< Where the file was read from, for messages.
  /// The shell command in CMD. If both this and `units` are empty, the file has HOLD=yes: the
  /// machine only holds the name, and runs no command.
  std::string command;
  /// The systemd services in UNIT, such as "nginx.service", in start order.
  std::vector<std::string> units;
  Environment::Variables settings;  ///< The service's DUCK_* settings, such as DUCK_VIP.
  StoreConfig external_store;
  std::vector<std::string> warnings;  ///< One sentence per ignored line.
};

/// Parses a service file leniently: it accepts spaces around `=`, quotes, `export`, comments,
/// Windows line endings, and a byte order mark. Errors have exit code 78 and include `path` and the
/// line number.
[[nodiscard]] Expected<ServiceFile> parse_service_file(std::string_view text,
                                                       const std::string& path);

/// Parses the value of UNIT or --unit: systemd services separated by spaces or commas. The error
/// completes a sentence about the value, and says how to fix it.
[[nodiscard]] std::expected<std::vector<std::string>, std::string> parse_units(
    std::string_view value);

/// The systemd services listed in a service file, ignoring invalid lines and invalid items in UNIT.
/// Empty: UNIT is missing or lists no valid service.
[[nodiscard]] std::vector<std::string> units_in_service_file(std::string_view text);

/// The value of one setting in a service file, ignoring invalid lines. Empty: not set.
[[nodiscard]] std::string value_in_service_file(std::string_view text, std::string_view key);

/// The contents of each file in names.d, by service name. An oversized file is truncated to
/// os::settings_bytes_max bytes. Rejecting it would leave its units unguarded, and they could then
/// start on a machine that does not hold the service.
[[nodiscard]] std::map<std::string, std::string> service_file_texts();

/// Reads the external store's settings from the service file for `name`, ignoring invalid lines.
/// The file must be owned by root or the calling user, because commands such as `status` run the
/// store's script with that user's privileges. The error explains why a file that might specify a
/// store cannot be used.
[[nodiscard]] std::expected<StoreConfig, std::string> read_trusted_store(
    const std::string& name, const std::string& directory = std::string{names_directory});

/// Reads and parses the service file at `path`. Errors have exit code 78.
[[nodiscard]] Expected<ServiceFile> read_service_file(const std::string& path);

/// Reads and parses the service file for `name`. Errors have exit code 78 and include the fix.
[[nodiscard]] Expected<ServiceFile> read_service_file_for(
    const std::string& name, const std::string& directory = std::string{names_directory});

/// Reads the file of `loaded` again, and returns a warning if it is gone or invalid, or has other
/// settings. Empty: it is unchanged. Anyone can read the warning, so it quotes nothing from the
/// file.
[[nodiscard]] std::string changed_file_warning(const ServiceFile& loaded);

}  // namespace duckduckgoose::config
